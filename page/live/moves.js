// Moves on the map: their arrows, and the list that tells their reasons.

const ARROWS_MOST = 64, MOVES_LISTED = 60;
const ARROW_STAYS = 2 * SECOND;  // a small range moves between two polls

const isRunning = (move) => move.state === "running";
const progressOf = (move) => (move.state === "done" ? 1 : move.copied / (move.bytes || 1));
const moveState = (move) => (isRunning(move) ? percent(progressOf(move)) : move.state);
const moveName = ({ range, kind, from, to }) =>
  `r${range} ${kind}${from && to ? ` n${from} → n${to}` : to ? ` on n${to}` : from ? ` on n${from}` : ""}`;

// Those that run, and then the latest. What a silent node was doing has stopped.
function currentMoves() {
  return allNodes().flatMap((node) => (node.feed?.moves ?? []).filter((m) => answers(node) || !isRunning(m)).map((m) =>
    ({ ...m, key: `${m.range} ${m.began}`, source: m.from || node.id, at: (m.ended || m.began) - node.offset })))
    .sort((a, b) => isRunning(b) - isRunning(a) || b.at - a.at);
}

function movesWithArrows(moves) {
  const fresh = (m) => isRunning(m) || (m.state === "done" && now() - m.at < ARROW_STAYS);
  return moves.filter((m) => seen.nodes[m.source] && seen.nodes[m.to] && m.source !== m.to && (fresh(m) || m.key === inspected.move))
    .slice(0, ARROWS_MOST);
}

// The middle of the replica's tile, or else a place at the foot of its node.
function anchorOf(node, range) {
  const origin = byId("arrows").getBoundingClientRect(), card = byId("store-" + node);
  const own = card.querySelector(`[data-tile="${range}"]`), box = (own ?? card).getBoundingClientRect();
  const [across, down] = own ? [0.5, box.height / 2] : [0.1 + 0.8 * ((range * 0.618) % 1), box.height - 5];
  return [box.left - origin.left + across * box.width, box.top - origin.top + down];
}

function moveArrow(move) {
  const [x0, y0] = anchorOf(move.source, move.range), [x1, y1] = anchorOf(move.to, move.range);
  const [bendX, bendY] = [(x0 + x1) / 2 + (y1 - y0) / 6, (y0 + y1) / 2 - (x1 - x0) / 6];
  const d = `M${x0} ${y0}Q${bendX} ${bendY} ${x1} ${y1}`, degrees = (Math.atan2(y1 - bendY, x1 - bendX) * 180) / Math.PI;
  const picked = move.key === inspected.move;
  const line = svgElement("g", { "data-move": move.key, class: isRunning(move) || picked ? "" : "over" });
  line.append(svgElement("path", { d, class: "halo" }), svgElement("path", { d, class: "way" }),
    svgElement("path", { d, class: "copied", pathLength: 1, "stroke-dasharray": `${progressOf(move)} 1` }),
    svgElement("polygon", { points: "3,0 -9,-5 -9,5", transform: `translate(${x1} ${y1}) rotate(${degrees})` }));
  // Labels of neighbours stand at different heights.
  const t = 0.3 + 0.2 * (move.range % 3), along = (a, bend, b) => (1 - t) ** 2 * a + 2 * t * (1 - t) * bend + t ** 2 * b;
  const tag = (isRunning(move) || picked) && element("button", {
    "data-move": move.key, title: `${moveName(move)}: ${move.reason}`, style: `left:${along(x0, bendX, x1)}px;top:${along(y0, bendY, y1)}px`,
  }, moveState(move));
  return { line, tag };
}

function showArrows(moves) {
  const arrows = moves.map(moveArrow), lines = svgElement("svg", { "aria-hidden": "true" });
  lines.append(...arrows.map((a) => a.line));
  patch(byId("arrows"), [lines, ...arrows.map((a) => a.tag)]);
}

function rangeFacts(range) {
  if (!range) return element("p", { class: "muted" }, "No node lists this range now. It may have merged with its neighbour.");
  return element("dl", {}, [
    ["holds", rangeContent(range)], ["from", code(range.start || "first")], ["size", `${byteSize(range.bytes)}, ${counted(range.rows, "row")}`],
    ["load", `${number(range.rate)} requests/s`], ["lease", range.holder ? "n" + range.holder : "none"], ["replicas", replicaPills(range)],
  ].flatMap(([name, value]) => [element("dt", {}, name), element("dd", {}, value)]));
}

function moveLine(move) {
  const picked = move.key === inspected.move;
  return element("button", { "data-move": move.key, "aria-pressed": String(picked) },
    element("span", {}, element("b", {}, moveName(move)), pill(moveState(move), { running: "accent", done: "good" }[move.state] ?? "warn")),
    element("small", {}, [move.reason, move.detail].filter(Boolean).join("; ")),
    picked ? element("small", {}, `${clockTime(move.at, 0)}, ${byteSize(move.copied)} of ${byteSize(move.bytes)} copied`) : null);
}

function showMoveList(moves, ranges) {
  const id = inspected.range, listed = moves.filter((m) => !id || m.range === id).slice(0, MOVES_LISTED);
  const running = moves.filter(isRunning).length;
  patch(byId("inspector"), id ? [
    element("h2", {}, `Range r${id}`, element("button", { class: "link", "data-tile": 0 }, "← All moves")), rangeFacts(ranges.find((r) => r.id === id)),
  ] : [element("h2", {}, "Moves", element("small", {}, `${running || "none"} running`))]);
  patch(byId("moves"), listed.length ? listed.map(moveLine) : [note("No recent moves.")]);
}
