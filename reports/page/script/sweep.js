// Draws a sweep (many seeds of one scenario): a cell per run, failure rates by varied value, and runs to first failure.
const [PASS, VIOLATION, UNKNOWN, CRASHED, LOST] = [0, 1, 2, 3, 4];
const seeds = [];
PAGE.cells.seed.reduce((sum, step) => { seeds.push(sum + step); return sum + step; }, 0);
const letter = (kind) => (kind < 26 ? String.fromCharCode(65 + kind) : "*");
const command = (row) => `${PAGE.before} ${seeds[row]}${PAGE.points[PAGE.cells.point[row]].behind}`;
const pointName = (number) => PAGE.points[number].axes.map(([path, value]) => `${path} = ${value}`).join(", ");
function describeRun(row) {
  const kind = PAGE.cells.kind[row];
  return [`seed ${seeds[row]}: ${PAGE.outcomes[PAGE.cells.outcome[row]]}`, pointName(PAGE.cells.point[row]), kind < 0 ? "" : `${letter(kind)}: ${PAGE.kinds[kind].check}, as in seed ${PAGE.kinds[kind].seed}: ${PAGE.kinds[kind].sentence}`, command(row)];
}

document.querySelectorAll("td[data-kind]").forEach((cell) => {
  const kind = PAGE.kinds[Number(cell.dataset.kind)], maximum = Math.max(...PAGE.kinds.map((item) => item.high));
  whisker(cell, kind.low, kind.share, kind.high, (value) => value / maximum);
});
document.querySelectorAll("table.kinds tbody tr td:first-child").forEach((cell, kind) => cell.prepend(el("span", { class: "soft" }, `${letter(kind)}  `)));

// Shapes show outcomes: a dot passed, a square with a letter failed, a ring is undecided, a triangle crashed or is known.
// A small sweep gets large cells that show the seed, with a tick for a pass.
function drawRunGrid() {
  const few = seeds.length <= 60, cell = few ? 40 : 13;
  const parent = document.getElementById("strip"), statusLine = el("p", { class: "said", "aria-live": "polite" }, "Point at a cell, or step through them with the arrow keys; a click or Enter copies the command that runs it again.");
  const width = Math.max(300, Math.min(1500, parent.clientWidth)), columns = Math.floor(width / cell);
  const groups = PAGE.points.map(() => []);
  seeds.forEach((_, row) => groups[PAGE.cells.point[row]].push(row));
  const positions = new Map();
  let height = 0;
  groups.forEach((rows, point) => {
    if (PAGE.points.length > 1) height += 17;
    rows.forEach((row, at) => positions.set(row, [(at % columns) * cell, height + Math.floor(at / columns) * cell]));
    height += Math.ceil(rows.length / columns) * cell + (PAGE.points.length > 1 ? 6 : 0);
  });
  const figure = panel(parent, "Every run", few ? "one cell for each run, with its seed" : "one cell for each run, in order of seeds", width, Math.max(cell, height), `${formatCount(seeds.length)} runs, a cell for each`);
  figure.plot.after(statusLine);
  figure.plot.setAttribute("role", "application");
  figure.plot.setAttribute("aria-label", "Runs by seed; arrow keys move, Enter copies the command");
  const paths = PAGE.outcomes.map(() => ""), letters = [];
  for (const [row, [x, y]] of positions) {
    const outcome = PAGE.cells.outcome[row], m = cell / 2;
    if (few) { paths[outcome] += `M${x + 1} ${y + 1}h${cell - 3}v${cell - 3}h-${cell - 3}z`; letters.push([x, y, PAGE.cells.kind[row], row]); }
    else if (outcome === PASS) paths[PASS] += `M${x + m - 2} ${y + m - 2}h4v4h-4z`;
    else if (outcome === UNKNOWN) paths[UNKNOWN] += `M${x + 2.500} ${y + 2.500}h${cell - 5}v${cell - 5}h-${cell - 5}z`;
    else if (outcome === VIOLATION) { paths[VIOLATION] += `M${x + 0.5} ${y + 0.5}h${cell - 1}v${cell - 1}h-${cell - 1}z`; letters.push([x, y, PAGE.cells.kind[row]]); }
    else paths[outcome] += `M${x + m} ${y + 1}L${x + cell - 1} ${y + cell - 1}H${x + 1}z`;
  }
  const paints = [few ? { fill: "var(--pass-wash)", stroke: "var(--pass)" } : { fill: "var(--lane)" }, { fill: "var(--fail)" }, { fill: "none", stroke: "var(--k5)", "stroke-width": 1.5 }, { fill: "var(--k3)" }, { fill: "var(--k6)" }, { fill: "var(--k5)" }];
  paths.forEach((d, outcome) => { if (d) figure.add("path", { d, ...paints[outcome], "data-outcome": PAGE.outcomes[outcome] }); });
  if (few) for (const [x, y, kind, row] of letters) {
    const outcome = PAGE.cells.outcome[row], ink = outcome === PASS ? "var(--pass)" : outcome === UNKNOWN ? "var(--ink)" : "var(--paper)", seed = String(seeds[row]);
    figure.add("text", { x: x + cell / 2 - 0.5, y: y + 17, "text-anchor": "middle", class: "strong" }, [ "✓", letter(kind), "?", "✕", "✕", "~"][outcome]).style.fill = ink;
    figure.add("text", { x: x + cell / 2 - 0.5, y: y + 31, "text-anchor": "middle" }, seed.length > 5 ? `…${seed.slice(-4)}` : seed).style.fill = ink;
  }
  else if (letters.length <= 4000) for (const [x, y, kind] of letters) figure.add("text", { x: x + cell / 2, y: y + 10, "text-anchor": "middle", class: "strong" }, letter(kind)).style.fill = "var(--paper)";
  let top = 0;
  if (PAGE.points.length > 1) groups.forEach((rows, point) => {
    figure.add("text", { x: 0, y: top + 12, class: "soft" }, `${pointName(point)}: ${formatCount(PAGE.points[point].failed)} of ${formatCount(rows.length)} failed`);
    top += 23 + Math.ceil(rows.length / columns) * cell;
  });
  const legend = el("div", { class: "legend" });
  PAGE.outcomes.forEach((name, outcome) => {
    const total = PAGE.cells.outcome.filter((item) => item === outcome).length;
    if (!total) return;
    const picture = svg("svg", { viewBox: "0 0 22 14", "aria-hidden": "true" });
    picture.append(svg("path", { d: [few ? `M5 1h12v12h-12z` : `M9 5h4v4h-4z`, `M5 1h12v12h-12z`, `M7 3h8v8h-8z`, ...Array(3).fill(few ? `M5 1h12v12h-12z` : `M11 1L17 13H5z`)][outcome], ...paints[outcome] }));
    legend.append(el("span", { class: "item" }, picture, `${name} ${formatCount(total)}`));
  });
  figure.head.append(legend);
  const frame = figure.add("rect", { width: cell, height: cell, fill: "none", stroke: "var(--select-edge)", "stroke-width": 2, visibility: "hidden", "data-mark": "cell" });
  const inOrder = [...positions.keys()];
  let selectedRow = -1;
  function point(row) {
    selectedRow = row;
    const [x, y] = positions.get(row);
    for (const [name, value] of [["x", x], ["y", y], ["visibility", "visible"]]) frame.setAttribute(name, value);
    statusLine.textContent = describeRun(row).filter(Boolean).join("   ");
  }
  async function copyCommand(row) { point(row); statusLine.textContent = `${(await copy(command(row))) ? "copied" : "copy this"}:  ${command(row)}`; }
  function rowUnderPointer(event) {
    const box = figure.plot.getBoundingClientRect(), scale = width / box.width, x = (event.clientX - box.left) * scale, y = (event.clientY - box.top) * scale;
    const row = inOrder.find((item) => { const [a, b] = positions.get(item); return x >= a && x < a + cell && y >= b && y < b + cell; });
    return row ?? -1;
  }
  figure.plot.addEventListener("pointermove", (event) => { const row = rowUnderPointer(event); if (row >= 0) { showTip(event, describeRun(row)); point(row); } else hideTip(); });
  figure.plot.addEventListener("pointerleave", hideTip);
  figure.plot.addEventListener("click", (event) => { const row = rowUnderPointer(event); if (row >= 0) copyCommand(row); });
  figure.plot.addEventListener("keydown", (event) => {
    const offset = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: columns, ArrowUp: -columns }[event.key];
    if (offset) { event.preventDefault(); point(inOrder[Math.max(0, Math.min(inOrder.length - 1, (selectedRow < 0 ? -Math.sign(offset) + (offset > 0 ? 0 : 1) : inOrder.indexOf(selectedRow)) + offset))]); }
    else if (event.key === "Enter" && selectedRow >= 0) { event.preventDefault(); copyCommand(selectedRow); }
  });
}

// Draw failure rates as intervals for one varied value, or as a heat map for two. Further values are pooled.
function drawFailureRates() {
  if (PAGE.points.length < 2) return;
  const parent = document.getElementById("heat"), paths = PAGE.points[0].axes.map(([path]) => path);
  const values = paths.map((_, axis) => [...new Set(PAGE.points.map((point) => point.axes[axis][1]))]);
  const variedAxes = paths.map((path, axis) => [path, axis]).filter(([, axis]) => values[axis].length > 1);
  if (!variedAxes.length) return;
  if (variedAxes.length === 1) { whiskers(parent, variedAxes[0][0]); return; }
  const [[rowPath, rowAxis], [columnPath, columnAxis]] = variedAxes, rows = values[rowAxis], columns = values[columnAxis];
  const left = 150, widthPx = Math.min(150, Math.max(86, 900 / columns.length)), rowHeight = 40, top = 44;
  const added = variedAxes.length > 2 ? `, all values of ${variedAxes.slice(2).map(([path]) => path).join(", ")} together` : "";
  const figure = panel(parent, "Share of failures", `${rowPath} down, ${columnPath} across${added}; below each share its 95% interval`, left + widthPx * columns.length + 10, top + rowHeight * rows.length + 6, `Share of failures by ${rowPath} and ${columnPath}`);
  figure.picture.setAttribute("width", left + widthPx * columns.length + 10);
  figure.picture.style.width = "auto";
  figure.picture.style.maxWidth = "100%";
  figure.add("text", { x: left, y: 12, class: "soft" }, columnPath);
  figure.add("text", { x: 0, y: top - 8, class: "soft" }, rowPath);
  columns.forEach((value, i) => figure.add("text", { x: left + widthPx * (i + 0.5), y: top - 8, "text-anchor": "middle", class: "strong" }, value));
  const cells = rows.map((row) => columns.map((column) => {
    const matching = PAGE.points.filter((point) => point.axes[rowAxis][1] === row && point.axes[columnAxis][1] === column);
    const runs = matching.reduce((sum, item) => sum + item.runs - item.unknown, 0), failed = matching.reduce((sum, item) => sum + item.failed, 0);
    return matching.length === 1 ? { ...matching[0], runs } : { runs, failed, share: runs ? failed / runs : 0, ...wilson(failed, runs) };
  }));
  const maximum = Math.max(0.0001, ...cells.flat().map((item) => item.share));
  rows.forEach((row, r) => {
    figure.add("text", { x: left - 10, y: top + rowHeight * (r + 0.5) + 4, "text-anchor": "end", class: "strong" }, row);
    columns.forEach((_, c) => {
      const item = cells[r][c], x = left + widthPx * c, y = top + rowHeight * r, strong = item.share / maximum;
      figure.add("rect", { x: x + 1, y: y + 1, width: widthPx - 2, height: rowHeight - 2, rx: 2, fill: item.share ? "var(--fail)" : "var(--wash)", "fill-opacity": item.share ? (0.12 + 0.78 * strong).toFixed(2) : 1, "data-mark": "heat" });
      const ink = item.share && strong > 0.55 ? "var(--paper)" : "var(--ink)";
      figure.add("text", { x: x + widthPx / 2, y: y + 17, "text-anchor": "middle", class: "strong" }, item.runs ? share(item.share) : "no run").style.fill = ink;
      if (item.runs) figure.add("text", { x: x + widthPx / 2, y: y + 31, "text-anchor": "middle" }, `${share(item.low)} to ${share(item.high)}`).style.fill = ink;
    });
  });
}
function wilson(hits, runs) {
  if (!runs) return { low: 0, high: 1 };
  const z = 1.959963984540054, p = hits / runs, middle = (p + (z * z) / (2 * runs)) / (1 + (z * z) / runs);
  const half = (z * Math.sqrt((p * (1 - p)) / runs + (z * z) / (4 * runs * runs))) / (1 + (z * z) / runs);
  return { low: hits ? Math.max(0, middle - half) : 0, high: hits === runs ? 1 : Math.min(1, middle + half) };
}
function whiskers(parent, path) {
  const row = 24, left = 160, width = 760, maximum = Math.max(0.0001, ...PAGE.points.map((point) => point.high)), x = (value) => left + (value / maximum) * (width - left - 190);
  const figure = panel(parent, "Share of failures", `by ${path}, with 95% intervals`, width, PAGE.points.length * row + 24, `Share of failures by ${path}`);
  figure.picture.style.maxWidth = `${width}px`;
  PAGE.points.forEach((point, i) => {
    const y = i * row + 14, axis = point.axes.find(([name]) => name === path);
    figure.add("text", { x: left - 10, y: y + 4, "text-anchor": "end", class: "strong" }, axis[1]);
    figure.add("path", { d: `M${left} ${y}H${width - 190}`, stroke: "var(--hair)" });
    figure.add("path", { d: `M${x(point.low).toFixed(1)} ${y}H${x(point.high).toFixed(1)}`, stroke: "var(--fail)", "stroke-width": 2, "data-mark": "heat" });
    figure.add("circle", { cx: x(point.share).toFixed(1), cy: y, r: 4, fill: "var(--fail)" });
    figure.add("text", { x: width - 180, y: y + 4, class: "soft" }, `${share(point.share)} (${share(point.low)} to ${share(point.high)}) of ${formatCount(point.runs - point.unknown)}`);
  });
}

function drawSurvival() {
  const parent = document.getElementById("waits");
  if (!PAGE.survival.length) { parent.append(el("section", { class: "view" }, el("header", {}, el("h2", {}, "Runs to the first failure"), el("p", {}, "no run failed")))); return; }
  const maximum = Math.max(2, PAGE.survival[PAGE.survival.length - 1][0]), left = 44, right = 560, top = 10, bottom = 170;
  const x = logScale(maximum, left, right), y = (value) => bottom - value * (bottom - top);
  const figure = panel(parent, "Runs to the first failure", `share of searches that still found nothing; ${plural(PAGE.waits, "wait")} between failures`, 580, 206, "Share of searches without a failure after a number of runs");
  figure.picture.style.maxWidth = "620px";
  survivalFrame(figure.add, maximum, left, right, top, bottom, x, y, "runs");
  survivalSteps(figure.add, PAGE.survival, maximum, x, y, { stroke: "var(--fail)", "stroke-width": 2, "data-mark": "survival" });
  if (PAGE.median !== null) {
    figure.add("path", { d: `M${x(PAGE.median).toFixed(1)} ${y(0.5)}V${bottom}`, stroke: "var(--ink)", "stroke-dasharray": "2 2" });
    const onLeft = x(PAGE.median) > x(1) + 170;  // the label would leave the picture on the right
    figure.add("text", { x: x(PAGE.median) + (onLeft ? -6 : 6), y: y(0.5) + (onLeft ? 15 : -6), "text-anchor": onLeft ? "end" : "start", class: "strong halo" }, `half within ${plural(PAGE.median, "run")}`);
  }
}

drawRunGrid();
drawFailureRates();
drawSurvival();
document.documentElement.dataset.ready = String(Math.round(performance.now() - began));
