// Small pieces that the panels are made of. Text only ever becomes a text node.

// Makes the children of `parent` equal to `wanted` in place, so focus, selection and scrolling survive.
// Listeners are not copied: buttons name their action in a data attribute (ACTIONS in main.js).
function patch(parent, wanted) {
  const nodes = wanted.filter(Boolean).map((w) => (w instanceof Node ? w : document.createTextNode(w)));
  nodes.forEach((fresh, i) => {
    const old = parent.childNodes[i];
    if (!old) return parent.append(fresh);
    if (old.nodeName !== fresh.nodeName || old.id !== fresh.id) return old.replaceWith(fresh);
    if (old.isEqualNode(fresh)) return;
    if (old instanceof Text) return old.replaceWith(fresh);
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    patch(old, [...fresh.childNodes]);
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
}

const sum = (list, of) => list.reduce((total, item) => total + of(item), 0);
const number = (n) => Math.round(n).toLocaleString("en");
const counted = (n, noun) => `${number(n)} ${noun}${Math.round(n) === 1 ? "" : "s"}`;
const nodeNames = (ids) => ids.map((id) => "n" + id).join(", ");
function byteSize(n) {
  const power = Math.min(4, Math.floor(Math.log2(n || 1) / 10));
  return `${(n / 1024 ** power).toFixed(power ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

const pill = (str, tone = "") => element("span", { class: "pill " + tone }, str);
const code = (str) => element("code", {}, str);
const note = (...parts) => element("p", { class: "muted note" }, parts);
const swatch = (range) => element("i", { class: "swatch", style: `background:${rangeColour(range)}` });
const meter = (str, share) => element("span", { class: "meter", style: `--share:${Math.round(100 * share) || 0}%` }, str);

// A heading that begins with # is that of a column of numbers.
function grid(headings, rows) {
  const align = (i) => ({ class: headings[i]?.startsWith("#") && "number" });
  return element("table", { class: "grid" },
    element("thead", {}, element("tr", {}, headings.map((h, i) => element("th", { scope: "col", ...align(i) }, h.replace(/^#/, ""))))),
    element("tbody", {}, rows.map((row) => element("tr", {}, row.map((cell, i) => element("td", align(i), cell))))));
}

let toastTimer = 0;
function toast(str, tone = "") {
  Object.assign(byId("toast"), { textContent: str, className: tone });
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => byId("toast").replaceChildren(), tone ? 8000 : 3000);
}
