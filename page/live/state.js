// All that the page has seen. It is plain data, so a saved page is this page with `seen` filled in.
// Times are Unix microseconds by the cluster's clocks.

const pristine = document.documentElement.cloneNode(true);
const byId = (id) => document.getElementById(id);
const saved = JSON.parse(byId("data").textContent);
const seen = saved ?? {
  nodes: {},         // by id: what gossip says, the last feed, its lives and its load
  listed: {},        // by range: when a node last listed it
  events: [],
  messages: [],
  transactions: [],
  demo: null,        // the answer to the demo's `state`
  result: null,      // of the SQL box
  lessons: [],
  clockAhead: 0,     // of the browser's
};

const SECOND = 1e6;
const browserNow = () => Date.now() * 1000;
const now = () => (saved ? saved.at : browserNow() + seen.clockAhead);

// What the timeline draws, made from `seen` by history.js. A host is a node's id.
const run = {
  begin: now() - 60 * SECOND, end: now(), nodes: 0, hosts: [], ranges: [],
  spans: [], marks: [], messages: [], transactions: [], guilty: [], latest: 3 * SECOND,
};

function clockTime(t, digits) {
  const whole = new Date(Math.floor(t / 1000)).toTimeString().slice(0, 8);
  return digits ? `${whole}.${String(Math.floor(t % SECOND)).padStart(6, "0").slice(0, digits)}` : whole;
}
const seconds = (t) => clockTime(t, 6);

const allNodes = () => Object.values(seen.nodes);
const demoNode = (id) => seen.demo?.nodes.find((n) => n.id === id);
const demoLink = (from, to) => seen.demo?.links.find((l) => l.from === from && l.to === to);
const localityOf = (node) => demoNode(node.id)?.locality ?? node.locality ?? "";
const demoState = (id) => demoNode(id)?.state ?? "running";
const answers = (node) => Boolean(node.answered) && demoState(node.id) === "running";
const answering = () => allNodes().filter(answers);
const opinion = (node, id) => node.feed.nodes.find((n) => n.id === id);
const isLive = (node) => answers(node) || (demoState(node.id) === "running" && answering().some((n) => opinion(n, node.id)?.live));

function isCut(from, to) {
  if (seen.demo) return Boolean(demoLink(from.id, to.id)?.cut);
  return isLive(from) && answers(to) && opinion(to, from.id)?.heard === false;
}

// Groups of live nodes that reach each other, the largest first. Found once for each drawing.
let sides = [];
function findSides() {
  const left = new Set(allNodes().filter(isLive)), groups = [];
  for (const first of left) {
    const group = [first];
    left.delete(first);
    for (const a of group) {
      for (const b of left) if (!isCut(a, b) && !isCut(b, a) && left.delete(b)) group.push(b);
    }
    groups.push(group.map((n) => n.id).sort((a, b) => a - b));
  }
  return groups.sort((a, b) => b.length - a.length);
}
const hasQuorum = (side, range) => range.replicas.filter((id) => side.includes(id)).length * 2 > range.replicas.length;

// A node with many ranges lists only some, so its followers may have to tell that it leads.
function holderOf(range, node, leavesOut) {
  if (!answers(node)) return 0;
  if (range.serves) return node.id;
  return leavesOut(range.leader, range) && seen.nodes[range.leader].feed.more_ranges ? range.leader : 0;
}

// Each range as its leaseholder tells it, or else the newest replica. One that most of its nodes no longer have was merged.
function currentRanges() {
  const best = new Map(), lists = new Map(answering().map((n) => [n.id, new Set(n.feed.ranges.map((r) => r.id))]));
  const leavesOut = (id, range) => lists.has(id) && !lists.get(id).has(range.id);
  for (const node of allNodes()) {
    for (const r of node.feed?.ranges ?? []) {
      const holder = holderOf(r, node, leavesOut), known = best.get(r.id);
      if (!known || (Boolean(holder) - Boolean(known.holder) || r.term - known.term || r.generation - known.generation) > 0) {
        best.set(r.id, { ...r, holder, rate: holder ? r.rate : 0 });
      }
    }
  }
  return [...best.values()].filter((r) => r.holder || !hasQuorum(r.replicas.filter((id) => leavesOut(id, r)), r)).sort((a, b) => a.id - b.id);
}
const listsAllRanges = () => !answering().some((n) => n.feed.more_ranges);
const leaseCount = (node, ranges) =>
  (answers(node) && node.feed.more_ranges && node.feed.store?.leases) || ranges.filter((r) => r.holder === node.id).length;
const SYSTEM_RANGES = { 1: "range directory", 2: "system records" };
const rangeContent = (r) => SYSTEM_RANGES[r.id] ?? (r.tables || "no tables");
