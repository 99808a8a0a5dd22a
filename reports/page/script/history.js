// Draws the client operations on each key, with a linearization (the witness) or the proof that none exists.
const [OK, FAILED, UNKNOWN] = [0, 1, 2];

function addHistory() {
  const total = OPS.number.length;
  if (!total) return;
  const { witnesses, contradictions, note } = PAGE.judged;
  const description = contradictions.length ? "No order of these operations explains all answers."
    : witnesses.length ? "Dots joined in order are the instants at which each operation can have happened: an order that explains all answers."
    : `${note || "No check of this scenario asks for an order of the operations."}${OPS.involved.length ? " Operations involved in the violation are framed." : ""}`;
  const figure = view("History", description, "history", `Operations by key and client over time. ${description}`);
  figure.legend.append(...["returned ok", "failed", "unknown"].map(legendItem));
  const involved = new Set([...OPS.involved, ...contradictions.flatMap((item) => item.operations)]);
  listContradictions(figure, contradictions);
  const groups = groupByKey(contradictions, involved);
  let showAllKeys = false, boxes = [];
  const idleNote = el("p", { class: "soft more user" });
  const more = el("button", { type: "button", class: "more", on: { click: () => { showAllKeys = !showAllKeys; scheduleRedraw(); } } });
  figure.section.append(idleNote, more);
  figure.plot.tooltipLines = (row) => [`${OPS.texts[OPS.text[row]]}`, `${PAGE.lanes[OPS.client[row]].name}, key ${OPS.keys[OPS.key[row]]}, ${OPS.outcomes[OPS.outcome[row]]}`,
    `called at ${formatInstant(OPS.at[row], 1e3)}, ${OPS.took[row] < 0 ? "never returned" : `returned ${formatTime(OPS.took[row])} later`}`];
  figure.plot.onClick = (row) => inspectOperation(row);
  const next = nextCallTimes();
  VIEWS.push({ draw() {
    const plot = figure.plot, rowHeight = 13;
    // A key or client gets a lane only if it has an operation in the window or in a contradiction.
    const busy = groups.map((group) => inWindow(group)).filter((group) => group.clients.length), groupsShown = showAllKeys ? busy : busy.slice(0, 3);
    more.hidden = busy.length <= 3;
    more.textContent = showAllKeys ? "show three keys" : `show all ${busy.length} keys of this window`;
    const activeKeys = new Set(busy.map((group) => group.key)), idle = groups.filter((group) => !activeKeys.has(group.key)), violatingKeys = idle.filter((group) => group.weight);
    idleNote.hidden = !idle.length;
    idleNote.textContent = `${plural(idle.length, "key")} without an operation in this window${violatingKeys.length ? `; the violation is about ${violatingKeys.slice(0, 3).map((group) => `${group.key} at ${formatInstant(group.at, 1e3)}`).join(", ")}` : ""}`;
    plot.begin(groupsShown.reduce((sum, group) => sum + group.clients.length * rowHeight + 20, 0), groupsShown.reduce((sum, group) => sum + group.rows.length, 0) > MARKS_MAX);
    drawBackground(plot);
    let top = 0;
    for (const group of groupsShown) {
      plot.text(0, top + 11, truncateToWidth(`key ${group.key}`, axis.width * 0.6), { class: "strong" });
      plot.add("back", "path", { d: `M0 ${top + 15.500}H${axis.width}`, stroke: "var(--hair)" });
      const laneOf = new Map(group.clients.map((client, lane) => [client, top + 18 + lane * rowHeight]));
      for (const [client, y] of laneOf) nodeLabel(plot, y + 9, client, { class: "soft" });
      boxes = group.rows.map((row) => [axis.x(OPS.at[row]), laneOf.get(OPS.client[row]), axis.x(endTime(row)) - axis.x(OPS.at[row]), 10]);
      for (const row of group.rows) drawOperation(plot, row, laneOf.get(OPS.client[row]), rowHeight - 3);
      drawWitness(plot, group, laneOf, rowHeight);
      drawContradiction(plot, group, laneOf, rowHeight);
      top += group.clients.length * rowHeight + 20;
    }
  } });

  function inWindow(group) {
    const rows = group.rows.filter((row) => OPS.at[row] <= axis.until && endTime(row) >= axis.since);
    const clients = new Set(rows.map((row) => OPS.client[row]));
    for (const item of contradictions) if (item.key === group.key) for (const number of item.operations) if (opRow.has(number)) clients.add(OPS.client[opRow.get(number)]);
    return { key: group.key, rows, clients: [...clients].sort((a, b) => a - b) };
  }
  function endTime(row) { return OPS.took[row] < 0 ? next[row] : OPS.at[row] + OPS.took[row]; }
  function drawOperation(plot, row, y, rowHeight) {
    const end = endTime(row);
    const a = axis.x(OPS.at[row]), b = axis.x(end), outcome = OPS.outcome[row], reads = OPS.verbs[OPS.verb[row]] === "get" || OPS.verbs[OPS.verb[row]] === "read";
    const dim = involved.size && !involved.has(OPS.number[row]) ? 0.28 : 1;
    const mark = "operation", ref = row;
    if (outcome === FAILED) plot.rect(a, y + rowHeight / 2 - 1, b - a, 2, { fill: "fail", alpha: dim * 0.8, ref, mark });
    else if (outcome === UNKNOWN) plot.rect(a, y, Math.max(3, b - a), rowHeight, { color: "k5", dash: "2 2", alpha: 0, ref, mark });
    else if (reads) plot.rect(a, y + 0.5, Math.max(2, b - a), rowHeight - 1, { fill: "raised", color: "read", width: 1, alpha: dim, ref, mark });
    else plot.rect(a, y, Math.max(2, b - a), rowHeight, { fill: "write", alpha: dim * 0.85, ref, mark });
    if (outcome === UNKNOWN) plot.text(Math.max(a, axis.left) + 3, y + 9, "?", { layer: "marks", color: "k5" });
    if (involved.has(OPS.number[row])) plot.rect(a - 1.5, y - 1.5, Math.max(4, b - a) + 3, rowHeight + 3, { color: "fail", width: 1.5, forceSvg: true, mark: "involved", ref });
    const left = Math.max(a, axis.left) + 3, room = Math.min(b, axis.width) - left - 2;
    const text = OPS.texts[OPS.text[row]];
    if (involved.has(OPS.number[row]) && room < textWidth(text) && labelBeside(plot, text, a, b, y)) return;
    if (room > 26 && outcome !== FAILED) plot.text(left + (outcome === UNKNOWN ? 9 : 0), y + 9, truncateToWidth(text, room - (outcome === UNKNOWN ? 9 : 0)), { layer: "marks", color: reads || outcome === UNKNOWN || dim < 1 ? "ink" : "paper" });
  }
  // Label a bar that is too short for its text, on a side where no other bar or label is. Return whether there was room.
  function labelBeside(plot, text, a, b, y) {
    const widthPx = textWidth(text, true);
    const x = [Math.max(b, a + 4) + 6, a - 6 - widthPx].find((left) => left >= axis.left && left + widthPx <= axis.width && reserveLabelBox(boxes, left, y, widthPx, 10));
    if (x !== undefined) plot.text(x, y + 9, text, { class: "halo strong", color: "fail", mark: "involved-label" });
    return x !== undefined;
  }
  // The bar of an unknown operation ends at the client's next call.
  function nextCallTimes() {
    const result = new Float64Array(total).fill(PAGE.end), last = new Map();
    for (let row = 0; row < total; row++) {
      const before = last.get(OPS.client[row]);
      if (before !== undefined) result[before] = OPS.at[row];
      last.set(OPS.client[row], row);
    }
    return result;
  }
  function drawWitness(plot, group, laneOf, rowHeight) {
    const witness = witnesses.find((item) => item.key === group.key);
    if (!witness) return;
    const from = Math.max(0, lowerBound(witness.at, axis.since) - 1), to = Math.min(witness.at.length, lowerBound(witness.at, axis.until) + 1);
    const dense = to > from && (axis.x(witness.at[to - 1]) - axis.x(witness.at[from])) / (to - from) < 4;
    if (to - from > 260 || (dense && to - from > 40)) { plot.text(axis.width - 8, laneOf.values().next().value - 7, "zoom in for the order", { class: "faint", anchor: "end" }); return; }
    let d = "";
    for (let i = from; i < to; i++) {
      const row = opRow.get(witness.operations[i]), lane = row === undefined ? undefined : laneOf.get(OPS.client[row]);
      if (lane === undefined) continue;
      const x = axis.x(witness.at[i]).toFixed(1), y = (lane + rowHeight / 2 - 1.5).toFixed(1);
      d += `${d ? "L" : "M"}${x} ${y}`;
      plot.add("front", "circle", { cx: x, cy: y, r: 2.6, fill: "var(--paper)", stroke: "var(--k2)", "stroke-width": 1.5, "data-mark": "witness", "clip-path": `url(#clip-${plot.name})` });
    }
    if (d) plot.path(d, { color: "k2", width: 1, alpha: 0.75, mark: "order", forceSvg: true });
  }
  function drawContradiction(plot, group, laneOf, rowHeight) {
    const result = contradictions.find((item) => item.key === group.key);
    if (!result) return;
    result.pairs.forEach((pair, number) => {
      const [item, other] = [opRow.get(pair.before), opRow.get(pair.after)];
      if (item === undefined || other === undefined) return;
      const x1 = axis.x(pair.at), x2 = axis.x(pair.until), y1 = laneOf.get(OPS.client[item]) + rowHeight / 2 - 1.5, y2 = laneOf.get(OPS.client[other]) + rowHeight / 2 - 1.5;
      const bend = y1 === y2 ? y1 - rowHeight * 1.2 : (y1 + y2) / 2, middle = (x1 + x2) / 2;
      plot.path(`M${x1.toFixed(1)} ${y1}Q${middle.toFixed(1)} ${bend} ${(x2 - 1).toFixed(1)} ${y2}`, { color: "fail", width: 1.8, forceSvg: true, mark: "precedence" });
      plot.head(middle, bend, x2, y2, { color: "fail", forceSvg: true });
      const x = (x1 + 2 * middle + x2) / 4, y = (y1 + 2 * bend + y2) / 4;
      plot.add("front", "circle", { cx: x, cy: y, r: 7, fill: "var(--fail)", "clip-path": `url(#clip-${plot.name})` });
      plot.text(x, y + 3.8, String(number + 1), { anchor: "middle", class: "strong", color: "paper", layer: x > axis.left ? "front" : "marks" });
    });
  }
}

function legendItem(text, number) {
  const picture = svg("svg", { viewBox: "0 0 22 10", "aria-hidden": "true" });
  if (number === 1) picture.append(svg("rect", { x: 1, y: 4, width: 20, height: 2, fill: "var(--fail)" }));
  else if (number === 2) picture.append(svg("rect", { x: 1, y: 1, width: 20, height: 8, fill: "none", stroke: "var(--k5)", "stroke-dasharray": "2 2" }));
  else picture.append(svg("rect", { x: 0.5, y: 1, width: 9, height: 8, fill: "var(--write)" }), svg("rect", { x: 12.5, y: 1.5, width: 9, height: 7, fill: "none", stroke: "var(--read)" }));
  return el("span", { class: "item" }, picture, number === 0 ? "write, read" : text);
}

// List the two conflicting orderings, numbered like their arrows.
function listContradictions(figure, contradictions) {
  for (const item of contradictions.slice(0, 3)) {
    const list = el("ol", { class: "reasons", "aria-label": "the contradiction" });
    item.pairs.forEach((pair, number) => list.append(el("li", {}, el("b", {}, `${number + 1}`), pair.text)));
    if (!item.pairs.length) for (const line of item.because.slice(0, 3)) list.append(el("li", {}, line));
    if (item.pairs.length > 1) list.append(el("li", {}, el("b", {}, "✕"), "both cannot hold"));
    figure.head.after(list);
  }
}

// Group operations by key. Keys involved in the violation come first, then the busiest.
function groupByKey(contradictions, involved) {
  const groups = new Map();
  for (let row = 0; row < OPS.number.length; row++) {
    const key = OPS.keys[OPS.key[row]];
    let group = groups.get(key);
    if (!group) groups.set(key, (group = { key, rows: [], weight: 0 }));
    group.rows.push(row);
    if (involved.has(OPS.number[row]) && !group.weight) [group.weight, group.at] = [1, OPS.at[row]];
  }
  for (const item of contradictions) if (groups.has(item.key)) groups.get(item.key).weight = 2;
  return [...groups.values()].sort((a, b) => b.weight - a.weight || b.rows.length - a.rows.length || (a.key < b.key ? -1 : 1));
}
