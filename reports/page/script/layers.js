// Draws a band per layer of a layered system, with its activity, load and verdict. Also groups node lanes by layer.
// Only the layers involved in the violation start open: the layer that is blamed, and those of the causal trace.
const causalLayers = new Set(PAGE.lanes.filter((lane) => PAGE.story.some((line) => line.node === lane.name)).map((lane) => lane.layer));
const folded = new Set(PAGE.layers.filter((layer) => !layer.blamed && !causalLayers.has(layer.name)).map((layer) => layer.name));
const LAYERS = PAGE.layers.map((layer) => layer.name);
const layerRank = (node) => { const rank = LAYERS.indexOf(PAGE.lanes[node].layer); return rank < 0 ? LAYERS.length : rank; };

// Order nodes by layer, from the clients down. Without layers the order is unchanged.
function byLayer(nodes) { return LAYERS.length ? [...nodes].sort((a, b) => layerRank(a) - layerRank(b) || a - b) : nodes; }

// Return the rows of a view: a header for each layer, then a row for each of its nodes unless the layer is folded.
// `nodes` lists the nodes that are drawn on a row.
function rowsByLayer(nodes) {
  const rows = [];
  let header = null;
  for (const node of byLayer(nodes)) {
    const layer = PAGE.lanes[node].layer;
    if (layer && layer !== header?.layer) rows.push((header = { layer, nodes: [] }));
    if (folded.has(layer)) header.nodes.push(node); else rows.push({ nodes: [node] });
  }
  return rows;
}

function layerLabel(plot, name, y) {
  const isViolated = PAGE.layers.some((layer) => layer.name === name && layer.violated);
  plot.text(0, y, `${folded.has(name) ? "▸" : "▾"} ${name}`, { class: "strong halo", color: isViolated ? "fail" : undefined, mark: "layer-label" });
  plot.hit(0, y - 4, axis.left - 10, y - 4, { layer: name }, 7);
}

// Make the layer labels of a plot respond to the pointer. Call this after setting the plot's own handlers.
function addFolding(plot) {
  const { tooltipLines, onClick } = plot;
  const members = (name) => PAGE.lanes.filter((lane) => lane.layer === name).map((lane) => `${lane.part} ${lane.name}${lane.byzantine ? " (Byzantine)" : ""}`.trim()).join(", ");
  plot.tooltipLines = (ref) => (ref.layer ? [ref.layer, members(ref.layer), "click: fold or unfold its nodes"] : tooltipLines(ref));
  plot.onClick = (ref) => (ref.layer ? fold(ref.layer) : onClick?.(ref));
}

const foldButtons = new Map();
function fold(name) {
  const off = !folded.delete(name);
  if (off) folded.add(name);
  foldButtons.get(name).setAttribute("aria-pressed", String(!off));
  scheduleRedraw();
}

function addLayers() {
  if (!LAYERS.length) return;
  const figure = view("Layers", "load (line), activity (area), faults (bars above)", "layers",
    "The layers of the system over time: activity, load and faults");
  for (const name of LAYERS) {
    const button = el("button", { type: "button", class: "fold", "aria-pressed": String(!folded.has(name)), title: "show a lane for each of its nodes, or one lane for all of them" }, name);
    button.addEventListener("click", () => fold(name));
    foldButtons.set(name, button);
    figure.legend.append(button);
  }
  const nodesOf = new Map(LAYERS.map((name) => [name, new Set(PAGE.lanes.map((lane, node) => node).filter((node) => PAGE.lanes[node].layer === name))]));
  const faultsOf = new Map(LAYERS.map((name) => [name, PAGE.faults.filter((fault) => !fault.skipped && fault.nodes.some((node) => nodesOf.get(name).has(node)))]));
  figure.plot.tooltipLines = (layer) => [layer.name, layer.undecided && !layer.violated ? "a check of this layer is undecided" : layer.verdict, layer.gauge && `${layer.gauge}: ${valueAt(layer, axis.cursor ?? axis.since) ?? 0}`, "click: fold or unfold its nodes"];
  figure.plot.onClick = (layer) => fold(layer.name);
  const [bandHeight, gap] = LAYERS.length > 8 ? [30, 6] : [38, 11];
  VIEWS.push({ draw() {
    const plot = figure.plot;
    plot.begin(PAGE.layers.length * (bandHeight + gap) + 4, false);
    shadeFaultPeriods(plot);
    drawBackground(plot);
    PAGE.layers.forEach((layer, number) => {
      const top = number * (bandHeight + gap) + 4;
      plot.add("back", "path", { d: `M0 ${(top + bandHeight).toFixed(1)}H${axis.width}`, stroke: "var(--lane)" });
      laneLabel(plot, top + 13, layer.name, { class: "strong", color: layer.violated ? "fail" : undefined });
      plot.text(axis.left - 8, top + 27, statusOf(layer), { anchor: "end", class: "soft", color: layer.violated ? "fail" : undefined });
      drawActivity(plot, layer, top, bandHeight);
      drawGauge(plot, layer, top, bandHeight);
      for (const fault of faultsOf.get(layer.name)) {
        if (fault.until < axis.since || fault.since > axis.until) continue;
        const a = axis.x(fault.since), b = Math.max(a + 2, axis.x(fault.until));
        plot.rect(a, top - 3, b - a, 3, { fill: "k1", alpha: 0.9, mark: "layer-fault" });
      }
      plot.hit(0, top + bandHeight / 2, axis.width, top + bandHeight / 2, layer, bandHeight / 2);
    });
  } });
}

function statusOf(layer) {
  if (layer.violated) return layer.blamed ? "violated" : "also violated";
  return layer.undecided ? "undecided" : layer.verdict && "kept all";
}

function drawActivity(plot, layer, top, bandHeight) {
  const maximum = layer.activity.reduce((a, b) => Math.max(a, b), 1);
  let d = "";
  layer.activity.forEach((activity, n) => {
    const from = n * layer.width, to = from + layer.width;
    if (!activity || to < axis.since || from > axis.until) return;
    const x = axis.x(from), widthPx = Math.max(0.6, axis.x(to) - x), barHeight = Math.sqrt(activity / maximum) * (bandHeight - 4);
    d += `M${x.toFixed(1)} ${(top + bandHeight).toFixed(1)}v${(-barHeight).toFixed(1)}h${widthPx.toFixed(2)}v${barHeight.toFixed(1)}z`;
  });
  if (d) plot.path(d, { fill: "lane", alpha: 0.55, mark: "layer-acts" });
}

function drawGauge(plot, layer, top, bandHeight) {
  if (!layer.at.length) return;
  const maximum = Math.max(1, ...layer.value), y = (value) => (top + bandHeight - (value / maximum) * (bandHeight - 6)).toFixed(1);
  const first = Math.max(0, lowerBound(layer.at, axis.since) - 1), last = Math.min(layer.at.length, lowerBound(layer.at, axis.until) + 1);
  let d = `M${axis.left} ${y(first < layer.at.length && layer.at[first] <= axis.since ? layer.value[first] : 0)}`;
  for (let i = first; i < last; i++) d += `H${Math.max(axis.left, axis.x(layer.at[i])).toFixed(1)}V${y(layer.value[i])}`;
  d += `H${Math.min(axis.width, axis.x(PAGE.end)).toFixed(1)}`;
  plot.path(d, { color: "k0", width: 1.5, mark: "layer-course" });
  const text = `${layer.gauge}, at most ${formatCount(maximum)}`;
  plot.text(axis.left + 4, top + 11, text, { class: "halo soft" });
}

// Draw a header above the nodes of each layer. A collapsed layer uses its header as its only lane.
function layerHeader(plot, name, y) {
  plot.add("back", "path", { d: `M0 ${y}H${axis.width}`, stroke: "var(--lane)", "stroke-width": folded.has(name) ? 2.4 : 0.8, "data-mark": "layer" });
  layerLabel(plot, name, y - 4);
}
