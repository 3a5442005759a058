// Asks every node for its feed: directly, so that both sides of a partition are seen, or else through another node.

const POLL_PATIENCE_MS = 2500, DIRECT_RETRY = 15 * SECOND;
const SAMPLES_KEPT_FOR = 600 * SECOND, MESSAGES_KEPT = 30000, TRANSACTIONS_KEPT = 10000, EVENTS_KEPT = 10000;

// How a node is reached. It holds tokens, so it is not part of `seen`.
const home = { url: "", token: "", id: 0 };
const routes = new Map();
let homeProblem = null;

async function post(route, path, body, patienceMs = POLL_PATIENCE_MS) {
  const response = await fetch(`${route.url}/api/${path}`, {
    method: "POST", body, signal: AbortSignal.timeout(patienceMs),
    headers: route.token ? { Authorization: "Bearer " + route.token } : {},
  });
  const answer = await response.text();
  if (response.status === 401 && route === home && home.id) location.reload();  // the token has changed
  if (!response.ok) throw Object.assign(new Error(answer.trim()), { status: response.status });
  return answer;
}

const isLoopback = (address) => /^(localhost|127\.[\d.]+|\[::1\])(:\d+)?$/.test(address);
const numeric = (address) => address?.replace(/^localhost:/, "127.0.0.1:").toLowerCase();
// A browser that came through a tunnel or a proxy must not send tokens around it, so it asks only the node at the other end.
// A tunnel's near end may look like that node's loopback address, so a page on loopback stays on loopback.
const mayAskDirectly = (node) => Boolean(node.http) && numeric(location.host) === numeric(home.http) && isLoopback(node.http) === isLoopback(location.host);
function routeTo(node) {
  if (node.id === home.id) return home;
  if (!routes.has(node.id)) routes.set(node.id, {});
  return Object.assign(routes.get(node.id), { url: mayAskDirectly(node) ? `${location.protocol}//${node.http}` : null });
}
// A node that the browser reaches, if possible not `avoided`.
function anyRoute(avoided) {
  const direct = answering().filter((n) => routeTo(n).direct);
  const node = direct.find((n) => n.id !== avoided) ?? direct[0];
  return node ? routeTo(node) : home;
}

async function readFeed(route, id, node) {
  const sent = browserNow();
  const request = [id, ...(node.feed?.next ?? [0, 0, 0, 0]), Number(wantsDetails(node))];
  const { token, ...feed } = JSON.parse(await post(route, "feed", request.join(" ")));
  // A demo that was started again is another cluster.
  if (feed.cluster !== home.cluster && route === home) location.reload();
  if (feed.cluster !== home.cluster || feed.node !== node.id) throw new Error("another node answered");
  if (token) routeTo(node).token = token;
  takeFeed(node, feed, sent, browserNow());
}

async function pollNode(node) {
  const route = routeTo(node), succeeds = (promise) => promise.then(() => true, () => false);
  if (route.busy || demoState(node.id) !== "running") return;
  route.busy = true;
  const token = route.token;
  if (route.url !== null && (!route.relayed || browserNow() > route.retryAt)) {
    route.direct = await succeeds(readFeed(route, 0, node));
    route.retryAt = browserNow() + (seen.demo ? 0 : DIRECT_RETRY);
  }
  const relay = anyRoute(node.id);
  route.relayed = !route.direct && relay !== route && await succeeds(readFeed(relay, node.id, node));
  if (route.token !== token) route.retryAt = 0;
  node.answered = Boolean(route.direct || route.relayed);
  route.busy = false;
}

async function pollDemo() {
  try {
    seen.demo = JSON.parse(await post(anyRoute(), "demo", "state"));
    for (const { id, http, sql } of seen.demo.nodes) meetNode({ id, http, sql });
  } catch {
    // The next poll asks another node.
  }
}

async function connect() {
  try {
    const feed = JSON.parse(await post(home, "feed", ""));
    Object.assign(home, { id: feed.node, cluster: feed.cluster, demo: feed.demo, http: feed.nodes.find((n) => n.id === feed.node)?.http });
    homeProblem = null;
    feed.nodes.forEach(meetNode);
    if (feed.demo) await pollDemo();
  } catch (error) {
    homeProblem = error;
  }
}

async function poll() {
  if (!home.id) await connect();
  await Promise.all([...allNodes().map(pollNode), home.demo && pollDemo()]);
}

function meetNode(info) {
  seen.nodes[info.id] ??= { lives: [], load: [], ...info };
}

// Feeds tell times by the node's steady clock. `node.shift` makes them cluster time: by the node's wall clock if that
// agrees with the others' as closely as the browser can measure, or else by the measurement.
function setClock(node, feed, sent, received) {
  const reading = { at: received, ahead: feed.now - (sent + received) / 2, error: (received - sent) / 2 + 1000 };
  const old = node.reading;
  if (!old || reading.error <= old.error || received - old.at > 60 * SECOND || Math.abs(reading.ahead - old.ahead) > reading.error + old.error) {
    node.reading = reading;
  }
  node.wallAhead = node.reading.ahead + feed.wall - feed.now;
  const truly = (n) => n.wallAhead - (demoNode(n.id)?.clock_ms ?? 0) * 1000;
  const measured = allNodes().filter((n) => n === node || answers(n)).sort((a, b) => truly(a) - truly(b));
  const median = measured[measured.length >> 1];
  seen.clockAhead = Math.abs(truly(median)) <= median.reading.error ? 0 : Math.round(truly(median));
  node.offset = node.wallAhead - seen.clockAhead;
  if (Math.abs(node.offset) <= node.reading.error + median.reading.error) node.offset = 0;
  node.shift = Math.round(feed.wall - feed.now - node.offset);
}

function takeFeed(node, { events: news, messages, transactions, locks, session_locks, statements, slow, ...feed }, sent, received) {
  setClock(node, feed, sent, received);
  const before = node.feed?.incarnation === feed.incarnation ? node.feed : null, at = feed.now + node.shift;
  if (!before) node.lives.push({ begin: Math.min(feed.started - node.offset, news.length ? news[0][0] + node.shift : at) });
  node.lives.at(-1).seen = at;
  const rate = (count, last) => Math.max(0, ((count - last) * SECOND) / (feed.now - before?.now)) || 0;
  if (before) node.load.push({ begin: before.now + node.shift, end: at, rate: rate(feed.completed, before.completed) });
  const earlier = new Map(before?.ranges.map((r) => [r.id, r]));
  for (const r of feed.ranges) {
    const old = earlier.get(r.id);
    r.rate = (rate(r.requests, old?.requests) + (old?.rate ?? 0)) / 2;
  }
  node.feed = feed;
  if (locks) node.details = { at, locks, session_locks, statements, slow };
  for (const info of feed.nodes) {
    meetNode(info);
    if (info.id === node.id || !answers(seen.nodes[info.id])) Object.assign(seen.nodes[info.id], info);
  }
  for (const [t, kind, range, subject, detail] of news) seen.events.push({ at: t + node.shift, node: node.id, kind, range, subject, detail });
  for (const m of messages) takeMessageEnd(node, m);
  for (const t of transactions) takeTransaction(node, t);
}

function takeTransaction(node, [begin, end, error, steps, leftOut]) {
  const last = steps.at(-1)[3], failed = last === "ROLLBACK" || last === error;
  const first = steps.find((s) => !/^(BEGIN|START)/.test(s[3])) ?? steps[0];
  seen.transactions.push({
    type: "txn", begin: begin + node.shift, end: end + node.shift, host: node.id, outcome: error, leftOut, unnamed: true,
    label: first[2].replace(/\s+/g, " ").slice(0, 60) || "transaction",
    fate: error.startsWith("08007") ? "unknown" : failed ? "failed" : "committed",
    steps: steps.map(([b, e, text, outcome]) => ({ begin: b + node.shift, end: e + node.shift, text, outcome })),
  });
}

// A message is drawn once its sender and its receiver have both told of it. Equal frames pair up in order.
const halves = new Map();
function takeMessageEnd(node, [t, peer, digest, kind, ranges, text]) {
  const [from, to] = kind ? [node.id, peer] : [peer, node.id], at = t + node.shift;
  const half = { at, from, to, kind, ranges, text }, key = `${from} ${to} ${digest}`;
  const longest = SECOND / 4 + (demoLink(from, to)?.delay_ms ?? 0) * 1000;
  if (!halves.has(key)) halves.set(key, []);
  const waiting = halves.get(key);
  const i = waiting.findIndex((other) => {
    const took = kind ? other.at - at : at - other.at;
    return !other.kind !== !kind && took > -10000 && took < longest;
  });
  if (i < 0) return waiting.push(half);
  const [other] = waiting.splice(i, 1);
  addMessage(kind ? half : other, kind ? other.at : at, "delivered");
}

function addMessage({ at, from, to, kind, ranges, text }, end, fate) {
  // What nodes do by themselves all the time is filed with the heartbeats.
  const routine = !MESSAGE_GROUPS.elections.includes(kind) &&
    (ranges.every((r) => r in SYSTEM_RANGES) || text.split("\n").every((line) => /\(catalog\)|HeartbeatResp/.test(line)));
  seen.messages.push({ type: "message", begin: at, end: Math.max(at, end), from, to, kind, ranges, text, fate, routine });
}

// Drops what is too old or too much. A message without a receiver was just not sampled there, unless its link was cut.
function tidy() {
  const cuts = run.spans.filter((s) => s.cuts);
  for (const [key, waiting] of halves) {
    const left = waiting.filter((h) => {
      const lost = h.kind && h.at < now() - SECOND && cuts.some((s) => s.begin < h.at && h.at < s.end && s.cuts(h.from, h.to));
      if (lost) addMessage(h, h.at, "link cut");
      return !lost && h.at > now() - 10 * SECOND;
    });
    if (left.length) halves.set(key, left); else halves.delete(key);
  }
  const oldest = now() - SAMPLES_KEPT_FOR;
  const recent = (list, most) => list.filter((e) => e.end > oldest).sort((a, b) => a.begin - b.begin).slice(-most);
  seen.messages = recent(seen.messages, MESSAGES_KEPT);
  seen.transactions = recent(seen.transactions, TRANSACTIONS_KEPT);
  seen.events = seen.events.sort((a, b) => a.at - b.at).slice(-EVENTS_KEPT);
  const witnesses = answering();
  for (const node of allNodes()) {
    node.load = recent(node.load, Infinity);
    const removed = !demoNode(node.id) && !node.answered && witnesses.length > 1 && !witnesses.some((n) => opinion(n, node.id));
    if (removed) delete seen.nodes[node.id];
  }
}
