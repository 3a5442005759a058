// A demo's guided walk, its SQL box and its lessons.

const CREATE_ACCOUNTS = `CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int);
INSERT INTO accounts SELECT g, 100 FROM generate_series(1, 100) g ON CONFLICT DO NOTHING;`;
const deposit = (id) => `UPDATE accounts SET balance = balance + 1 WHERE id = ${id}`;

const TOUR = [{
  title: "Create a table", sql: CREATE_ACCOUNTS,
  text: "Rows are kept in ranges. Each range is copied to three nodes, which agree on every change by Raft.",
}, {
  title: "Find where a row lives",
  sql: "SELECT range_id, leaseholder, replicas FROM quorate.ranges\nWHERE range_id = quorate.range_of('accounts', 1);",
  text: "One replica holds the range's lease and serves its reads and writes. On the timeline, the lease is a coloured bar in that node's lane.",
}, {
  title: "See what a commit costs", sql: `EXPLAIN (ANALYZE, CONSENSUS)\n${deposit(1)};`,
  text: "A write commits when two of the three replicas have it on disk. Click “Show on the timeline” to see the messages.",
}, {
  title: "Cut off the leaseholder", act: cutOffLeaseholder, sql: `${deposit(1)} RETURNING *;`,
  text: "Watch the timeline: the lease runs out, the other nodes elect a leader (★), and this write goes through. Then try it on the node that is cut off.",
}, {
  title: "Heal the network", act: () => command("heal"), sql: "SELECT * FROM accounts WHERE id = 1;",
  text: "The node rejoins and catches up from the new leader's log. Every node gives the same balance, and no committed write is lost.",
}, {
  title: "Save what you saw", act: () => savePage(),
  text: "The file holds this page with its timeline. It opens in any browser, without a cluster.",
}];
const tour = saved?.tour ?? { current: -1, done: [] };

async function cutOffLeaseholder() {
  // A second cut would leave no majority.
  if (sides.length > 1) return;
  const found = await query(answering()[0], "SELECT quorate.range_of('accounts', 1)");
  const range = Number(found.output.find((item) => item.row)?.row[0]);
  const holder = currentRanges().find((r) => r.id === range)?.holder;
  if (!holder) return toast(found.error || "The range has no leaseholder now", "bad");
  chosen = [holder];
  byId("gateway").value = answering().find((n) => n.id !== holder)?.id ?? holder;
  await command("isolate " + holder);
}

async function takeStep(i) {
  const step = TOUR[i];
  if (step.sql && i > 0 && !tour.done.includes(0)) await takeStep(0);
  tour.current = i;
  mapShown = false;
  if (step.sql) byId("sql").value = step.sql;
  await step.act?.();
  if (step.sql) await runSql(); else tour.done.push(i);
  render();
}

async function query(node, sql) {
  try {
    return JSON.parse(await post(routeTo(node), "sql", sql, 35000));
  } catch (error) {
    return { output: [], error: error.status ? error.message : "The node did not answer. The statement may or may not have run." };
  }
}

async function runSql() {
  const node = seen.nodes[byId("gateway").value], result = { node: node.id, since: now() };
  const sql = byId("sql").value, step = TOUR.findIndex((s) => s.sql === sql);
  seen.result = result;
  render();
  Object.assign(result, await query(node, sql), { shift: node.shift });
  if (step >= 0 && !result.error) tour.done.push(step);
  render();
}

// One client a node, each with a row of its own.
const writers = new Set();
async function keepWriting(node) {
  if (writers.has(node.id)) return;
  writers.add(node.id);
  while (byId("writing").checked && !document.hidden && answers(node)) {
    await query(node, deposit(10 + node.id));
    await new Promise((resolve) => setTimeout(resolve, 300));
  }
  writers.delete(node.id);
}

// Links to a moment stay on this page, whichever node they name.
const withLinks = (str) => str.split(/http:\/\/\S+\/(#at=\d+(?:&range=\d+)?)/).map((part, i) =>
  (i % 2 ? element("button", { class: "link", "data-moment": part }, "this moment") : part));

// The steps of a commit matter more here than the plan above them, which is folded.
function textBlock(str) {
  const steps = str.indexOf("\nConsensus:");
  return element("div", {},
    steps < 0 ? null : element("details", {}, element("summary", { class: "muted" }, "Query plan"), element("pre", {}, str.slice(0, steps))),
    element("pre", {}, withLinks(str.slice(steps + 1))));
}

function resultParts({ node, since, output, error, detail, hint, truncated, begin, end, shift }) {
  if (!output) return [note(`Waiting for n${node}… `, element("span", { "aria-hidden": "true" }, `${number((now() - since) / SECOND)} s`))];
  const blocks = [];
  for (const item of output) {
    if (item.row) blocks.findLast((b) => b.columns).rows.push(item.row); else blocks.push({ ...item, rows: [] });
  }
  return [
    end && element("p", { class: "muted" }, `n${node} answered in ${shortSpan(end - begin)}. `,
      element("button", { class: "link", "data-between": `${begin + shift} ${end + shift}` }, "Show on the timeline")),
    ...blocks.map((b) => (b.columns && b.columns[0] !== "QUERY PLAN" ? grid(b.columns, b.rows.slice(0, 200))
      : textBlock(b.text ?? b.rows.join("\n")))),
    (truncated || blocks.some((b) => b.rows.length > 200)) && note("More rows were left out."),
    error && element("pre", { class: "bad" }, ["ERROR: " + error, detail && "DETAIL: " + detail, hint && "HINT: " + hint].filter(Boolean).join("\n")),
  ];
}

function showTour() {
  const next = TOUR.findIndex((_, i) => !tour.done.includes(i));
  patch(byId("tour"), TOUR.map((step, i) => element("li", {}, element("button", {
    "data-step": i, disabled: Boolean(saved), "aria-current": i === tour.current && "step", class: i === next ? "next" : tour.done.includes(i) && "done",
  }, element("i", {}, tour.done.includes(i) ? "✓" : String(i + 1)), step.title))));
  patch(byId("explanation"), [TOUR[tour.current]?.text ?? "This is a real cluster, and you may break it. Click the six steps in order, or run SQL of your own."]);
  patch(byId("gateway"), allNodes().map((n) => element("option", { value: n.id }, `n${n.id}${answers(n) ? "" : " (down)"}`)));
  patch(byId("output"), seen.result ? resultParts(seen.result) : [note("Results appear here.")]);
}

// --- lessons

let lessonShown = 0, lessonsAskedAt = 0;
async function loadLessons() {
  if (seen.lessons.length || browserNow() - lessonsAskedAt < 10 * SECOND) return;
  lessonsAskedAt = browserNow();
  try {
    seen.lessons = JSON.parse(await post(anyRoute(), "demo", "lessons"));
  } catch {
    // The demo may still be starting.
  }
}

async function runLessonStep(i) {
  const lesson = seen.lessons[lessonShown], step = lesson.steps[i];
  for (const later of lesson.steps.slice(i)) delete later.result;
  step.result = { running: true, ok: true, output: "Running…" };
  mapShown = lesson.map;
  follow(true);
  render();
  try {
    // anyRoute() prefers node 1, which only a rebuild stops. The page reloads after that.
    step.result = JSON.parse(await post(anyRoute(), "demo", `lesson ${lesson.number} ${i + 1}`, 300000));
  } catch (error) {
    step.result = { ok: false, output: error.status ? error.message : "The node that carried this step did not answer. The step may have run." };
  }
  render();
}

function lessonsPanel() {
  const { steps } = seen.lessons[lessonShown], next = steps.findIndex((s) => !s.result?.ok);
  const disabled = Boolean(saved) || seen.lessons.some((l) => l.steps.some((s) => s.result?.running));
  return [element("div", { id: "lessons" },
    element("ol", { class: "choices" }, seen.lessons.map((l, i) => element("li", {},
      element("button", { "data-lesson": i, "aria-current": i === lessonShown && "step" }, element("i", {}, String(l.number)), l.title)))),
    element("ol", { class: "lesson" }, steps.map((s, i) => element("li", {}, element("p", {}, s.text),
      element("div", { class: "buttons" }, element("button", { "data-exercise": i, disabled, class: i === next && "primary" }, `Run step ${i + 1}`),
        s.result?.ok && !s.result.running ? null : code(s.command)),
      element("pre", { "aria-live": "polite", class: s.result?.ok === false && "bad" }, withLinks(s.result?.output ?? ""))))))];
}
