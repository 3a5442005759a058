// The page of a simulated run.

function welcome() {
  const counts = { committed: 0, failed: 0, unknown: 0, died: 0, open: 0 };
  for (const t of run.transactions) counts[t.fate]++;
  const lost = run.messages.filter(gone).length;
  const left = Object.entries(raw.leftOut).filter(([, n]) => n > 0).map(([what, n]) => `${n.toLocaleString("en")} ${what}`);
  return element("div", {}, element("h2", {}, "A whole run, from one seed"),
    element("p", {}, "Lanes are nodes. Coloured bars are leases, one colour a range; the line below them is the node's life: ",
      "grey while it is up, amber while it stands still, red ground while it is down. Bars under it are its clients' transactions. ",
      "Zoom in until messages become lines between the nodes."),
    table([["elections", String(run.marks.filter((m) => m.kind === "elected").length)],
      ["messages", `${run.messages.length.toLocaleString("en")}, ${lost.toLocaleString("en")} of them lost`],
      ["transactions", Object.entries(counts).filter(([, n]) => n).map(([f, n]) => `${n} ${f}`).join(", ")],
      ["left out", left.length ? "the earliest " + left.join(", ") : ""]]),
    element("p", { class: "muted" }, "Wheel: zoom. Drag: move. ← →: event by event. Click anything for its details. ? for more."));
}

function showHeader() {
  document.title = `${raw.workload}, seed ${raw.seed} — Quorate`;
  document.getElementById("title").textContent = `${raw.workload} · seed ${raw.seed}`;
  const verdict = document.getElementById("verdict");
  verdict.textContent = raw.violation ? "violation" : "all is well";
  verdict.className = raw.violation ? "bad" : "good";
  const replay = element("code", { title: "click to copy", onclick: () => navigator.clipboard && navigator.clipboard.writeText(raw.replay) }, raw.replay);
  document.getElementById("facts").append(
    `${run.nodes} nodes, ${(run.end / 1e6).toFixed(1)} virtual seconds, ${raw.committed} transactions committed`,
    raw.planted ? `, planted: ${raw.planted}` : "", " · ", replay);
}

const look = {
  welcome,
  fillsStage: true,
  drawOver: drawAnomaly,
  whole: "whole run",
  time: (t, digits) => (t / 1e6).toFixed(digits),
  unit: " s",
  leaseRow: (ranges) => (ranges > 16 ? 4 : ranges > 9 ? 6 : 8),
};
KEYS.a = () => (run.guilty.length ? showGuilty() : run.guiltyRange && showGuiltyRange());

showHeader();
showHelp([["a", "zoom to what is wrong"]]);
showAnomaly();
layOut();
setTheme(asked.has("theme") ? asked.get("theme") === "dark" : matchMedia("(prefers-color-scheme: dark)").matches);
showDetails();
showNearby();
// A link may name what to show: #from=1.5&to=1.6&find=T17
if (asked.has("from")) setView(Number(asked.get("from")) * 1e6, Number(asked.get("to")) * 1e6);
else if (run.guilty.length) showGuilty();
if (asked.has("find")) findNext(asked.get("find"));
