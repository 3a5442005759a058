// Uses the pages as a person would. Started by page.sh:
//   browser.js DIRECTORY DEMO_URL DEMO_SQL_PORT LOCKED_URL TOKEN
const assert = require("node:assert/strict");
const { spawn } = require("node:child_process");
const fs = require("node:fs");
const net = require("node:net");
const { chromium } = require("playwright-core");
const { largeCluster } = require("./large_cluster.js");

const [directory, demoUrl, sqlPort, lockedUrl, token] = process.argv.slice(2);
const MARKUP = "</script><img src=x>";
let page;
const click = (name) => page.getByRole("button", { name, exact: true }).click();
const tab = (name) => page.getByRole("tab", { name, exact: true }).click();
const choose = (ids) => page.click(`[data-choose="${ids}"]`);
const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const mapShows = (ids, text) => shows(`[data-choose="${ids}"]`, text);
async function holds(expression) {
  for (let i = 0; !await page.evaluate(expression); i++) {
    assert(i < 300, expression);
    await page.waitForTimeout(100);
  }
}
async function runSql(text) {
  await page.fill("#sql", text);
  await click("Run");
}
async function setAmount(value) {
  await page.fill("#controls input", value);
  await click("Set");
}

async function tour() {
  const step = async (i, output) => {
    await page.click(`[data-step="${i}"]`);
    await shows(`[data-step="${i}"]`, "✓");
    await shows("#output", output);
  };
  await page.goto(demoUrl);
  await shows("#verdict", "Healthy");
  assert(!page.url().includes("token"));
  await step(0, "INSERT 0 100");
  await step(1, "{1,2,3}");
  await step(2, "this moment");
  await click("this moment");
  await holds("view.messages.some((m) => m.kind === 'append') && shown.ranges.size === 2");
  await click("Back to live");
  await click("Show on the timeline");
  await step(3, "102");
  await shows("#sides", /a majority.*no majority/);
  await shows("#story", "won the election");
  await step(4, "102");
  await shows("#verdict", "Healthy");
}

const twoClients = () => [0, 1].map(() => spawn("psql", ["-X", "-h", "127.0.0.1", "-p", sqlPort, "-U", "postgres"]));

async function otherLocks() {
  await tab("Locks");
  for (const [sql, row] of [["LOCK accounts IN EXCLUSIVE MODE", /accounts.*ExclusiveLock process.*ExclusiveLock process.*, for /],
    ["SELECT pg_advisory_xact_lock(7)", /advisory locks.*, for .*pg_advisory_xact_lock/]]) {
    const clients = twoClients();
    for (const c of clients) c.stdin.write(`BEGIN; ${sql};\n`);
    await shows("#panel tr", row);
    for (const c of clients) c.stdin.end("ROLLBACK;\n");
  }
}

async function panels() {
  await runSql("ALTER TABLE accounts SPLIT AT VALUES (50)");
  await shows("#story", "split r3");
  await runSql("SELECT nothing");
  await shows("#output", "42703");
  await runSql(`SELECT pg_sleep(0.2) AS "${MARKUP}"`);
  await shows("#output th", MARKUP);
  await page.check("#writing");
  const clients = twoClients();
  for (const c of clients) c.stdin.write("BEGIN; SELECT * FROM accounts WHERE id = 77 FOR UPDATE;\n");
  await tab("Locks");
  await shows("#panel tr", /accounts_pkey\/77.*open for.*open for/);
  for (const c of clients) c.stdin.end("ROLLBACK;\n");
  await holds("run.transactions.some((t) => t.steps.length === 3 && t.fate === 'failed')");
  await page.keyboard.press("ArrowLeft");
  await shows("#panel", "UPDATE accounts SET balance");
  await otherLocks();
  await tab("Slow statements");
  await shows("#panel", MARKUP);
  await tab("Ranges");
  await shows("#panel", "/accounts/accounts_pkey/50");
  await click("r3");
  await click("r3");
  await tab("Try it");
  await page.uncheck("#writing");
}

async function jobs() {
  await runSql("BACKUP INTO 'file://slow' WITH (detached, rate = 1)");
  await tab("Jobs");
  await shows("#panel tr", /BACKUP.*file:..slow/);
  await tab("Try it");
  await runSql("CANCEL JOB 1");
  await tab("Jobs");
  await shows("#panel", "No backup or restore is running");
  await tab("Try it");
}

async function lessons() {
  await tab("Lessons");
  await page.click('[data-lesson="0"]');
  await click("Run step 1");
  await shows("#lessons .primary:enabled", "Run step 2");
}

async function timeline() {
  await page.locator("#story button", { hasText: "won the election" }).first().click();
  for (const name of ["Zoom in", "Zoom out", "Filter", "quiet", "Filter", "Light or dark", "Keys and signs", "close"]) await click(name);
  await page.press("#lanes", "ArrowRight");
  await shows("#details", "show it whole");
  await click("← All events");
  await click("Back to live");
  await page.setViewportSize({ width: 375, height: 700 });
  await holds("document.documentElement.scrollWidth === 375");
  await page.setViewportSize({ width: 1280, height: 800 });
}

// Node 4 joins the zone of node 1, and takes some of its replicas.
async function map() {
  await click("Add node");
  await shows('[aria-label="zone a"] #store-4', /CPU\d+ %disk[1-9]/);
  await shows("#moves button", /move replica n1 → n4done.*of its share/);
  await page.locator("#store-4 .tile").first().dispatchEvent("click");
  await shows("#inspector", /Range r\d+.*replicas/);
  await click("Timeline");
}

async function controls() {
  await choose("2 3");
  for (const [name, text] of [["Cut", /^cut$/], ["Heal", "⇄"], ["Cut 2→3", "cut 2→3"], ["Cut 3→2", /^cut$/], ["Heal", "⇄"]]) {
    await click(name);
    await mapShows("2 3", text);
  }
  await setAmount("5");
  await mapShows("2 3", "5 ms");
  await map();
  await choose(4);
  for (const [name, text] of [["Pause", "paused"], ["Resume", "live"], ["Fill disk", "disk full"], ["Free disk", "live"], ["Drain", "draining"]]) {
    await click(name);
    await mapShows(4, text);
  }
  await tab("Nodes");
  await setAmount("250");
  await shows("#panel", /\+\d{3} ms/);
  // The page came from node 1.
  await choose(1);
  await click("Kill");
  await mapShows(1, "killed");
  await choose(2);
  await click("Cut off");
  await shows("#verdict", "No quorum");
  await choose(1);
  await click("Start");
  await click("Heal all");
  await shows("#verdict", "Healthy");
}

async function savedFile() {
  const [download] = await Promise.all([page.waitForEvent("download"), click("Save as file")]);
  const file = `${directory}/saved.html`;
  await download.saveAs(file);
  for (const n of [1, 2, 3]) assert(!fs.readFileSync(file, "utf8").includes(fs.readFileSync(`${directory}/demo/n${n}/page-token`, "utf8").trim()));
  await page.goto("file://" + file);
  await shows("#story", "n1 killed");
  await tab("Try it");
  await shows("#output th", MARKUP);
  assert.equal(await page.locator("img, [data-command]:visible").count(), 0);
}

// Through a tunnel the page sees all nodes, and sends nothing around it.
async function tunnel() {
  const url = new URL(demoUrl), target = url.port, hosts = new Set();
  const server = net.createServer((near) => {
    const far = net.connect(target, "127.0.0.1");
    for (const [from, to] of [[near, far], [far, near]]) from.on("error", () => to.destroy()).pipe(to);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve).unref());
  url.port = server.address().port;
  const note = (request) => hosts.add(new URL(request.url()).host);
  await page.goto("about:blank");
  page.on("request", note);
  await page.goto(url.href);
  await holds("answering().length >= 3");
  await page.waitForTimeout(2000);
  page.off("request", note);
  assert.deepEqual([...hosts].filter(Boolean), [url.host]);
}

async function login() {
  await page.goto(lockedUrl + "#at=1700000000000000&range=3");
  await page.fill("#token", "wrong");
  await click("Open");
  await shows("#refusal", "not this node's token");
  await page.fill("#token", token);
  await click("Open");
  await shows("#warnings", "--insecure");
  await holds("view.t0 < 1700000000000000 && 1700000000000000 < view.t1");
  assert.equal(await page.locator("[data-command]:visible, #sql:visible").count(), 0);
}

async function simulatedRun() {
  await page.goto(`file://${directory}/run.html`);
  await shows("#verdict", "all is well");
  await page.press("#lanes", "ArrowRight");
  await click("show it whole");
}

const manyRanges = () => largeCluster(page, lockedUrl);

async function main() {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"],
  });
  const errors = [];
  try {
    page = await browser.newPage({ viewport: { width: 1280, height: 800 }, reducedMotion: "reduce" });
    page.setDefaultTimeout(45000 * (process.env.QUORATE_SLOWER || 1));
    page.on("pageerror", (e) => errors.push(e.stack));
    page.on("console", (m) => /Content Security Policy/.test(m.text()) && errors.push(m.text()));
    for (const part of [tour, jobs, panels, lessons, timeline, controls, savedFile, tunnel, login, manyRanges, simulatedRun]) {
      await part();
      assert.deepEqual(errors, []);
      console.log(`${part.name}: ok after ${process.uptime().toFixed(0)} s`);
    }
  } catch (error) {
    console.log(errors, await page.innerText("body"));
    throw error;
  } finally {
    await browser.close();
  }
}
main();
