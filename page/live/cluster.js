// The cluster now: a verdict, a ring of nodes and links, and in a demo the controls of the one that is chosen.

const CARDS_MOST = 9;  // more nodes are drawn as dots
let chosen = [];  // a node's id, or those of a link's ends

const loadOf = (node) => (answers(node) ? sum(node.load.slice(-4), (l) => l.rate) / Math.min(4, node.load.length || 1) : 0);

function nodeState(node, ranges) {
  const state = demoState(node.id);
  if (state !== "running") return [state, state === "killed" ? "bad" : "warn"];
  if (!isLive(node)) return node.answered === undefined ? ["connecting", ""] : ["unreachable", "bad"];
  const side = sides.find((s) => s.includes(node.id));
  if (ranges.length && !ranges.some((r) => hasQuorum(side, r))) return ["no quorum", "bad"];
  if (node.feed?.clock_error) return ["clock is off", "bad"];
  if (node.disk && node.disk !== "ok") return ["disk " + node.disk, "warn"];
  if (node.leaving) return ["leaving", "warn"];
  return node.draining ? ["draining", "warn"] : ["live", "good"];
}

function verdict(ranges) {
  const down = allNodes().filter((n) => !isLive(n) && n.answered !== undefined);
  if (!answering().length) return down.length ? ["No node answers", "bad"] : ["Connecting", ""];
  const stuck = ranges.filter((r) => !sides.some((side) => hasQuorum(side, r)));
  if (stuck.length) return [`No quorum for ${counted(stuck.length, "range")}`, "bad"];
  const waiting = ranges.filter((r) => !sides.some((side) => side.includes(r.holder) && hasQuorum(side, r)));
  if (waiting.length) return [`Waiting for a leader of ${counted(waiting.length, "range")}`, "warn"];
  if (sides.length > 1) return ["Partitioned, majority serving", "warn"];
  const troubled = allNodes().filter((n) => nodeState(n, ranges)[1] !== "good");
  return troubled.length ? [`Serving, n${troubled[0].id} ${nodeState(troubled[0], ranges)[0]}`, "warn"] : ["Healthy", "good"];
}

function showHeader(ranges) {
  const [words, tone] = homeProblem?.status === 401 ? ["Locked", ""] : verdict(ranges);
  patch(byId("verdict"), [words]);
  byId("verdict").className = tone;
  document.title = `Quorate: ${words}`;
  const rangeCount = listsAllRanges() ? ranges.length : sum(allNodes(), (n) => leaseCount(n, ranges));
  const fact = (value, name) => element("span", {}, element("b", {}, value), " " + name);
  patch(byId("facts"), allNodes().length ? [
    fact(`${allNodes().filter(isLive).length} of ${allNodes().length}`, "nodes up"), fact(number(rangeCount), "ranges"),
    fact(number(sum(allNodes(), loadOf)), "transactions/s"), saved && pill("saved " + new Date(saved.at / 1000).toLocaleString()),
  ] : []);
  const insecure = allNodes().filter((n) => n.feed?.insecure).map((n) => n.id);
  patch(byId("warnings"), [
    insecure.length && `Started with --insecure: ${nodeNames(insecure)}. Anyone who can reach the SQL or RPC port may be able to read and change all data.`,
    homeProblem && homeProblem.status !== 401 && `Waiting for the node: ${homeProblem.message}`,
  ].filter(Boolean).map((w) => element("p", {}, w)));
}

// In percent of the map.
function placeOf(i, count) {
  if (count <= 3) return [[[50, 50]], [[20, 50], [80, 50]], [[50, 19], [19, 80], [81, 80]]][count - 1][i];
  const angle = (2 * Math.PI * i) / count;
  if (count > CARDS_MOST) return [50 - 44 * Math.sin(angle), 50 - 44 * Math.cos(angle)];
  return [50 - 37 * Math.sin(angle), (count % 2 ? 53 : 50) - 39 * Math.cos(angle)];
}
const mapButton = (ids, [left, top], attributes, ...children) => element("button",
  { ...attributes, "data-choose": ids.join(" "), "aria-pressed": String(ids.join() === chosen.join()), style: `left:${left}%;top:${top}%` }, ...children);

function linkState(a, b) {
  const there = isCut(a, b), back = isCut(b, a), delay = demoLink(a.id, b.id)?.delay_ms;
  if (there || back) return [there && back ? "cut" : `cut ${there ? `${a.id}→${b.id}` : `${b.id}→${a.id}`}`, "bad"];
  return [delay ? `${delay} ms` : "", !isLive(a) || !isLive(b) ? "idle" : delay ? "warn" : ""];
}

function showMap(ranges) {
  const nodes = allNodes(), places = nodes.map((_, i) => placeOf(i, nodes.length)), packed = nodes.length > CARDS_MOST;
  const lines = svgElement("svg", { "aria-hidden": "true" }), links = [];
  // Among dots, a link's button is at its far end, just inside the ring.
  const endAt = (i) => (packed && nodes[i].id !== chosen[0] ? places[i].map((p) => 50 + (p - 50) * 0.85) : places[i]);
  nodes.forEach((a, i) => nodes.forEach((b, k) => {
    if (k <= i) return;
    const [[x1, y1], [x2, y2]] = [endAt(i), endAt(k)], [words, tone] = linkState(a, b);
    const ofChosen = packed ? chosen[0] === a.id || chosen[0] === b.id : chosen.includes(a.id) || chosen.includes(b.id);
    if (packed && !ofChosen && tone !== "bad") return;
    lines.append(svgElement("line", { x1: x1 + "%", y1: y1 + "%", x2: x2 + "%", y2: y2 + "%", class: tone }));
    if (!seen.demo && !words) return;
    if (nodes.length > 5 && !ofChosen) return;
    // Diameters all meet in the middle.
    const part = packed ? Number(chosen[0] === a.id) : nodes.length > 2 && 2 * (k - i) === nodes.length ? 0.36 : 0.5;
    links.push(mapButton(packed && chosen[0] === b.id ? [b.id, a.id] : [a.id, b.id], [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part],
      { class: "wire " + tone, "aria-label": `Link n${a.id} to n${b.id} ${words}` }, packed ? "" : words || "⇄"));
  }));
  const cards = nodes.map((node, i) => {
    const [words, tone] = nodeState(node, ranges), leases = ranges.filter((r) => r.holder === node.id);
    if (packed) return mapButton([node.id], places[i], { class: "node " + tone, title: `n${node.id} ${words}` }, String(node.id));
    return mapButton([node.id], places[i], { class: "node " + tone },
      element("b", {}, `n${node.id} `, element("small", {}, demoNode(node.id)?.region ?? "")), element("span", { class: "state" }, words),
      element("span", { class: "leases" }, leases.slice(0, 3).map((r) => swatch(r.id)), element("span", {}, counted(leaseCount(node, ranges), "lease"))));
  });
  byId("map").className = packed ? "packed" : nodes.length > 3 ? "crowded" : "";
  patch(byId("map"), [lines, ...cards, ...links]);
}

function showSides(ranges) {
  patch(byId("sides"), sides.map((side) => {
    const served = ranges.filter((r) => hasQuorum(side, r)).length, all = served === ranges.length;
    if (all && sides.length === 1) return null;
    return element("p", { class: all ? "good" : served ? "warn" : "bad" }, element("b", {}, nodeNames(side)),
      all ? ": a majority, can read and write" : served ? `: a majority for ${served} of ${ranges.length} ranges` : ": no majority, cannot commit");
  }));
}

const commandButton = (name, words, disabled = false) =>
  element("button", { "data-command": words, disabled, title: disabled ? "The page needs one running node" : "quorate demo " + words }, name);
const amountField = (name, words, value, min) => element("form", { id: words.replaceAll(" ", "-"), "data-amount": words },
  element("label", {}, name + " ", element("input", { type: "number", value, min, required: "" }), " ms"), element("button", {}, "Set"));

function nodeControls(id) {
  const { state, clock_ms: clock, disk_full: full, locality } = demoNode(id);
  const last = state === "running" && !answering().some((n) => n.id !== id);
  if (state !== "running" && state !== "paused") return [commandButton("Start", `start ${id}`)];
  return [
    commandButton("Kill", `kill ${id}`, last),
    state === "paused" ? commandButton("Resume", `resume ${id}`) : commandButton("Pause", `pause ${id}`, last),
    commandButton("Cut off", `isolate ${id}`), full ? commandButton("Free disk", `unfill ${id}`) : commandButton("Fill disk", `fill ${id}`),
    commandButton("Drain", `drain ${id}`, last), amountField("Clock offset", `clock ${id}`, clock, false),
    commandButton("Add node beside it", `add ${locality}`),
  ];
}
const linkControls = (a, b) => [
  commandButton("Cut", `cut ${a} ${b}`), commandButton(`Cut ${a}→${b}`, `cut ${a} ${b} one-way`), commandButton(`Cut ${b}→${a}`, `cut ${b} ${a} one-way`),
  commandButton("Heal", `heal ${a} ${b}`), amountField("Delay each way", `delay ${a} ${b}`, demoLink(a, b)?.delay_ms ?? 0, 0),
];

function showControls() {
  const [a, b] = chosen, controlled = !saved && demoNode(a);
  patch(byId("controls"), [
    element("h2", {}, b ? `Link n${a} ↔ n${b}` : `Node n${a}`, element("small", {}, controlled ? "click a node or link to choose it" : "")),
    controlled ? element("div", { class: "buttons" }, b ? linkControls(a, b) : nodeControls(a))
      : !b && element("div", { class: "muted" }, "SQL at ", code(seen.nodes[a].sql)),
  ]);
}

function showCluster(ranges) {
  if (!chosen.length || !chosen.every((id) => seen.nodes[id])) chosen = [allNodes()[0].id];
  showMap(ranges);
  showSides(ranges);
  showControls();
}

// Sent through a node that it does not hit.
async function command(words) {
  toast(`quorate demo ${words}`);
  follow(true);
  if (words.startsWith("add")) mapShown = true;
  try {
    await post(anyRoute(Number(words.split(" ")[1])), "demo", words, 60000);
  } catch (error) {
    toast(`${words}: ${error.message}`, "bad");
  }
  await pollDemo();
  render();
}
