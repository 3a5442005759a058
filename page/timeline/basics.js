// Making elements, and naming what a run holds.

function element(tag, attributes = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false) continue;
    if (name.startsWith("on")) e.addEventListener(name.slice(2), value);
    else if (name === "style") e.style.cssText = value;
    else e.setAttribute(name, value);
  }
  for (const child of children.flat()) if (child !== null && child !== undefined) e.append(child);
  return e;
}

function svgElement(tag, attributes, str) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  if (str !== undefined) e.textContent = str;
  return e;
}

const host = (n) => run.hosts[n] ?? "";

// What goes wrong with a message, or nothing.
const trouble = (m) =>
  m.fate !== "delivered" && m.fate !== "on its way" ? m.fate : m.late ? "late" : m.duplicate ? "duplicate" : "";

function shortSpan(us) {
  if (us < 1000) return us + " µs";
  if (us < 1e6) return (us / 1000).toFixed(us < 10000 ? 2 : 1) + " ms";
  return (us / 1e6).toFixed(2) + " s";
}

// One line about anything.
function headline(e) {
  switch (e.type) {
    case "message": {
      const wrong = trouble(e);
      return `${host(e.from)} → ${host(e.to)}  ${e.text.split("\n")[0]}${wrong ? "  (" + wrong + ")" : ""}`;
    }
    case "mark": return e.text;
    case "txn": return `${e.label} on ${host(e.host)}: ${e.fate}`;
    default:
      switch (e.kind) {
        case "up": return `${host(e.from)} is up`;
        case "paused": return `${host(e.from)} stands still`;
        case "cut": return `link cut: ${e.text}`;
        case "clogged": return `link clogged: ${e.text}`;
        case "lease": return `${host(e.from)} holds the lease of r${e.range}, term ${e.term}`;
        case "leads": return `${host(e.from)} leads r${e.range}, term ${e.term}`;
        default: return e.text;
      }
  }
}
