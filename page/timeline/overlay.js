// What is drawn over the lanes: marks, the cursor, names, and the whole run above.

const SIGN = { campaign: "△", elected: "★", split: "◆", merge: "◇", members: "⇄", checkpoint: "▪", clock: "◔", crash: "✕", term: "·" };
const SIGN_COLOUR = { campaign: "vote", elected: "vote", crash: "bad", clock: "warn" };

function drawMarks() {
  ctx.textAlign = "center";
  const last = new Map();
  for (const m of run.marks) {
    if (m.host < 0 || !SIGN[m.kind] || !markShown(m) || !inView(m) || !lanes.byHost.has(m.host)) continue;
    const lane = lanes.byHost.get(m.host), px = x(m.begin), key = m.host + m.kind;
    // Of many at one place the first is enough.
    if (m !== view.picked && px - (last.get(key) ?? -99) < 5) continue;
    last.set(key, px);
    ctx.font = (m === view.picked ? "bold 19px" : m.kind === "elected" ? "17px" : "12px") + ' "DejaVu Sans", "Segoe UI Symbol", sans-serif';
    ctx.fillStyle = m === view.picked ? colours.accent : m.range ? rangeColour(m.range) : colours[SIGN_COLOUR[m.kind]] || colours.soft;
    if (m.kind === "crash") ctx.fillStyle = colours.bad;
    ctx.fillText(SIGN[m.kind], px, lane.life + 4);
  }
  ctx.textAlign = "left";
  ctx.font = '11px system-ui, "Liberation Sans", "DejaVu Sans", sans-serif';
}

function drawCursor(height) {
  if (view.cursor === undefined) return;
  const px = Math.round(x(view.cursor)) + 0.5;
  ctx.strokeStyle = colours.accent;
  ctx.globalAlpha = 0.6;
  ctx.beginPath(); ctx.moveTo(px, 0); ctx.lineTo(px, height); ctx.stroke();
  ctx.globalAlpha = 1;
}

function drawGutter(height) {
  ctx.fillStyle = colours.panel;
  ctx.fillRect(0, 0, GUTTER, height);
  ctx.strokeStyle = colours.line;
  ctx.beginPath(); ctx.moveTo(GUTTER - 0.5, 0); ctx.lineTo(GUTTER - 0.5, height); ctx.stroke();
  ctx.textAlign = "right";
  ctx.fillStyle = colours.soft;
  ctx.fillText("faults", GUTTER - 9, AXIS + 9);
  for (const lane of lanes.nodes) {
    ctx.beginPath(); ctx.moveTo(0, lane.y + 0.5); ctx.lineTo(GUTTER, lane.y + 0.5); ctx.stroke();
    ctx.fillStyle = colours.ink;
    ctx.font = 'bold 13px system-ui, "Liberation Sans", "DejaVu Sans", sans-serif';
    ctx.fillText(host(lane.host), GUTTER - 9, lane.isNode ? lane.life + 4 : lane.y + 14);
    ctx.font = '10px system-ui, "Liberation Sans", "DejaVu Sans", sans-serif';
    ctx.fillStyle = colours.soft;
    if (lane.isNode && lanes.rangeRow.size > 1) ctx.fillText("leases", GUTTER - 9, (lane.leases + lane.life) / 2 - 4);
    if (lane.isNode && lane.height - (lane.txns - lane.y) > 18) ctx.fillText("clients", GUTTER - 9, lane.txns + 6);
    ctx.font = '11px system-ui, "Liberation Sans", "DejaVu Sans", sans-serif';
  }
  ctx.textAlign = "left";
  if (view.tooMany) {
    const note = `${view.messages.length.toLocaleString("en")} messages here: zoom in to see them`;
    const w = ctx.measureText(note).width + 20;
    ctx.fillStyle = colours.panel;
    ctx.globalAlpha = 0.92;
    ctx.beginPath(); ctx.roundRect(view.width - w - 10, height - 28, w, 20, 10); ctx.fill();
    ctx.globalAlpha = 1;
    ctx.strokeStyle = colours.line; ctx.stroke();
    ctx.fillStyle = colours.soft;
    ctx.fillText(note, view.width - w, height - 18);
  }
}

// --- the whole run

function messageDensity() {
  const bins = new Array(240).fill(0);
  for (const m of run.messages) bins[Math.min(239, Math.floor((m.begin / run.end) * 240))]++;
  const most = Math.max(1, ...bins);
  return bins.map((n) => n / most);
}

function drawOverview() {
  const h = 46, w = size(overview, octx, h), whole = run.end - run.begin;
  const at = (t) => GUTTER + ((t - run.begin) / whole) * (w - GUTTER - 10);
  view.overviewTime = (px) => run.begin + ((px - GUTTER) / (w - GUTTER - 10)) * whole;
  octx.clearRect(0, 0, w, h);
  octx.fillStyle = colours.line;
  lanes.density.forEach((d, i) => {
    const px = at(run.begin + (i / 240) * whole);
    octx.fillRect(px, 35 - d * 26, (w - GUTTER - 10) / 240 - 0.5, d * 26);
  });
  for (const s of run.spans) {
    if (s.kind === "cut" || s.kind === "clogged" || s.kind === "fault" || s.kind === "paused") {
      octx.fillStyle = colours.shade;
      octx.fillRect(at(s.begin), 4, Math.max(1, at(s.end) - at(s.begin)), 31);
    }
  }
  octx.fillStyle = colours.bad;
  for (const m of run.marks) if (m.kind === "crash") octx.fillRect(at(m.begin) - 0.75, 30, 1.5, 7);
  octx.fillStyle = colours.vote;
  for (const m of run.marks) if (m.kind === "elected") octx.fillRect(at(m.begin) - 0.5, 4, 1, 5);
  for (const t of run.guilty) {
    octx.fillStyle = colours.bad;
    octx.beginPath(); octx.arc(at((t.begin + t.end) / 2), 20, 4, 0, 7); octx.fill();
  }
  octx.clearRect(0, 0, GUTTER - 1, h);
  octx.fillStyle = colours.soft;
  octx.font = '10px system-ui, "Liberation Sans", "DejaVu Sans", sans-serif';
  octx.textAlign = "right";
  octx.fillText(look.whole, GUTTER - 9, 24);
  octx.textAlign = "center";
  const step = Math.ceil(whole / Math.min(10, w / 110) / 5e6) * 5e6;
  for (let t = Math.ceil(run.begin / step) * step; at(t) < w - 24; t += step) octx.fillText(look.time(t, 0) + look.unit, at(t), 45);
  const left = at(Math.max(run.begin, view.t0)), right = at(Math.min(run.end, view.t1));
  octx.strokeStyle = colours.accent;
  octx.lineWidth = 1.5;
  octx.strokeRect(left, 2, Math.max(3, right - left), 33);
  octx.globalAlpha = 0.08;
  octx.fillStyle = colours.accent;
  octx.fillRect(left, 2, Math.max(3, right - left), 33);
  octx.globalAlpha = 1;
}
