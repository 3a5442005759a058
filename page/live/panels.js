// The tabs below the timeline.

const HOT_RATE = 100, RANGE_ROWS = 256, DETAILS_EVERY = 2 * SECOND;
const gathered = (name) => answering().flatMap((n) => (n.details?.[name] ?? []).map((row) => ({ ...row, node: n.id })));

function nodesPanel(ranges) {
  return [grid(["Node", "State", "Locality", "SQL address", "Version", "Up since", "Disk", "#Clock offset", "#Replicas", "#Leases", "#Clients", "#Transactions/s", "Hears"],
    allNodes().map((n) => [element("b", {}, "n" + n.id), pill(...nodeState(n, ranges)), localityOf(n), code(n.sql), n.version, ...(answers(n) ? [
      new Date(n.lives.at(-1).begin / 1000).toLocaleString(), n.disk,
      n.offset ? `${n.offset > 0 ? "+" : ""}${number(n.offset / 1000)} ms` : `0 ± ${number(n.reading.error / 1000)} ms`,
      number(n.feed.store?.replicas ?? n.feed.ranges.length), number(leaseCount(n, ranges)), number(n.feed.clients), number(loadOf(n)),
      nodeNames(n.feed.nodes.filter((o) => o.heard && o.id !== n.id).map((o) => o.id)) || "nobody",
    ] : new Array(8).fill("–"))]))];
}

function replicaPill(range, id) {
  const node = seen.nodes[id], side = sides.find((s) => s.includes(id));
  if (!side) return pill(`n${id} down`, "bad");
  if (hasQuorum(side, range)) return pill("n" + id);
  const behind = range.applied - node.feed?.ranges.find((r) => r.id === range.id)?.applied;
  return pill(behind > 0 ? `n${id} lags by ${number(behind)}` : "n" + id, "warn");
}
const replicaPills = (range) => [...range.replicas].sort((a, b) => a - b).map((id) => replicaPill(range, id));

function rangesPanel(ranges) {
  const total = sum(ranges, (r) => r.rate), hot = (r) => r.rate >= HOT_RATE && r.rate >= (2 * total) / ranges.length;
  const listed = [...ranges].sort((a, b) => heatOf(b.rate) - heatOf(a.rate)).slice(0, RANGE_ROWS).sort((a, b) => a.id - b.id);
  return [grid(["Range", "Holds", "From key", "To key", "Leaseholder", "Replicas", "#Term", "#Rows", "#Size", "#Requests/s"], listed.map((r) => [
    element("button", { class: "link", "data-range": r.id, title: "Show only this range on the timeline, or all again" }, swatch(r.id), "r" + r.id),
    rangeContent(r), code(r.start || "first"), code(r.end || "last"), r.holder ? element("b", {}, "n" + r.holder) : pill("none", "bad"),
    replicaPills(r), number(r.term), number(r.rows), byteSize(r.bytes),
    [hot(r) ? pill("hot", "bad") : null, meter(number(r.rate), r.rate / Math.max(total, HOT_RATE))],
  ])), (listed.length < ranges.length || !listsAllRanges()) && note("Not all ranges are listed. See ", code("quorate.ranges"), ".")];
}

function statementsPanel() {
  const byQuery = new Map();
  for (const s of gathered("statements")) byQuery.set(s.query, [...(byQuery.get(s.query) ?? []), s]);
  const total = (list, name) => sum(list, (s) => s[name]);
  const lists = [...byQuery.values()].sort((a, b) => total(b, "total") - total(a, "total"));
  if (!lists.length) return [note("No statements have run yet.")];
  return [grid(["Statement", "#Calls", "#Total time", "#Mean", "#Longest", "#Rows", "#Retries", "#Round trips a call"], lists.map((l) => [
    code(l[0].query), number(total(l, "calls")), meter(shortSpan(total(l, "total")), total(l, "total") / total(lists[0], "total")),
    shortSpan(Math.round(total(l, "total") / total(l, "calls"))), shortSpan(Math.max(...l.map((s) => s.max))),
    number(total(l, "rows")), number(total(l, "retries")), (total(l, "round_trips") / total(l, "calls")).toFixed(1),
  ]))];
}

function rowLocks() {
  const locks = gathered("locks").sort((a, b) => b.waiters.length - a.waiters.length);
  const who = (lock) => ([id, node, began]) =>
    element("div", {}, code(id), ` on n${node}, open for ${shortSpan(Math.max(0, seen.nodes[lock.node].details.at - began))}`);
  return locks.length > 0 && grid(["Key", "Range", "Mode", "Held by", "Waiting, in order"],
    locks.map((l) => [code(l.key), [swatch(l.range), "r" + l.range], l.mode, who(l)(l.holder), l.waiters.map(who(l))]));
}

// Table 0 stands for advisory locks, of which only the waiters are known.
function tableLocks() {
  const all = gathered("session_locks").sort((a, b) => a.since - b.since), weak = /^(AccessShare|RowShare|RowExclusive)Lock$/;
  const tables = [...new Set(all.filter((l) => l.since || !weak.test(l.mode)).map((l) => l.table))];
  const who = (l) => element("div", {}, `${l.mode} process ${l.pid} on n${l.node}`,
    l.since ? `, for ${shortSpan(Math.max(0, seen.nodes[l.node].details.at - l.since))}: ` : ": ", code(l.query));
  return tables.length > 0 && grid(["Table", "Held by", "Waiting"], tables.map((table) => {
    const locks = all.filter((l) => l.table === table);
    return [table ? code(locks[0].name || String(table)) : "advisory locks", locks.filter((l) => !l.since).map(who), locks.filter((l) => l.since).map(who)];
  }));
}

function locksPanel() {
  const parts = [tableLocks(), rowLocks()].filter(Boolean);
  return parts.length ? parts : [note("No transaction holds a lock now.")];
}

function slowPanel() {
  const slow = gathered("slow").sort((a, b) => b.time - a.time);
  if (!slow.length) return [note("No statement has been slow.")];
  return [grid(["Time", "Node", "#Duration", "Statement and plan"], slow.map((s) => [
    element("button", { class: "link", "data-between": `${s.time} ${s.time + s.duration}` }, clockTime(s.time, 0)), "n" + s.node, shortSpan(s.duration),
    [code(s.query), element("pre", { class: "muted" }, s.plan)],
  ]))];
}

const runningJobs = () => answering().flatMap((n) => (n.feed.jobs ?? []).map((job) => ({ ...job, node: n.id, age: Math.max(0, n.feed.wall - job.recovery_point) })));

function jobsPanel() {
  const jobs = runningJobs().sort((a, b) => a.id - b.id);
  return [jobs.length > 0 && grid(["#Job", "Command", "Location", "Node", "Phase", "#Done", "#Time left", "#Recovery point", "Last error"], jobs.map((j) => {
    const share = Math.min(1, j.done / j.total);
    return [String(j.id), j.command, code(j.description), "n" + j.node, j.state === "running" ? j.phase : pill(j.state, "warn"),
      j.total ? meter(percent(share), share) : "–", j.left ? `${number(j.left / SECOND)} s` : "–",
      j.recovery_point ? `${number(j.age / SECOND)} s ago` : "–", j.error];
  })), note(jobs.length ? "" : "No backup or restore is running. ", "Index builds, and paused or ended jobs, are in ", code("quorate.jobs"), ".")];
}

const streams = () => answering().flatMap((n) => (n.feed.streams ?? []).map((stream) => ({ ...stream, node: n.id, wall: n.feed.wall })));

function streamsPanel() {
  const behind = (s, position) => shortSpan(Math.max(0, s.wall - position));
  return [grid(["Slot", "Client", "Node", "#Sent, behind by", "#Confirmed, behind by"], streams().sort((a, b) => a.slot.localeCompare(b.slot))
    .map((s) => [code(s.slot), s.client, "n" + s.node, behind(s, s.sent), behind(s, s.confirmed)])),
  note("Slots without a client are in ", code("pg_replication_slots"), ".")];
}

const TABS = [
  { name: "Try it", offered: () => seen.demo },
  { name: "Ranges", make: rangesPanel },
  { name: "Nodes", make: nodesPanel },
  { name: "Statements", make: statementsPanel, details: true },
  { name: "Locks", make: locksPanel, details: true },
  { name: "Slow statements", make: slowPanel, details: true },
  { name: "Jobs", make: jobsPanel },
  { name: "Replication", make: streamsPanel, offered: () => streams().length },
  { name: "Lessons", make: lessonsPanel, offered: () => seen.lessons.length },
];
let tabName = saved?.tabName, saving = false;
const offeredTabs = () => TABS.filter((t) => !t.offered || t.offered());
const currentTab = () => offeredTabs().find((t) => t.name === tabName) ?? offeredTabs()[0];
const wantsDetails = (node) => saving || (Boolean(currentTab().details) && now() - (node.details?.at ?? 0) > DETAILS_EVERY);

function showPanels(ranges) {
  const tab = currentTab();
  patch(byId("tabs"), offeredTabs().map((t) =>
    element("button", { role: "tab", "data-tab": t.name, "aria-selected": String(t === tab), tabindex: t === tab ? 0 : -1 }, t.name)));
  byId("try").hidden = Boolean(tab.make);
  byId("panel").hidden = !tab.make;
  byId("panel").setAttribute("aria-label", tab.name);
  if (tab.make) patch(byId("panel"), tab.make(ranges)); else showTour();
}

byId("tabs").addEventListener("keydown", (e) => {
  const { firstChild, lastChild } = e.currentTarget;
  const next = { ArrowRight: e.target.nextSibling ?? firstChild, ArrowLeft: e.target.previousSibling ?? lastChild }[e.key];
  next?.focus();
  next?.click();
});
