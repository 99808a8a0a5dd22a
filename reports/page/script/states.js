// Draws each server's role and term as a band, with a progress counter such as the commit index below it.
function addStates() {
  if (!PAGE.bands.length) return;
  const role = PAGE.bands.find((band) => band.words), numbers = PAGE.bands.filter((band) => !band.words);
  const termBand = numbers.find((band) => ["term", "view", "round"].includes(band.name)), progress = numbers.find((band) => band !== termBand);
  const top = [role && "role", termBand && termBand.name].filter(Boolean).join(" and ");
  const description = [top, progress && `${top ? "below: " : ""}${progress.name}, as it is at the right edge`].filter(Boolean).join("; ");
  const servers = [...new Set(PAGE.bands.flatMap((band) => band.tracks.map((track) => track.node)))].sort((a, b) => a - b);
  const changing = new Set([...numbers.flatMap((band) => band.tracks).filter((track) => track.at.length > 1 || !LAYERS.length), ...(role ? role.tracks.filter(changesRole) : [])].map((track) => track.node));
  const nodes = servers.filter((node) => changing.has(node)), steady = servers.length - nodes.length;
  if (!nodes.length) return;
  const figure = view("State of each server", description + (steady ? `; not shown: ${plural(steady, "server")} whose state never changes` : ""), "states", `State of each server over time: ${description}`);
  const roleNames = role ? [...new Set(role.tracks.filter((track) => changing.has(track.node)).flatMap((track) => track.value))].filter(Boolean).sort() : [];
  const color = (roleName) => (roleName === "leader" ? "k0" : roleName === "candidate" ? "k5" : roleName === "follower" ? "lane" : `k${(roleNames.indexOf(roleName) + 2) % 8}`);
  const track = (band, node) => band && band.tracks.find((item) => item.node === node);
  const maximum = progress ? progress.tracks.reduce((top, item) => Math.max(top, ...item.value), 1) : 1;
  figure.plot.tooltipLines = (node) => [PAGE.lanes[node].name, ...PAGE.bands.map((band) => { const item = track(band, node); return item ? `${band.name}: ${valueAt(item, axis.cursor ?? axis.since) ?? "?"}` : ""; })];
  addFolding(figure.plot);
  VIEWS.push({ draw() {
    const plot = figure.plot, band = role || termBand ? 15 : 0, line = progress ? 17 : 0, row = band + line + 5;
    const rows = rowsByLayer(nodes), heightOf = (layer) => (layer ? 17 : row);
    const shownRoles = new Set(rows.flatMap((item) => (item.layer ? [] : track(role, item.nodes[0])?.value ?? [])));
    figure.legend.replaceChildren(...roleNames.filter((roleName) => shownRoles.has(roleName)).map((roleName) => swatch(color(roleName), roleName)));
    plot.begin(rows.reduce((sum, item) => sum + heightOf(item.layer), 0), false);
    drawBackground(plot);
    let bottom = 0;
    rows.forEach(({ layer, nodes: members }) => {
      const top = bottom, node = members[0];
      bottom += heightOf(layer);
      if (layer) {
        layerLabel(plot, layer, top + 12);
        if (members.length) plot.text(axis.left + 4, top + 12, `${plural(members.length, "server")} folded`, { class: "soft" });
        return;
      }
      nodeLabel(plot, top + 12, node, { class: "strong" });
      drawBand(plot, node, top + 1, band - 2);
      if (progress) drawLine(plot, track(progress, node), top + band + 2, line - 3);
      for (const gap of PAGE.lanes[node].gaps) {
        if (gap.until < axis.since || gap.since > axis.until) continue;
        const a = axis.x(gap.since), b = axis.x(gap.until);
        const cover = gap.why === "pause" ? 0.5 : 1;  // a paused server keeps its state
        plot.add("marks", "rect", { x: a.toFixed(1), y: top + 1, width: Math.max(1, b - a).toFixed(1), height: row - 6, fill: "var(--paper)", "fill-opacity": cover, "data-mark": "cover" });
        plot.add("marks", "rect", { x: a.toFixed(1), y: top + 1, width: Math.max(1, b - a).toFixed(1), height: row - 6, fill: "url(#hatch-down)", "data-mark": "gap" });
      }
      plot.hit(axis.left, top + row / 2, axis.width, top + row / 2, node, row / 2);
    });
  } });

  function drawBand(plot, node, y, heightPx) {
    const roles = track(role, node), terms = track(termBand, node);
    const cuts = [...(roles ? roles.at : []), ...(terms ? terms.at : [])].filter((at) => at > axis.since && at < axis.until);
    const edges = [axis.since, ...[...new Set(cuts)].sort((a, b) => a - b), axis.until];
    let segment = null;
    const flush = () => {
      if (!segment) return;
      const a = axis.x(segment.from), b = axis.x(segment.to), fill = roles ? color(segment.roleName) : "lane";
      const former = segment.roleName ? "" : formerRole(roles, segment.from);
      if (segment.roleName || !roles) plot.rect(a, y, b - a, heightPx, { fill, alpha: fill === "lane" ? 0.55 : 0.85, mark: "state" });
      else if (former) plot.rect(a, y + 0.5, b - a, heightPx - 1, { color: color(former), dash: "4 2", mark: "former" });
      const label = [segment.roleName || (former && `was ${former}`), segment.term === undefined ? "" : segment.term].filter((item) => item !== "" && item !== null).join(" ");
      if (terms && b - a > 3) plot.add("marks", "path", { d: `M${a.toFixed(1)} ${y}v${heightPx}`, stroke: "var(--paper)" });
      // The label must end before the node goes down.
      const gap = PAGE.lanes[node].gaps.find((item) => item.until > segment.from && item.since < segment.to), room = (gap ? Math.min(b, axis.x(gap.since)) : b) - Math.max(a, axis.left);
      const shown = room > textWidth(label) + 6 ? label : room > textWidth(String(segment.term ?? "")) + 4 ? String(segment.term ?? "") : "";
      if (shown) plot.text(Math.max(a, axis.left) + 4, y + 10, shown, { layer: "marks", color: fill === "lane" || !roles || !segment.roleName ? "ink" : "paper" });
    };
    for (let i = 0; i + 1 < edges.length; i++) {
      const roleName = roles ? valueAt(roles, edges[i]) || "" : "", term = terms ? valueAt(terms, edges[i]) : undefined;
      if (segment && segment.roleName === roleName && segment.term === term) { segment.to = edges[i + 1]; continue; }
      flush();
      segment = { from: edges[i], to: edges[i + 1], roleName, term };
    }
    flush();
  }
  function drawLine(plot, item, top, heightPx) {
    if (!item) return;
    const y = (value) => (top + heightPx - (value / maximum) * heightPx).toFixed(1);
    const first = Math.max(0, lowerBound(item.at, axis.since) - 1), last = Math.min(item.at.length, lowerBound(item.at, axis.until) + 1);
    let d = "";
    for (let i = first; i < last; i++) {
      const x = Math.max(axis.left, axis.x(item.at[i])).toFixed(1);
      d += d ? `H${x}V${y(item.value[i])}` : `M${x} ${y(item.value[i])}`;
    }
    if (!d) return;
    d += `H${Math.min(axis.width, axis.x(PAGE.end)).toFixed(1)}`;
    plot.path(d, { color: "k2", width: 1.3, mark: "progress" });
    const value = valueAt(item, axis.until);
    if (value !== null) plot.text(axis.left - 8, top + heightPx, formatCount(value), { anchor: "end", class: "soft" });
  }
}

// Whether a server has more than one role while it is up. No role counts as one.
function changesRole(track) {
  const isDown = (at) => PAGE.lanes[track.node].gaps.some((gap) => gap.why !== "pause" && gap.since <= at && at < gap.until);
  return new Set(track.value.filter((_, i) => !isDown(track.at[i]))).size > 1;
}

// Return the previous role of a node that now has none, such as a deposed leader.
function formerRole(roles, ticks) {
  if (!roles) return "";
  for (let i = lowerBound(roles.at, ticks + 1) - 1; i >= 0; i--) if (roles.value[i]) return roles.value[i];
  return "";
}

function valueAt(track, ticks) {
  let i = lowerBound(track.at, ticks + 1) - 1;
  return i < 0 ? null : track.value[i];
}
