// Draws throughput, latency and message counts, recomputed for the visible window. Active faults are shaded.
function addMeasures() {
  const figure = view("Measures", PAGE.faults.some((fault) => !fault.skipped) ? "shaded where a fault was active" : "", "measures", "Operations per second, latency quantiles and messages over time");
  const charts = [];
  if (clientOpRows.length) charts.push(throughputChart, latencyChart, openOperationsChart);
  if (MESSAGES.size) charts.push(trafficChart, inFlightChart);
  if (!charts.length) { figure.section.remove(); return; }
  const CHART_HEIGHT = 46, GAP = 18;
  let values = [];
  figure.plot.tooltipLines = (row) => values[row](axis.cursor ?? axis.since);
  VIEWS.push({ draw() {
    const plot = figure.plot;
    plot.begin(charts.length * (CHART_HEIGHT + GAP), false);
    shadeFaultPeriods(plot);
    drawBackground(plot);
    values = charts.map((chart, number) => chart(plot, number * (CHART_HEIGHT + GAP) + GAP - 6));
    charts.forEach((_, number) => { const y = number * (CHART_HEIGHT + GAP) + GAP + CHART_HEIGHT / 2; plot.hit(axis.left, y, axis.width, y, number, CHART_HEIGHT / 2); });
  } });

  function buckets() {
    const size = Math.max(20, Math.min(160, Math.floor((axis.width - axis.left) / 7)));
    return { size, width: axis.span / size, of: (at) => Math.floor((at - axis.since) / (axis.span / size)) };
  }
  function drawFrame(plot, top, title, maximum, unit) {
    plot.add("back", "path", { d: `M${axis.left} ${top + CHART_HEIGHT}H${axis.width}`, stroke: "var(--lane)" });
    laneLabel(plot, top + CHART_HEIGHT - 12, title, { class: "strong" });
    laneLabel(plot, top + CHART_HEIGHT, unit, { class: "soft" });
    if (maximum !== null) plot.text(axis.left - 8, top + 8, maximum, { anchor: "end", class: "faint" });
  }
  function drawSteps(plot, counts, maximum, top, paint) {
    const b = buckets(), y = (value) => (top + CHART_HEIGHT - (value / maximum) * CHART_HEIGHT).toFixed(1);
    let d = `M${axis.left} ${top + CHART_HEIGHT}`;
    counts.forEach((value, i) => { d += `V${y(value)}H${axis.x(axis.since + (i + 1) * b.width).toFixed(1)}`; });
    plot.path(paint.fill ? `${d}V${top + CHART_HEIGHT}Z` : d, { ...paint, mark: "measure" });
  }
  function throughputChart(plot, top) {
    const b = buckets(), ok = new Array(b.size).fill(0), bad = new Array(b.size).fill(0);
    for (const i of clientOpRows) {
      const at = OPS.took[i] < 0 ? OPS.at[i] : OPS.at[i] + OPS.took[i], bucket = b.of(at);
      if (bucket >= 0 && bucket < b.size) (OPS.outcome[i] === OK ? ok : bad)[bucket] += 1;
    }
    const all = ok.map((value, i) => value + bad[i]), maximum = Math.max(1, ...all), rate = (value) => Number((value / (b.width / 1e6)).toPrecision(2));
    drawSteps(plot, all, maximum, top, { fill: "fail" });
    drawSteps(plot, ok, maximum, top, { fill: "k4" });
    drawFrame(plot, top, "operations", formatCount(rate(maximum)), "ended per s");
    return (at) => { const i = b.of(at); return ["operations ended", `${formatCount(rate(ok[i] || 0))} per s ok, ${formatCount(rate(bad[i] || 0))} per s failed or unknown`]; };
  }
  function latencyChart(plot, top) {
    const b = buckets(), took = Array.from({ length: b.size }, () => []);
    for (const i of clientOpRows) {
      const bucket = b.of(OPS.at[i] + OPS.took[i]);
      if (OPS.took[i] >= 0 && bucket >= 0 && bucket < b.size) took[bucket].push(OPS.took[i]);
    }
    for (const samples of took) samples.sort((p, q) => p - q);
    const at = (samples, share) => (samples.length ? samples[Math.min(samples.length - 1, Math.floor(share * samples.length))] : null);
    const quantiles = [0.5, 0.99].map((share) => took.map((samples) => at(samples, share)));
    const every = quantiles.flat().filter((value) => value !== null), low = Math.max(1, Math.min(...every, 1e9)), high = Math.max(low * 10, ...every);
    const from = Math.log10(low), y = (value) => top + CHART_HEIGHT - ((Math.log10(Math.max(value, 1)) - from) / (Math.log10(high) - from)) * CHART_HEIGHT;
    for (let power = Math.ceil(from); power <= Math.log10(high); power++) {
      plot.add("back", "path", { d: `M${axis.left} ${y(10 ** power).toFixed(1)}H${axis.width}`, stroke: "var(--hair)" });
      if (y(10 ** power) > top + 10 && y(10 ** power) < top + CHART_HEIGHT - 22) plot.text(axis.left + 4, y(10 ** power) - 2, formatTime(10 ** power, 0), { class: "faint halo" });
    }
    quantiles.forEach((values, number) => {
      values.forEach((value, i) => {
        if (value === null) return;
        const x1 = axis.x(axis.since + i * b.width), x2 = axis.x(axis.since + (i + 1) * b.width);
        plot.line(x1, y(value), x2, y(value), { color: number ? "k1" : "k0", width: number ? 1.2 : 2, mark: "measure" });
        if (number && quantiles[0][i] !== null) plot.line((x1 + x2) / 2, y(quantiles[0][i]), (x1 + x2) / 2, y(value), { color: "k1", width: 1, alpha: 0.4 });
      });
    });
    drawFrame(plot, top, "latency", every.length ? formatTime(high, 0) : null, "p50, p99 (log)");
    return (ticks) => { const i = b.of(ticks); return ["latency of operations", `p50 ${formatLatency(quantiles[0][i])}`, `p99 ${formatLatency(quantiles[1][i])}`]; };
  }
  function formatLatency(value) { return value === null || value === undefined ? "none ended" : formatTime(value); }
  function openOperationsChart(plot, top) {
    const b = buckets(), counts = new Array(b.size).fill(0);
    for (const i of clientOpRows) {
      if (OPS.took[i] < 0) continue;
      const from = Math.max(0, b.of(OPS.at[i])), to = Math.min(b.size - 1, b.of(OPS.at[i] + OPS.took[i]));
      for (let k = from; k <= to; k++) counts[k] += Math.min(1, (Math.min(OPS.at[i] + OPS.took[i], axis.since + (k + 1) * b.width) - Math.max(OPS.at[i], axis.since + k * b.width)) / b.width);
    }
    const maximum = Math.max(1, ...counts);
    drawSteps(plot, counts, maximum, top, { fill: "k6", alpha: 0.5 });
    drawFrame(plot, top, "waiting", Number(maximum.toFixed(1)), "open operations");
    return (at) => ["operations open", `${Number((counts[b.of(at)] || 0).toFixed(2))} on average`];
  }
  // Use the precomputed buckets, unless the window is narrow and the page holds every message.
  function messageCounts() {
    const { sent, lost, flying: inFlight, width } = PAGE.series, b = buckets();
    if (MESSAGES.size < PAGE.messages.total || b.width >= width) {
      const from = Math.max(0, Math.floor(axis.since / width)), to = Math.min(sent.length, Math.ceil(axis.until / width) + 1);
      return { from: from * width, width, sent: sent.slice(from, to), lost: lost.slice(from, to), inFlight: inFlight.slice(from, to) };
    }
    const fine = { from: axis.since, width: b.width, sent: new Array(b.size).fill(0), lost: new Array(b.size).fill(0), inFlight: new Array(b.size).fill(0) };
    const inside = (bucket) => bucket >= 0 && bucket < b.size, last = lowerBound(MESSAGES.at, axis.until + maxLatency + 1);
    for (let i = lowerBound(MESSAGES.at, axis.since); i < last; i++) {
      const began = b.of(MESSAGES.sent[i]), ended = b.of(MESSAGES.at[i]);
      if (inside(began)) fine.sent[began] += 1;
      if (inside(ended) && MESSAGES.fate[i] > DUPLICATE) fine.lost[ended] += 1;
      for (let k = Math.max(0, began); k < Math.min(b.size, ended); k++) fine.inFlight[k] += 1;
    }
    return fine;
  }
  function trafficChart(plot, top) {
    const series = messageCounts(), maximum = series.sent.reduce((a, b) => Math.max(a, b), 1), rate = (value) => Number((value / (series.width / 1e6)).toPrecision(3));
    drawSeries(plot, series, series.sent, maximum, top, { color: "k7", width: 1.2 });
    drawSeries(plot, series, series.lost, maximum, top, { fill: "k1", alpha: 0.8 });
    drawFrame(plot, top, "messages", formatCount(rate(maximum)), "sent, lost per s");
    return (at) => { const i = Math.floor((at - series.from) / series.width); return ["messages", `${formatCount(rate(series.sent[i] || 0))} per s sent`, `${formatCount(rate(series.lost[i] || 0))} per s lost`]; };
  }
  function inFlightChart(plot, top) {
    const series = messageCounts(), maximum = series.inFlight.reduce((a, b) => Math.max(a, b), 1);
    drawSeries(plot, series, series.inFlight, maximum, top, { fill: "k4", alpha: 0.6 });
    drawFrame(plot, top, "in flight", formatCount(maximum), "messages");
    return (at) => ["messages in flight", formatCount(series.inFlight[Math.floor((at - series.from) / series.width)] || 0)];
  }
  function drawSeries(plot, series, counts, maximum, top, paint) {
    const y = (value) => (top + CHART_HEIGHT - (value / maximum) * CHART_HEIGHT).toFixed(1);
    let d = `M${axis.x(series.from).toFixed(1)} ${top + CHART_HEIGHT}`;
    counts.forEach((value, i) => { d += `V${y(value)}H${axis.x(series.from + (i + 1) * series.width).toFixed(1)}`; });
    plot.path(paint.fill ? `${d}V${top + CHART_HEIGHT}Z` : d, { ...paint, mark: "measure" });
  }
}
