// Turns events and faults into the timeline's spans and marks, and into the list beside it.

const RANGES_SHOWN = 20, STORY_LINES = 60, GONE_RANGE_STAYS = 120 * SECOND;
const MARK_OF = { pre_vote: "campaign", campaign: "campaign", elected: "elected", split: "split", merge: "merge", replicas: "members" };

const makeSpan = (kind, from, begin, end, more = {}) =>
  ({ type: "span", kind, from, begin, end: Math.min(end, run.end), open: end >= run.end, range: 0, text: "", ...more });
const demoFaults = () => (seen.demo?.faults ?? []).map((f) => ({ at: f.at_us, words: [f.words].flat().join(" ").split(" ") }));

function faultText([verb, a, b, c]) {
  return {
    kill: `n${a} killed`, start: `n${a} started`, pause: `n${a} paused`, resume: `n${a} resumed`, isolate: `n${a} cut off`,
    cut: `n${a} ${c ? "→" : "↔"} n${b} cut`, delay: `n${a} ↔ n${b} delayed by ${c} ms`, clock: `clock of n${a} off by ${b} ms`,
    fill: `disk of n${a} full`, unfill: `disk of n${a} freed`, heal: a ? `n${a} ↔ n${b} healed` : "all healed",
    add: a ? `node added in ${a}` : "node added", lose: `${a} lost`, drain: `n${a} drained`,
  }[verb] ?? verb;
}

// Whether the second command ends the fault that the first began.
function endsFault([verb, a, b], [next, c, d]) {
  const sameLink = (a === c && b === d) || (a === d && b === c);
  if (next === "heal" && !c) return true;
  if (verb === "cut" || verb === "delay") return sameLink && (next === "heal" || (verb === "delay" && next === verb));
  if (verb === "isolate") return next === "heal" && (a === c || a === d);
  return a === c && { kill: ["start"], pause: ["resume", "kill"], clock: ["clock"], fill: ["unfill"] }[verb].includes(next);
}

function faultSpans() {
  const faults = demoFaults();
  return faults.flatMap(({ at, words }, i) => {
    const verb = words[0], [a, b] = words.slice(1).map(Number);
    if (!["kill", "pause", "cut", "isolate", "delay", "clock", "fill"].includes(verb) || words.at(-1) === "0") return [];
    const end = faults.slice(i + 1).find((f) => endsFault(words, f.words))?.at ?? Infinity;
    const cuts = {
      isolate: (from, to) => from === a || to === a,
      cut: (from, to) => (from === a && to === b) || (!words[3] && from === b && to === a),
    }[verb];
    const fault = makeSpan("fault", a, at, end, { text: faultText(words), verb, cuts, severe: Boolean(cuts) || verb === "kill" });
    return verb === "pause" ? [fault, makeSpan("paused", a, at, end)] : [fault];
  });
}

// Outside a demo, all that is known of a fault is who could not reach whom.
function lostContactSpans() {
  const spans = [], open = new Map();
  for (const e of seen.events) {
    if (e.range || !seen.nodes[e.subject]) continue;
    const lost = e.kind === "node_unreachable";
    if (lost && !open.has(e.subject)) {
      spans.push(makeSpan("fault", e.subject, e.at, Infinity, { severe: true, witnesses: [] }));
      open.set(e.subject, spans.at(-1));
    }
    const span = open.get(e.subject);
    if (lost) {
      span.witnesses.push(e.node);
      span.text = `n${e.subject} unreachable from ${nodeNames(span.witnesses)}`;
    } else if (span?.witnesses.includes(e.node)) {
      Object.assign(span, { end: e.at, open: false });
      open.delete(e.subject);
    }
  }
  return spans;
}

// A life ends when the demo killed it, or else when it was last heard of.
function lifeSpans(node) {
  const kills = demoFaults().filter((f) => f.words.join(" ") === "kill " + node.id);
  const reports = seen.events.filter((e) => e.range === 0 && e.subject === node.id);
  const lives = [...node.lives], earliest = reports[0]?.at ?? run.begin;
  if (!lives.length || earliest < lives[0].begin - 2 * SECOND) lives.unshift({ begin: earliest, seen: earliest });
  return lives.map((life, i) => {
    const next = lives[i + 1]?.begin ?? Infinity, after = (e) => e.at > life.seen - SECOND && e.at < next;
    if (next === Infinity && (isLive(node) || demoState(node.id) === "paused")) return makeSpan("up", node.id, life.begin, next);
    const end = kills.find(after) ?? reports.findLast((e) => e.kind === "node_unreachable" && after(e));
    return makeSpan("up", node.id, life.begin, end?.at ?? life.seen);
  });
}

// A node that is paused or cut off learns late that its lease has run out. A later election proves that it has.
function leaseSpans(ranges, lives) {
  const spans = [], last = new Map(), names = new Map(ranges.map((r) => [r.id, rangeContent(r)]));
  const begin = (node, range, term, at) => {
    const life = lives.findLast((s) => s.from === node && s.begin <= at);
    spans.push(makeSpan("lease", node, at, Math.max(at, life?.end ?? at), { range, term, text: `r${range}  ${names.get(range) ?? ""}` }));
    last.set(range, spans.at(-1));
  };
  for (const e of seen.events) {
    const held = last.get(e.range), won = e.kind === "elected" || e.kind === "lease_acquired";
    const ended = held && (won ? e.subject >= held.term : e.kind === "lease_released" && e.subject === held.term);
    if (ended) Object.assign(held, { end: Math.min(held.end, e.at), open: false });
    if (e.kind === "lease_acquired") begin(e.node, e.range, e.subject, e.at);
  }
  // A range that was merged may not have told the end of its lease.
  for (const [id, held] of last) {
    if (!names.has(id)) Object.assign(held, { end: Math.min(held.end, Math.max(held.begin, seen.listed[id] ?? 0)), open: false });
  }
  // Leases that are older than the oldest event.
  for (const r of ranges) {
    if (r.holder && !last.has(r.id)) begin(r.holder, r.id, r.term, seen.nodes[r.holder].lives.at(-1).begin);
  }
  return spans;
}

// A range that is gone keeps its row for a while, and then leaves it to another.
function trackRanges(ranges) {
  for (const r of ranges) seen.listed[r.id] = run.end;
  const known = new Set(run.ranges), gone = run.ranges.filter((id) => seen.listed[id] < run.end - GONE_RANGE_STAYS);
  for (const id of gone) delete seen.listed[id];
  run.ranges = Object.keys(seen.listed).map(Number);
  const freed = gone.filter((id) => shown.ranges.delete(id)).length, fresh = run.ranges.filter((id) => !known.has(id));
  for (const id of freed ? run.ranges : fresh) if (shown.ranges.size <= RANGES_SHOWN) shown.ranges.add(id);
  if (fresh.length + gone.length && !byId("filters").hidden) showFilters();
}

function buildRun(ranges, reachBack) {
  run.end = now();
  run.begin = Math.min(Math.max(seen.events[0]?.at ?? run.end, run.end - SAMPLES_KEPT_FOR), run.end - 10 * SECOND, reachBack);
  run.hosts = [];
  for (const node of allNodes()) run.hosts[node.id] = "n" + node.id;
  run.nodes = run.hosts.length;
  trackRanges(ranges);

  const lives = allNodes().flatMap(lifeSpans), p = view.picked;
  const keepPicked = (e) => (p && ["type", "kind", "begin", "from", "range"].every((k) => e[k] === p[k]) ? Object.assign(p, e) : e);
  run.spans = [...lives, ...leaseSpans(ranges, lives), ...(seen.demo ? faultSpans() : lostContactSpans())].filter((s) => s.end >= run.begin).map(keepPicked);
  run.marks = seen.events.filter((e) => MARK_OF[e.kind] && e.at >= run.begin).map((e) => keepPicked({
    type: "mark", kind: MARK_OF[e.kind], begin: e.at, end: e.at, host: e.node, range: e.range, term: e.subject,
    text: `n${e.node}, r${e.range}: ${e.detail}`,
  }));
  run.messages = seen.messages.slice();
  run.transactions = seen.transactions;
  layOut();
}

// --- drawing

// Red and green mean failure and success here, so ranges have neither. The system's own are grey.
const RANGE_HUES = [246, 200, 48, 218, 272, 186, 32, 318];
function liveRangeColour(id) {
  if (id in SYSTEM_RANGES) return `hsl(${id === 1 ? 218 : 40} 9% ${colours.lightness})`;
  return `hsl(${RANGE_HUES[id % RANGE_HUES.length]} 64% ${colours.lightness})`;
}

function loadDensity() {
  const bins = new Array(240).fill(0), bin = (t) => Math.max(0, Math.floor(((t - run.begin) / (run.end - run.begin)) * 240));
  for (const l of allNodes().flatMap((n) => n.load)) {
    for (let i = bin(l.begin); i < Math.min(240, bin(l.end)); i++) bins[i] += l.rate;
  }
  const most = Math.max(10, ...bins);
  return bins.map((n) => n / most);
}

// Behind a lane: the time before the node's first life, the time that it was cut off, and its transactions a second.
function drawLaneGround(lane) {
  const own = run.spans.filter((s) => s.from === lane.host);
  const shade = (from, to, colour) => from < view.t1 && to > view.t0 && bar(x(from), x(to), lane.y + 1, lane.height - 1, colour, 0);
  const first = seen.events.find((e) => e.range === 0 && e.subject === lane.host);
  if (first?.kind === "node_live") shade(view.t0, first.at, colours.panel);
  for (const s of own) if (s.verb === "isolate") shade(s.begin, s.end, colours.shade);
  if (!shown.transactions || view.t1 - view.t0 < MESSAGES_BELOW) return;
  const most = Math.max(20, ...allNodes().flatMap((n) => n.load.filter(inView).map((l) => l.rate)));
  const bottom = lane.y + lane.height, room = bottom - lane.txns + 4;
  ctx.fillStyle = colours.committed;
  ctx.globalAlpha = 0.18;
  ctx.beginPath();
  for (const l of seen.nodes[lane.host].load.filter(inView)) ctx.rect(x(l.begin), bottom, x(l.end) - x(l.begin), (-room * l.rate) / most);
  ctx.fill();
  ctx.globalAlpha = 1;
}

function coverFuture() {
  if (view.t1 > run.end - SECOND) bar(x(run.end), view.width, AXIS, lanes.height, colours.panel, 0);
}

// --- the list of events

const STORY = {
  pre_vote: ["△", "warn", "has no leader for"], elected: ["★", "accent", "won the election for"],
  lease_released: ["○", "muted", "gave up the lease of"], split: ["◆", "accent", "split"], replicas: ["⇄", "muted", "changed the replicas of"],
  merge: ["◇", "accent", "merged a range into"], superseded: ["○", "muted", "noticed that it lost"],
  node_live: ["●", "good", "is in contact with"], node_unreachable: ["✕", "bad", "lost contact with"],
};

function shortList(names) {
  names.sort((a, b) => a.slice(1) - b.slice(1));
  return names.length > 5 ? counted(names.length, names[0].startsWith("r") ? "range" : "node") : names.join(", ");
}

// What one node did to several ranges within a moment is one line.
function showStory() {
  const lines = [], open = new Map(), terms = new Map();
  for (const e of seen.events.slice(-1000)) {
    if (!STORY[e.kind] || (!e.range && e.subject === e.node)) continue;
    if (e.kind === "elected") terms.set(e.range, e.subject);
    const kind = e.kind === "lease_released" && terms.get(e.range) > e.subject ? "superseded" : e.kind;
    const key = e.node + kind, [sign, tone, words] = STORY[kind];
    if (!open.has(key) || e.at - open.get(key).at > 2 * SECOND) {
      lines.push({ at: e.at, sign, tone, text: `n${e.node} ${words}`, objects: new Set() });
      open.set(key, lines.at(-1));
    }
    open.get(key).objects.add(e.range ? "r" + e.range : "n" + e.subject);
  }
  for (const f of demoFaults()) lines.push({ at: f.at, sign: "▸", tone: "command", text: faultText(f.words), objects: new Set() });
  patch(byId("story"), lines.sort((a, b) => b.at - a.at).slice(0, STORY_LINES).map((l) =>
    element("button", { "data-at": l.at, class: l.tone }, element("i", { "aria-hidden": "true" }, l.sign),
      element("span", {}, `${l.text} ${shortList([...l.objects])}`),
      element("time", {}, clockTime(l.at, 0)))));
}
