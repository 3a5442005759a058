// The live page: following the present, links to a moment, saving, and the start.

const LIVE_SPAN = 40 * SECOND, MESSAGES_BELOW = 4 * SECOND, HIDDEN_DEMO_POLLS_FOR = 300 * SECOND;
const pollMs = () => (home.demo && allNodes().length <= CARDS_MOST ? 500 : 1000);
let following = !saved, reachBack = saved?.view.t0 ?? Infinity;

const look = {
  whole: "history",
  time: clockTime,
  unit: "",
  lacks: ["faults", "checkpoints"],
  clientRows: 2,
  leastLaneHeight: () => Math.floor(324 / Math.max(2, allNodes().length)),
  leaseRow: (ranges) => Math.max(4, Math.min(17, Math.floor(180 / ranges / Math.max(3, allNodes().length)))),
  showsMessage: (m) => view.t1 - view.t0 < MESSAGES_BELOW || (m.kind === "vote" && !gone(m)),
  rangeColour: liveRangeColour,
  density: loadDensity,
  drawLane: drawLaneGround,
  drawOver: coverFuture,
  onMove: () => follow(false),
};

function showRanges(only) {
  shown.ranges = new Set([0, ...(only ? [only] : run.ranges.slice(0, RANGES_SHOWN))]);
  refresh();
}

let narrowedByLink = false;
function follow(on) {
  following = on && !saved;
  Object.assign(byId("follow"), { textContent: following ? "Live" : "Back to live", className: following ? "online live" : "online primary" });
  if (!following) return;
  if (narrowedByLink) showRanges();
  narrowedByLink = false;
  reachBack = Infinity;
  view.cursor = undefined;
  pick(null);
}

// The view trails the present by one poll, so that it moves evenly.
function advance() {
  if (!following || document.hidden || !run.nodes) return;
  view.t1 = Math.min(run.end, now() - pollMs() * 1000);
  view.t0 = Math.max(run.begin, view.t1 - LIVE_SPAN);
  if (!mapShown) draw();
}

function render() {
  if (!saved) tidy();
  sides = findSides();
  const ranges = currentRanges();
  showHeader(ranges);
  byId("login").hidden = homeProblem?.status !== 401;
  patch(byId("refusal"), [home.token && "That is not this node's token."]);
  document.body.className = saved ? "is-saved" : seen.demo ? "is-demo" : "";
  document.querySelector("main").hidden = !allNodes().length;
  if (!allNodes().length) return;
  buildRun(ranges, reachBack);
  showCluster(ranges);
  showStory();
  showPanels(ranges);
  showPlacement(ranges);
  advance();
  if (!mapShown) draw();
}

function showView(name) {
  mapShown = name === "map";
  render();
  byId(mapShown ? "placement" : "timeline").querySelector(`[data-view=${name}]`).focus();
}

function showBetween(from, to) {
  mapShown = false;
  reachBack = from - (to - from) - SECOND;
  render();
  zoomTo(from, to);
  byId("timeline").scrollIntoView({ block: "nearest" });
}

function showMoment(at) {
  view.cursor = at;
  showBetween(at - SECOND / 20, at + SECOND / 20);
}

// #at=UNIX_MICROSECONDS&range=ID
function openLink(hash) {
  const fields = new URLSearchParams(hash.slice(1)), at = Number(fields.get("at")), range = Number(fields.get("range"));
  if (!Number.isSafeInteger(at) || at <= 0) return;
  if (run.ranges.includes(range)) {
    narrowedByLink = true;
    showRanges(range);
  }
  const around = seen.transactions.filter((t) => t.begin - 1000 <= at && at <= t.end + 1000);
  const statement = around.find((t) => /^explain/i.test(t.label));
  showMoment(at);
  if (statement) showBetween(statement.begin, statement.end);
  else if (!seen.messages.some((m) => Math.abs(m.begin - at) < SECOND)) toast("Messages are recorded only while this page is open. Run the statement again to see them.", "warn");
}

async function savePage() {
  saving = true;
  await poll();
  saving = false;
  render();
  const copy = pristine.cloneNode(true);
  const state = { ...seen, at: now(), view: { t0: view.t0, t1: view.t1 }, tour, tabName, mapShown, sql: byId("sql").value };
  copy.querySelector("#data").textContent = JSON.stringify(state).replaceAll("<", "\\u003c");
  const href = URL.createObjectURL(new Blob(["<!DOCTYPE html>\n", copy.outerHTML], { type: "text/html" }));
  element("a", { href, download: `quorate-${new Date().toISOString().slice(0, 19).replace(/\D/g, "-")}.html` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

function showFilterBar(on) {
  if (on) showFilters();
  byId("filters").hidden = !on;
  byId("filter").setAttribute("aria-expanded", String(on));
}

// By a button's data attribute, or else by its id.
const numbers = (str) => str.split(" ").map(Number);
const ACTIONS = {
  command,
  moment: openLink,
  choose: (ids) => { chosen = numbers(ids); },
  view: showView,
  node: (id) => { chosen = [Number(id)]; },
  tile: (id) => { inspected = { range: Number(id) }; },
  move: (key) => { inspected = { range: numbers(key)[0], move: key }; },
  tab: (name) => { tabName = name; },
  lesson: (i) => { lessonShown = Number(i); },
  exercise: (i) => runLessonStep(Number(i)),
  step: (i) => takeStep(Number(i)),
  at: (t) => showMoment(Number(t)),
  between: (times) => showBetween(...numbers(times)),
  range: (id) => showRanges(shown.ranges.size === 2 && shown.ranges.has(Number(id)) ? 0 : Number(id)),
  run: runSql,
  save: savePage,
  follow: () => follow(!following),
  filter: () => showFilterBar(byId("filters").hidden),
  unpick: () => pick(null),
  "zoom-in": () => zoomBy(0.4),
  "zoom-out": () => zoomBy(2.5),
};
document.addEventListener("click", (e) => {
  const button = e.target.closest("button, [data-move]");
  if (!button || button.form) return;
  const [name, value] = Object.entries(button.dataset)[0] ?? [button.id];
  ACTIONS[name]?.(value);
  render();
});
byId("controls").addEventListener("submit", (e) => {
  e.preventDefault();
  command(`${e.target.dataset.amount} ${e.target.elements[0].valueAsNumber}`).then(() => e.target.reset());
});
byId("sql").addEventListener("keydown", (e) => {
  if (e.key === "Enter" && (e.ctrlKey || e.metaKey) && !saved) runSql();
});
byId("writing").addEventListener("change", (e) => e.target.checked && !tour.done.includes(0) && takeStep(0));
byId("login").addEventListener("submit", (e) => {
  e.preventDefault();
  sessionStorage.setItem("token", byId("token").value.trim());
  start();
});
window.addEventListener("hashchange", () => (saved ? openLink(location.hash) : start()));
window.addEventListener("resize", () => mapShown && render());
KEYS.m = () => showView(mapShown ? "timeline" : "map");
KEYS.l = () => follow(true);
KEYS["/"] = (e) => { e.preventDefault(); showView("timeline"); showFilterBar(true); byId("find").focus(); };

async function start() {
  const fields = new URLSearchParams(location.hash.slice(1));
  if (fields.has("token")) {
    sessionStorage.setItem("token", fields.get("token"));
    fields.delete("token");
    history.replaceState(null, "", "#" + fields);
  }
  home.token = sessionStorage.getItem("token") ?? "";
  await poll();
  render();
  if (home.id) openLink(location.hash);
}

// A hidden tab asks nothing, so the nodes stop sampling. That of a demo goes on for a while: it may be behind psql.
// Polling comes after drawing, which would distort its timing.
let lastVisible = 0;
function tick() {
  setTimeout(tick, pollMs());
  if (!document.hidden) lastVisible = browserNow();
  else if (!home.demo || browserNow() - lastVisible > HIDDEN_DEMO_POLLS_FOR) return;
  if (homeProblem?.status === 401) return;
  render();
  setTimeout(poll, pollMs() / 2);
  if (home.demo) loadLessons();
  if (tour.done.includes(0)) answering().forEach(keepWriting);
}

showHelp([["l", "back to live"], ["m", "map or timeline"]]);
layOut();
setTheme(asked.has("theme") ? asked.get("theme") === "dark" : matchMedia("(prefers-color-scheme: dark)").matches);
byId("sql").value = saved?.sql ?? CREATE_ACCOUNTS;
if (saved) {
  render();
  setView(saved.view.t0, saved.view.t1);
  openLink(location.hash);
} else {
  follow(true);
  start();
  setTimeout(tick, 500);
  if (!matchMedia("(prefers-reduced-motion: reduce)").matches) setInterval(advance, 100);
}
