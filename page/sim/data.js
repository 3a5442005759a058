// The run: JSON made into objects that know their names.

const raw = JSON.parse(document.getElementById("data").textContent);
const SPAN = ["up", "paused", "cut", "clogged", "fault", "lease", "leads"];
const MARK = ["fault", "campaign", "elected", "term", "split", "members", "checkpoint", "clock", "crash", "phase"];
const TXN_FATE = ["open", "committed", "failed", "unknown", "died"];
const FATE = ["delivered", "lost", "link cut", "nobody there", "queue full"];
const text = (n) => raw.texts[n];

const run = { begin: 0, end: Math.max(raw.end, 1), nodes: raw.nodes, replay: raw.replay, hosts: raw.hosts };

run.spans = raw.spans.map(([kind, begin, end, from, to, range, term, t]) => ({
  type: "span", kind: SPAN[kind], begin, end: end < 0 ? run.end : Math.min(end, run.end), open: end < 0, from, to, range, term,
  text: text(t),
}));
run.marks = raw.marks.map(([kind, at, host, range, term, t]) => ({
  type: "mark", kind: MARK[kind], begin: at, end: at, host, range, term, text: text(t),
}));
run.transactions = raw.transactions.map(([begin, end, host, label, fate, outcome, wrong, steps, leftOut]) => ({
  type: "txn", begin, end: end < 0 ? run.end : end, open: end < 0, host, label: text(label), fate: TXN_FATE[fate],
  outcome: text(outcome), wrong: !!wrong, leftOut,
  steps: steps.map(([b, e, t, o]) => ({ begin: b, end: e, text: text(t), outcome: text(o) })),
}));
run.messages = raw.messages.map(([sent, ended, from, to, kind, fate, flags, ranges, t]) => ({
  type: "message", begin: sent, end: ended < 0 ? run.end : ended, open: ended < 0, from, to, kind: raw.kinds[kind],
  fate: fate < 0 ? "on its way" : FATE[fate], duplicate: !!(flags & 1), late: !!(flags & 2), ranges, text: text(t),
}));
raw.messages = raw.spans = raw.marks = raw.transactions = null;
run.latest = run.messages.reduce((most, m) => Math.max(most, m.end - m.begin), 0);

run.ranges = [...new Set(run.spans.filter((s) => s.range > 0).map((s) => s.range))].sort((a, b) => a - b);
run.byLabel = new Map(run.transactions.map((t) => [t.label, t]));
// The transactions that an anomaly is made of, in its order.
run.guilty = [];
for (const edge of raw.anomaly) {
  for (const label of [edge.from, edge.to]) {
    const t = run.byLabel.get(label);
    if (t && !run.guilty.includes(t)) run.guilty.push(t);
  }
}
for (const t of run.transactions) if (t.wrong && !run.guilty.includes(t)) run.guilty.push(t);
if (raw.violation && run.guilty.length === 0) {
  for (const label of raw.violation.match(/(transfer|load|overwrite) \d+/g) || []) {
    const t = run.byLabel.get(label);
    if (t && !run.guilty.includes(t)) run.guilty.push(t);
  }
}
// The range that a violation names, if there is one; 0: none.
run.guiltyRange = Number((raw.violation.match(/\br(\d+)\b/) || [0, 0])[1]);

function seconds(us) { return (us / 1e6).toFixed(us % 1000 ? 6 : 3) + " s"; }
