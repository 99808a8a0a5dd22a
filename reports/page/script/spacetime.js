// Draws the space-time diagram: a lane per node, and an arrow per message from its send to its delivery or loss.
const hidden = { kinds: new Set(), fates: new Set(), nodes: new Set() };
let searchMatches = null, selected = null, chain = new Set();
const ARROWS_MAX = 2600, DOTS_MAX = 700;
// Among more nodes than this, more arrows than this overprint each other.
const CROWDED_LANES = 12, CROWDED_ARROWS = 300;

function kindPaint(kind) { return kind < 7 ? { color: `k${kind}`, dash: DASHES[kind] } : { color: "k7", dash: DASHES[7] }; }
function isHidden(i) {
  return hidden.kinds.has(MESSAGES.kind[i] < 7 ? MESSAGES.kind[i] : 7) || hidden.fates.has(MESSAGES.fate[i] <= DUPLICATE ? 0 : 1) || (hidden.nodes.size && (hidden.nodes.has(MESSAGES.source[i]) || hidden.nodes.has(MESSAGES.target[i])));
}

function addSpaceTime() {
  if (!MESSAGES.size && !MARKS.size) return;
  const figure = view("Messages", "", "spacetime", "Space-time diagram: a lane for each node, an arrow for each message, a cross where one was lost");
  addFilters(figure);
  figure.plot.tooltipLines = (entry) => [nameOf(entry), entry[0] === MESSAGE ? content(MESSAGES.content[entry[1]]) : content(MARKS.content[entry[1]]), describeTiming(entry)];
  figure.plot.onClick = (entry) => inspect(entry);
  addFolding(figure.plot);
  VIEWS.push({ draw() { draw(figure); } });
  function describeTiming([table, row]) {
    if (table === MARK) return formatInstant(MARKS.at[row], 1e3);
    const fate = MESSAGES.fate[row] ? `, ${MESSAGES.fates[MESSAGES.fate[row]]}` : "";
    return `sent ${formatInstant(MESSAGES.sent[row], 1e3)}, ${formatTime(MESSAGES.at[row] - MESSAGES.sent[row])} on the way${fate}`;
  }
}

const lanesShown = () => byLayer(PAGE.lanes.map((lane, node) => node).filter((node) => !hidden.nodes.has(node)));
function laneHeights(nodes) {
  if (LAYERS.length) return layerHeights(nodes);
  const servers = nodes.filter((node) => !PAGE.lanes[node].client).length, laneHeight = servers > 12 ? 24 : servers > 7 ? 36 : servers > 3 ? 54 : 78;
  const y = new Map();
  let top = 22;
  nodes.forEach((node, n) => {
    y.set(node, top);
    const next = nodes[n + 1];
    top += next === undefined ? 10 : PAGE.lanes[node].client ? 22 : PAGE.lanes[next].client ? Math.min(laneHeight, 46) : laneHeight;
  });
  return { y, height: top };
}

// Place lanes under their layer's header. The nodes of a collapsed layer share the header's lane.
function layerHeights(nodes) {
  const y = new Map(), headers = new Map();
  let top = 0, layer = null;
  for (const node of nodes) {
    const nodeLayer = PAGE.lanes[node].layer;
    if (nodeLayer !== layer) { top += layer === null ? 16 : folded.has(nodeLayer) ? 28 : 26; headers.set(nodeLayer, top); layer = nodeLayer; top += folded.has(nodeLayer) ? 0 : -4; }
    if (!folded.has(nodeLayer)) top += 20;
    y.set(node, top);
    if (!folded.has(nodeLayer) && PAGE.lanes[node].byzantine) top += 10;  // its label has a second line
  }
  return { y, height: top + 10, headers };
}

function draw(figure) {
  const plot = figure.plot, nodes = lanesShown(), { y, height, headers } = laneHeights(nodes);
  const inside = [];
  const last = lowerBound(MESSAGES.at, axis.until + maxLatency + 1);
  for (let i = lowerBound(MESSAGES.at, axis.since); i < last; i++) if (MESSAGES.sent[i] <= axis.until && !isHidden(i)) inside.push(i);
  const isCrowded = nodes.length > CROWDED_LANES && inside.length > CROWDED_ARROWS;
  const rows = isCrowded ? notableMessages(inside) : inside.length > MARKS_MAX ? sampleMessages(inside, ARROWS_MAX) : inside;
  plot.begin(height, !isCrowded && inside.length > MARKS_MAX);
  drawBackground(plot);
  const boxes = [];
  if (headers) for (const [name, at] of headers) layerHeader(plot, name, at);
  for (const node of nodes) if (!folded.has(PAGE.lanes[node].layer)) drawLane(plot, node, y.get(node), boxes);
  if (isCrowded) drawTraffic(plot, inside, y);
  const alpha = rows.length > 1500 ? 0.35 : rows.length > 500 ? 0.55 : rows.length > 160 ? 0.75 : 0.95;
  const dim = searchMatches || [...chain].some((record) => entryByRecord.get(record)[0] === MESSAGE);
  for (const i of rows) drawMessage(plot, i, y, dim && !isHighlighted(i) ? 0.12 : alpha);
  drawInFlight(plot, y);
  drawMarks(plot, y, boxes);
  if (rows.length < 90) for (const i of rows) if (!dim || isHighlighted(i)) labelMessage(plot, i, y, boxes);
  for (const record of chain) { const entry = entryByRecord.get(record); if (entry && entry[0] === MESSAGE && y.has(MESSAGES.source[entry[1]])) drawMessage(plot, entry[1], y, 1, 2.4); }
  const omittedNote = MESSAGES.size < PAGE.messages.total ? `; ${formatCount(PAGE.messages.total - MESSAGES.size)} of the run are not in this page` : "";
  const left = inside.length - rows.length;
  figure.note.textContent = `${plural(inside.length, "message")} in this window${left ? `, ${formatCount(left)} of them ${isCrowded ? "shown as bars on the receiver's lane" : "hidden"} until you zoom in` : ""}${omittedNote}`;
  figure.plot.svg.setAttribute("data-inside", inside.length);
}

function isHighlighted(i) { return searchMatches ? searchMatches.has(MESSAGES.record[i]) : chain.has(MESSAGES.record[i]); }

// Return the messages that are searched for, belong to the causal trace, cause one of its events, or are lost.
function notableMessages(rows) {
  const causes = new Set([...causalRecords].filter((record) => entryByRecord.has(record)).map((record) => causeOf(entryByRecord.get(record))));
  const wanted = rows.filter((i) => isHighlighted(i) || causalRecords.has(MESSAGES.record[i]) || causes.has(MESSAGES.record[i]));
  const lost = rows.filter((i) => MESSAGES.fate[i] > DUPLICATE);
  return [...new Set([...spreadOut(wanted, CROWDED_ARROWS), ...spreadOut(lost, CROWDED_ARROWS / 3)])];
}

const spreadOut = (rows, maximum) => rows.filter((_, n) => n % Math.ceil(rows.length / maximum) === 0);

// Draw how many messages each lane receives, as a bar for every few pixels.
function drawTraffic(plot, rows, lanes) {
  const WIDTH = 4, bars = new Map();
  for (const i of rows) {
    if (MESSAGES.fate[i] > DUPLICATE || MESSAGES.at[i] > axis.until) continue;
    const x = Math.floor(axis.x(MESSAGES.at[i]) / WIDTH) * WIDTH, y = lanes.get(MESSAGES.target[i]), key = `${x} ${y}`;
    if (!bars.has(key)) { bars.set(key, { x, y, count: 0 }); plot.hit(x, y + 4, x + WIDTH, y + 4, [MESSAGE, i], 3); }
    bars.get(key).count++;
  }
  const d = [...bars.values()].map(({ x, y, count }) => `M${x + WIDTH / 2} ${y}v${Math.min(11, 3 + 2 * Math.log2(count)).toFixed(1)}`).join("");
  plot.add("marks", "path", { d, stroke: "var(--k0)", "stroke-width": WIDTH - 1, "stroke-opacity": 0.45, "data-mark": "traffic" });
}

// Sample the messages: first those that are lost, rare or in the causal trace, then by record number.
function sampleMessages(rows, maximum) {
  const matters = (i) => MESSAGES.fate[i] > DUPLICATE || causalRecords.has(MESSAGES.record[i]) || MESSAGES.kinds[MESSAGES.kind[i]].total < 400 || (searchMatches && searchMatches.has(MESSAGES.record[i]));
  const first = rows.filter(matters), step = Math.max(1, first.length / (maximum * 0.6));
  const kept = first.filter((_, n) => Math.floor(n / step) !== Math.floor((n - 1) / step));
  const room = maximum - kept.length, others = rows.filter((i) => !matters(i));
  const share = room / Math.max(1, others.length);
  return kept.concat(others.filter((i) => ((MESSAGES.record[i] * 2654435761) % 4294967296) / 4294967296 < share)).sort((a, b) => a - b);
}

function drawLane(plot, node, y, boxes) {
  const lane = PAGE.lanes[node];
  let from = axis.left;
  for (const gap of lane.gaps) {
    if (gap.until < axis.since || gap.since > axis.until) continue;
    const a = Math.max(axis.left, axis.x(gap.since)), b = Math.min(axis.width, axis.x(gap.until)), paused = gap.why === "pause";
    if (a > from) plot.add("back", "path", { d: `M${from.toFixed(1)} ${y}H${a.toFixed(1)}`, stroke: "var(--lane)", "stroke-width": lane.client ? 1 : 1.6 });
    plot.add("back", "rect", { x: a, y: y - 5, width: Math.max(1, b - a), height: 10, fill: paused ? "var(--hair)" : "url(#hatch-down)", "fill-opacity": 0.8, "data-mark": "gap" });
    const why = paused ? "paused" : gap.why.replace("crash", "down,"), widthPx = textWidth(why);
    if (b - a > widthPx && reserveLabelBox(boxes, (a + b - widthPx) / 2, y - 19, widthPx, 14)) plot.text((a + b) / 2, y - 8, why, { class: "soft halo", anchor: "middle" });
    from = Math.max(from, b);
  }
  plot.add("back", "path", { d: `M${from.toFixed(1)} ${y}H${axis.width}`, stroke: "var(--lane)", "stroke-width": lane.client ? 1 : 1.6 });
  nodeLabel(plot, y + 4, node, { class: lane.client ? "soft" : "strong", color: lane.byzantine ? "fail" : undefined });
  if (lane.byzantine) plot.text(axis.left - 8, y + 17, "corrupt", { color: "fail", anchor: "end" });
  else if (lane.zone && !lane.part && axis.left > 90) plot.text(0, y + 4, truncateToWidth(lane.zone, 40), { class: "faint" });
}

// How much of a lost message's arrow is drawn. It ends in the last gap before its receiver, so never on another node's lane.
function lostFraction(i, lanes) {
  const from = lanes.get(MESSAGES.source[i]), to = lanes.get(MESSAGES.target[i]), whole = Math.abs(to - from);
  let gap = whole;
  for (const y of lanes.values()) if ((y - from) * (to - y) > 0) gap = Math.min(gap, Math.abs(to - y));
  return 1 - (gap / whole) * (MESSAGES.fate[i] === DOWN ? 0.07 : 0.4);
}

function drawMessage(plot, i, lanes, alpha, width = 1.25) {
  const y1 = lanes.get(MESSAGES.source[i]), y2 = lanes.get(MESSAGES.target[i]);
  if (y1 === undefined || y2 === undefined) return;
  const paint = { ...kindPaint(MESSAGES.kind[i]), alpha, width, ref: [MESSAGE, i], mark: "message" };
  if (alpha < 0.5 && width < 2) paint.dash = "";  // dashes are unreadable at this density
  const x1 = axis.x(MESSAGES.sent[i]);
  let x2 = axis.x(MESSAGES.at[i]);
  if (y1 === y2) { if (x2 - x1 > axis.width) paint.dash = ""; plot.path(`M${x1.toFixed(1)} ${y1}q${((x2 - x1) / 2).toFixed(1)} -9 ${(x2 - x1).toFixed(1)} 0`, paint); plot.hit(x1, y1 - 3, x2, y1 - 3, paint.ref); return; }
  if (MESSAGES.fate[i] > DUPLICATE) {
    // Lost on the way: the arrow ends between the lanes, unless it reached a node that was down.
    const fraction = lostFraction(i, lanes), ends = MESSAGES.fate[i] === DOWN ? x2 : Math.max(x2, x1 + 9) , yEnd = y1 + (y2 - y1) * fraction, xEnd = x1 + (ends - x1) * fraction;
    plot.line(x1, y1, xEnd, yEnd, paint);
    plot.cross(xEnd, yEnd, { color: paint.color, alpha: Math.min(1, alpha + 0.2), size: alpha > 0.5 ? 3.5 : 2.2 });
    return;
  }
  plot.line(x1, y1, x2, y2, paint);
  if (alpha >= 0.5) plot.head(x1, y1, x2, y2, paint);
}

// A segment of TCP is known by what it says, and any other message by its kind.
function labelOf(i) {
  const kind = MESSAGES.kinds[MESSAGES.kind[i]].name, isTcp = kind === "Data" && MESSAGES.kinds.some((other) => other.name === "Syn");
  return isTcp && MESSAGES.content[i] >= 0 ? truncateToWidth(content(MESSAGES.content[i]), 150) : kind;
}

// Label an arrow at the first position that overlaps no other text.
function labelMessage(plot, i, lanes, boxes) {
  const y1 = lanes.get(MESSAGES.source[i]), y2 = lanes.get(MESSAGES.target[i]), x1 = axis.x(MESSAGES.sent[i]), x2 = axis.x(MESSAGES.at[i]), text = labelOf(i) + (MESSAGES.fate[i] === DUPLICATE ? " ×2" : "");
  if (y1 === undefined || y2 === undefined || y1 === y2 || (searchMatches && !searchMatches.has(MESSAGES.record[i]))) return;
  const drawnFraction = MESSAGES.fate[i] > DUPLICATE ? lostFraction(i, lanes) : 1;
  for (const fraction of [0.5, 0.34, 0.66, 0.2].map((item) => item * drawnFraction)) {
    const x = x1 + (x2 - x1) * fraction + 5, y = y1 + (y2 - y1) * fraction + 4;
    if (x < axis.left || x + textWidth(text) > axis.width || !reserveLabelBox(boxes, x, y - 11, textWidth(text), 14)) continue;
    plot.text(x, y, text, { class: "halo", color: kindPaint(MESSAGES.kind[i]).color, layer: "marks" });
    return;
  }
}

function reserveLabelBox(boxes, x, y, width, height) {
  if (boxes.some(([a, b, w, h]) => x < a + w && x + width > a && y < b + h && y + height > b)) return false;
  boxes.push([x, y, width, height]);
  return true;
}

function drawInFlight(plot, lanes) {
  PAGE.flights.at.forEach((at, n) => {
    const y1 = lanes.get(Math.floor(PAGE.flights.route[n] / NODE_COUNT)), y2 = lanes.get(PAGE.flights.route[n] % NODE_COUNT);
    if (at < axis.since || at > axis.until || y1 === undefined || y2 === undefined) return;
    plot.line(axis.x(at), y1, axis.x(PAGE.end), y1 + Math.sign(y2 - y1) * 11, { color: "faint", dash: "2 3", forceSvg: true, mark: "flight" });
  });
}

// Draw events as dots, and label them where space permits, rare kinds first.
const eventTotals = new Map(PAGE.marks.kinds.map((kind) => [kind.name, kind.total]));
function drawMarks(plot, lanes, boxes) {
  const EVENT = 0, rows = [];
  for (let i = lowerBound(MARKS.at, axis.since); i < MARKS.size && MARKS.at[i] <= axis.until; i++)
    if (MARKS.sort[i] === EVENT && lanes.has(MARKS.node[i])) rows.push(i);
  const rarity = (i) => (MARKS.record[i] === violationRecord ? -2 : causalRecords.has(MARKS.record[i]) ? -1 : eventTotals.get(MARKS.labels[MARKS.label[i]]) || 0);
  // Of many events, draw those of the causal trace, and the rarest in every few pixels of each lane.
  const taken = new Set(), isAlone = (i) => { const key = `${Math.floor(axis.x(MARKS.at[i]) / 6)} ${lanes.get(MARKS.node[i])}`; return !taken.has(key) && taken.add(key); };
  const shown = [...rows].sort((a, b) => rarity(a) - rarity(b)).filter((i) => isAlone(i) || rows.length <= DOTS_MAX || rarity(i) < 0 || chain.has(MARKS.record[i]));
  for (const i of shown) {
    const x = axis.x(MARKS.at[i]), y = lanes.get(MARKS.node[i]), isCausal = causalRecords.has(MARKS.record[i]), on = chain.has(MARKS.record[i]);
    plot.add("marks", "circle", { cx: x.toFixed(1), cy: y, r: isCausal || on ? 3.4 : 2, fill: isCausal ? "var(--fail)" : on ? "var(--select-edge)" : "var(--ink)", "data-mark": "event", "data-record": isCausal ? MARKS.record[i] : undefined });
    plot.hit(x, y, x, y, [MARK, i], 4);
    const text = MARKS.labels[MARKS.label[i]], widthPx = textWidth(text, isCausal) + 2;
    if (rows.length > 240 && rarity(i) > (rows.length > DOTS_MAX ? 6 : 60)) continue;
    // Labels go above the dot. Events of the causal trace may also use the space below or to the left.
    const labelPositions = [[x + 1, y - 6], [x + 1, y + 14], [x - widthPx - 3, y - 6], [x - widthPx - 3, y + 14]].slice(0, isCausal ? 4 : 1);
    const free = labelPositions.find(([left, base]) => left >= axis.left && left + widthPx <= axis.width && reserveLabelBox(boxes, left, base - 11, widthPx, 14));
    if (free) plot.text(...free, text, { class: isCausal ? "halo strong" : "halo soft", layer: "marks", color: isCausal ? "fail" : undefined });
  }
}

function addFilters(figure) {
  const toggle = (set, key, label, picture, total) => {
    const button = el("button", { type: "button", "aria-pressed": "true", title: "show or hide" }, ...(picture ? [picture] : []), label, el("span", { class: "count" }, total));
    button.addEventListener("click", () => {
      const off = !set.delete(key);
      if (off) set.add(key);
      button.setAttribute("aria-pressed", String(!off));
      scheduleRedraw();
      saveToUrl();
    });
    figure.legend.append(button);
    return button;
  };
  MESSAGES.kinds.forEach((kind, number) => {
    if (number > 7) return;
    const paint = kindPaint(number), picture = svg("svg", { viewBox: "0 0 22 10", "aria-hidden": "true" });
    picture.append(svg("line", { x1: 0, y1: 5, x2: 22, y2: 5, stroke: `var(--${paint.color})`, "stroke-width": 2, "stroke-dasharray": paint.dash || undefined }));
    const others = number === 7 && MESSAGES.kinds.length > 8;
    toggle(hidden.kinds, number, others ? `${MESSAGES.kinds.length - 7} other kinds` : kind.name, picture, formatCount(others ? MESSAGES.kinds.slice(7).reduce((sum, item) => sum + item.total, 0) : kind.total));
  });
  const lost = MESSAGES.fate.filter((fate) => fate > DUPLICATE).length;
  if (lost) {
    const cross = svg("svg", { viewBox: "0 0 22 10", "aria-hidden": "true" });
    cross.append(svg("path", { d: "M7 1l8 8M7 9l8-8", stroke: "var(--ink)", "stroke-width": 1.6, fill: "none" }));
    toggle(hidden.fates, 1, "lost", cross, formatCount(PAGE.series.lost.reduce((a, b) => a + b, 0)));
  }
  const clients = PAGE.lanes.map((lane, node) => node).filter((node) => PAGE.lanes[node].client);
  if (clients.length) {
    const button = el("button", { type: "button", "aria-pressed": "true" }, "clients", el("span", { class: "count" }, formatCount(clients.length)));
    button.addEventListener("click", () => {
      const off = !hidden.nodes.size;
      hidden.nodes = new Set(off ? clients : []);
      button.setAttribute("aria-pressed", String(!off));
      scheduleRedraw();
    });
    figure.legend.append(button);
  }
}
