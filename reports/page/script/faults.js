// Draws the faults of a run: a lane per affected node or folded layer, and a lane for faults that had no target.
function view(title, caption, name, label) {
  const legend = el("div", { class: "legend" }), note = el("p", {}, caption);
  const head = el("header", {}, el("h2", { id: `title-${name}` }, title), note, legend);
  const section = el("section", { class: "view", "aria-labelledby": `title-${name}` }, head);
  viewsNode.append(section);
  const plot = new Plot(section, name, label);
  addPointerHandlers(plot);
  return { section, head, legend, note, plot };
}

function laneLabel(plot, y, name, paint = {}) { plot.text(axis.left - 8, y, truncateToWidth(name, axis.left - 12), { anchor: "end", ...paint }); }

// Label a lane with the name of its node and, in a layered system, with the node's role.
function nodeLabel(plot, y, node, paint = {}) {
  const { name, part } = PAGE.lanes[node];
  laneLabel(plot, y, name, paint);
  if (part) plot.text(10, y, truncateToWidth(part, axis.left - 22 - textWidth(name, true)), { class: "soft", mark: "role" });
}

function addFaults() {
  if (!PAGE.faults.length) return;
  const kinds = [...new Set(PAGE.faults.map((fault) => fault.kind))];
  const fired = PAGE.faults.filter((fault) => !fault.skipped).length, skipped = PAGE.faults.length - fired;
  const description = `${plural(fired, "fault")} fired${skipped ? `, ${skipped} found no target (hatched)` : ""}`;
  const needed = new Set([...PAGE.needs.needed, ...PAGE.needs.contributing]), irrelevant = new Set(PAGE.needs.irrelevant);
  const neededNote = PAGE.needs.known ? (needed.size ? "; framed: the violation needs it, pale: it does not" : "; the violation needs none of them") : "";
  const figure = view("Faults", description + neededNote, "faults", `Faults by node over time: ${description}`);
  const lanes = [...new Set(PAGE.faults.flatMap((fault) => fault.nodes))].sort((a, b) => a - b);
  const untargeted = PAGE.faults.filter((fault) => !fault.nodes.length);
  const color = (fault) => `k${[1, 0, 2, 3, 5, 6, 4, 7][kinds.indexOf(fault.kind) % 8]}`;
  for (const kind of kinds) figure.legend.append(swatch(color({ kind }), kind));
  figure.plot.tooltipLines = (fault) => [`${fault.kind} ${fault.skipped ? "skipped" : ""} (${fault.id})`, needed.has(fault.id) ? "the violation needs it" : irrelevant.has(fault.id) ? "the violation does not need it" : "", fault.effect, fault.written,
    fault.skipped ? `at ${formatInstant(fault.since, 1e6)}` : `${formatInstant(fault.since, 1e6)} to ${formatInstant(fault.until, 1e6)} (${formatTime(fault.until - fault.since)})`];
  figure.plot.onClick = (fault) => zoomTo(fault.since, fault.until);
  addFolding(figure.plot);
  const ROW_HEIGHT = 15;
  VIEWS.push({ draw() {
    const plot = figure.plot, rows = rowsByLayer(lanes);
    plot.begin((rows.length + (untargeted.length ? 1 : 0)) * ROW_HEIGHT + 2, false);
    drawBackground(plot);
    rows.forEach((row, number) => {
      const top = number * ROW_HEIGHT;
      if (row.nodes.length) plot.add("back", "path", { d: `M${axis.left} ${top + 8}H${axis.width}`, stroke: "var(--hair)" });
      if (row.layer) layerLabel(plot, row.layer, top + 12); else nodeLabel(plot, top + 12, row.nodes[0]);
      drawRow(plot, PAGE.faults.filter((fault) => fault.nodes.some((node) => row.nodes.includes(node))), top, row.layer);
    });
    if (untargeted.length) laneLabel(plot, rows.length * ROW_HEIGHT + 12, untargeted.some((fault) => !fault.skipped) ? "network" : "no target", { class: "soft" });
    drawRow(plot, untargeted, rows.length * ROW_HEIGHT);
  } });

  function drawRow(plot, faults, top, layer) {
    for (const [fault, level, levels] of withLevels(faults)) {
      if (fault.until < axis.since || fault.since > axis.until) continue;
      const a = axis.x(fault.since), b = Math.max(a + 2, axis.x(fault.until));
      const barHeight = (ROW_HEIGHT - 3) / levels, y = top + 2 + level * barHeight;
      if (fault.skipped) plot.rect(a - 3, y, 7, ROW_HEIGHT - 4, { pattern: "hatch-skip", color: "soft", width: 0.8, ref: fault, mark: "skipped" });
      else plot.rect(a, y, b - a, Math.max(2, barHeight - 1), { fill: color(fault), alpha: irrelevant.has(fault.id) ? 0.25 : 0.82, round: 1.5, ref: fault, mark: "fault" });
      if (needed.has(fault.id)) plot.rect(a - 1, y - 1, b - a + 2, Math.max(2, barHeight - 1) + 2, { color: "ink", width: 1.5, mark: "needed" });
      const left = Math.max(a, axis.left), room = Math.min(b, axis.width) - left - 8;
      const label = layer && fault.nodes.length === 1 ? `${fault.kind} ${PAGE.lanes[fault.nodes[0]].name}` : fault.kind;
      if (!fault.skipped && levels === 1 && room > 40) plot.text(left + 4, y + 9.5, truncateToWidth(label, room), { layer: "marks", color: "paper" });
    }
  }
}

// Stack the faults that overlap in a row. Return [fault, its level, the number of levels] for each.
function withLevels(faults) {
  const ordered = [...faults].sort((p, q) => p.since - q.since), ends = [];
  const levels = ordered.map((fault) => {
    let level = ends.findIndex((end) => end <= fault.since);
    if (level < 0) level = ends.length;
    ends[level] = fault.until;
    return level;
  });
  // If they do not all fit, group them by kind, so that no kind hides another.
  const kinds = [...new Set(ordered.map((fault) => fault.kind))], isCrowded = ends.length > 4;
  return ordered.map((fault, n) => (isCrowded ? [fault, Math.min(3, kinds.indexOf(fault.kind)), Math.min(4, kinds.length)] : [fault, levels[n], ends.length]));
}

function swatch(color, text, dash) {
  const picture = svg("svg", { viewBox: "0 0 22 10", "aria-hidden": "true" });
  picture.append(dash === undefined ? svg("rect", { x: 1, y: 1, width: 20, height: 8, rx: 1.5, fill: `var(--${color})` })
    : svg("line", { x1: 0, y1: 5, x2: 22, y2: 5, stroke: `var(--${color})`, "stroke-width": 2, "stroke-dasharray": dash || undefined }));
  return el("span", { class: "item" }, picture, text);
}
