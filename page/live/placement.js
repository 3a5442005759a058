// The map: nodes in their localities, and a tile for each replica.

const TILES_IN_ALL = 600, TILES_A_NODE = 96, TIERS_SHOWN = 2;
const SMALL_RANGE = 16 * 1024;  // a smaller one never gets the largest tile

let mapShown = saved?.mapShown ?? false;
let inspected = {};  // a range's id, and perhaps the key of one of its moves

// From 0 for an idle range to 4, by powers of ten.
const heatOf = (rate) => (rate < 1 ? 0 : Math.min(4, 1 + Math.floor(Math.log10(rate))));
const percent = (share) => `${Math.round(100 * share)} %`;

function gauge(name, share, words, title) {
  return element("div", { class: "gauge " + (share > 0.85 ? "bad" : share > 0.6 ? "warn" : "accent"), title },
    element("small", {}, name), element("i", { style: `--share:${Math.min(100, Math.ceil(100 * share))}%` }), element("small", {}, words));
}

// A node that has not reported on its store shows empty gauges.
function gauges(store) {
  if (!store) return [gauge("CPU", 0, "–", false), gauge("disk", 0, "–", false)];
  const busy = store.capacity ? store.busy / store.capacity : 0;
  return [
    gauge("CPU", busy, store.capacity ? percent(busy) : "–", "How busy the store's thread is"),
    gauge("disk", store.free ? store.bytes / (store.bytes + store.free) : 1, byteSize(store.bytes), `${byteSize(store.free)} free`),
  ];
}

function tile(range, node, side) {
  const role = range.holder === node.id ? "leaseholder" : range.replicas.includes(node.id) ? "follower" : "non-voter";
  const title = `r${range.id}, ${rangeContent(range)}: ${role}, ${byteSize(range.bytes)}, ${number(range.rate)} requests/s`;
  return element("button", {
    "data-tile": range.id, class: `tile ${role} heat${heatOf(range.rate)}`, style: `--side:${side}px`, title, "aria-label": title,
    "aria-pressed": String(range.id === inspected.range), tabindex: role === "leaseholder" ? 0 : -1,
  }, side >= 4 + 6 * String(range.id).length ? String(range.id) : null);
}

// `ranges` has the most notable first.
function nodeCard(node, ranges, { most, sideOf }) {
  const [words, tone] = nodeState(node, ranges), store = node.feed?.store;
  const own = ranges.filter((r) => r.replicas.includes(node.id) || r.non_voters?.includes(node.id));
  const drawn = own.slice(0, most).sort((a, b) => a.id - b.id), count = (node.feed?.more_ranges && store?.replicas) || own.length;
  return element("div", { id: "store-" + node.id, class: `store ${tone} ${isLive(node) ? "" : "away"}` },
    element("h4", {}, element("button", { class: "link", "data-node": node.id, title: localityOf(node) }, "n" + node.id),
      tone === "good" ? element("small", {}, counted(count, "replica")) : words),
    gauges(answers(node) && store),
    element("div", { class: "tiles" }, drawn.map((r) => tile(r, node, sideOf(r))),
      count > drawn.length ? element("small", {}, `+${number(count - drawn.length)}`) : null));
}

function localityBoxes(nodes, depth, card) {
  if (depth === TIERS_SHOWN) return nodes.map(card);
  const tierOf = (node) => localityOf(node).split(",")[depth] ?? "";
  return [...new Set(nodes.map(tierOf))].flatMap((tier) => {
    const inside = nodes.filter((n) => tierOf(n) === tier), [kind, name] = tier.split("=");
    if (!tier) return inside.map(card);
    return element("div", { class: inside.some(isLive) ? "locality" : "locality bad", role: "group", "aria-label": `${kind} ${name}` },
      element("h3", {}, element("small", {}, kind), " " + name), element("div", { class: "places" }, localityBoxes(inside, depth + 1, card)));
  });
}

// All nodes have one scale. Tiles are smaller where there are many.
function tileScale(ranges, nodes) {
  const most = Math.min(TILES_A_NODE, Math.floor(TILES_IN_ALL / nodes));
  const tiles = sum(ranges, (r) => r.replicas.length) * (nodes > CARDS_MOST ? 3 : 1);
  const [least, greatest] = tiles <= 24 ? [24, 64] : tiles <= 90 ? [22, 46] : tiles <= 240 ? [12, 28] : nodes > CARDS_MOST ? [6, 10] : [8, 16];
  const largest = ranges.reduce((bytes, r) => Math.max(bytes, r.bytes), SMALL_RANGE);
  return { most, sideOf: (r) => Math.max(least, Math.round(greatest * Math.sqrt(r.bytes / largest))) };
}

function showPlacement(ranges) {
  byId("placement").hidden = !mapShown;
  byId("timeline").classList.toggle("covered", mapShown);
  if (!mapShown) return;
  const nodes = allNodes(), moves = currentMoves(), arrows = movesWithArrows(moves), scale = tileScale(ranges, nodes.length);
  const wanted = new Set([inspected.range, ...arrows.map((m) => m.range)]);
  const notable = [...ranges].sort((a, b) => wanted.has(b.id) - wanted.has(a.id) || heatOf(b.rate) - heatOf(a.rate) || b.bytes - a.bytes);
  byId("stores").classList.toggle("many", nodes.length > CARDS_MOST);
  patch(byId("stores"), localityBoxes(nodes, 0, (node) => nodeCard(node, notable, scale)));
  showArrows(arrows);
  showMoveList(moves, ranges);
}
