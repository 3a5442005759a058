// The live page on a cluster that would be too costly to start: 25 nodes, and 3,000 ranges with 1 to 7 replicas.
// The page comes from a real node, and the feeds are made up here.
const assert = require("node:assert/strict");

const NODES = Array.from({ length: 25 }, (_, i) => {
  const region = ["eu", "us", "asia"][i % 3], zone = "abc"[Math.floor(i / 3) % 3];
  return { id: i + 1, locality: `region=${region},zone=${region}-${zone}`, sql: "", http: "", live: true, heard: true, disk: "ok" };
});
const HOT = 30, MERGED = 9, LISTED = 256;
const began = Date.now() * 1000;
const ranges = Array.from({ length: 3000 }, (_, i) => ({
  id: i + 1, generation: 1, term: 5, tables: "t", rows: 1, bytes: (1 + (i * 37) % 512) * 2 ** 20, leader: 1 + i % 25,
  replicas: Array.from({ length: 1 + i % 7 }, (_, k) => 1 + (i + k) % 25),
}));
const MOVE = { range: 3, kind: "move replica", state: "running", from: 3, to: 11, bytes: 1000, copied: 400, reason: "n3 is 92 % busy, n11 11 %", began, ended: 0 };
const events = new Map([[MERGED, [[0, "lease_acquired", MERGED, 5, ""]]]]);

function feedOf(node, eventsRead) {
  const wall = Date.now() * 1000, now = wall - began, own = ranges.filter((r) => r.replicas.includes(node)), all = events.get(node) ?? [];
  return {
    cluster: "large", node, incarnation: 1, started: began, now, wall, clients: 0, completed: 0, nodes: NODES, next: [1, all.length, 0, 0],
    events: all.slice(eventsRead), messages: [], transactions: [], moves: node === MOVE.from ? [MOVE] : [], more_ranges: own.length > LISTED,
    ranges: own.slice(0, LISTED).map((r) => ({ ...r, serves: r.leader === node, requests: r.id === HOT ? now : 0 })),
    store: { bytes: 2 ** 37, free: 2 ** 38, busy: node * 3, capacity: 100, replicas: own.length, leases: own.filter((r) => r.leader === node).length },
  };
}

async function largeCluster(page, url) {
  const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  await page.goto("about:blank");
  await page.route("**/api/feed", (route) => {
    const [node, , eventsRead] = (route.request().postData() ?? "").split(" ").map(Number);
    return route.fulfill({ json: feedOf(node || 1, eventsRead) });
  });
  await page.goto(url);
  await shows("#facts", "3,000 ranges");
  await page.keyboard.press("m");
  await shows("#verdict", "Healthy");
  await shows('[aria-label="region us"] [aria-label="zone us-b"] #store-5', /CPU15 %disk128.0 GiB.*\+\d{3}/);
  await shows(`#store-5 .leaseholder.heat4[data-tile="${HOT}"]`);
  const width = (selector) => page.locator(selector).evaluateAll((all) => Math.max(...all.map((e) => e.offsetWidth)));
  // The tiles may be drawn anew between the two measurements.
  for (let i = 0; await width(`[data-tile="${HOT}"]`) >= await width("#stores .tile"); i++) {
    assert(i < 50, "the tile of a small range is not narrower than the others");
    await page.waitForTimeout(100);
  }
  assert(await page.locator("#stores .tile").count() <= 600);
  assert(await page.locator("#panel tbody tr").count() <= 256);
  await page.locator("#arrows button", { hasText: "40 %" }).click();
  await shows("#moves [aria-pressed=true]", MOVE.reason);

  ranges.splice(MERGED - 1, 1);
  events.set(MERGED - 1, [[Date.now() * 1000 - began, "merge", MERGED - 1, 5, ""]]);
  await page.keyboard.press("m");
  await shows("#story", "n8 merged a range into r8");
  await page.locator(`[data-range="${MERGED}"]`).waitFor({ state: "detached" });
  assert(await page.evaluate("run.marks.some((m) => m.kind === 'merge' && shown.marks.has(m.kind) && SIGN[m.kind])"));
  assert.deepEqual(await page.evaluate(`run.spans.filter((s) => s.range === ${MERGED}).map((s) => s.open)`), [false]);
}

module.exports = { largeCluster };
