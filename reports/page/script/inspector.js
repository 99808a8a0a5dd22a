// The inspector panel, which describes the selected message or event with its causes and effects.
const inspectorNode = document.getElementById("inspector");

function resetInspector() {
  inspectorNode.replaceChildren(el("h2", {}, "Selected"), el("p", { class: "soft" }, "Click an arrow, a dot, an operation or a step of the causal trace; or press "),
    el("p", { class: "soft" }, el("kbd", {}, "n"), " for the next message and ", el("kbd", {}, "c"), " for its cause."));
}

function rows(...pairs) {
  const list = el("dl");
  for (const [name, text] of pairs) if (text !== "" && text !== undefined) list.append(el("dt", {}, name), el("dd", { class: "user" }, text));
  return list;
}

function inspect(entry, keepUrl) {
  selected = entry;
  chain = new Set(entry ? [recordOf(entry), ...causesOf(entry).chain.map(recordOf), ...effectsOf(recordOf(entry)).map(recordOf)] : []);
  highlightTraceLine(entry ? recordOf(entry) : 0);
  scheduleRedraw();
  if (!entry) { resetInspector(); if (!keepUrl) saveToUrl(); return; }
  const [table, row] = entry;
  const head = el("h2", { class: "user" }, nameOf(entry));
  const about = table === MESSAGE
    ? rows(["sent", formatInstant(MESSAGES.sent[row], 1e3)], [MESSAGES.fate[row] > DUPLICATE ? "ended" : "arrived", `${formatInstant(MESSAGES.at[row], 1e3)}, after ${formatTime(MESSAGES.at[row] - MESSAGES.sent[row])}`], ["fate", MESSAGES.fates[MESSAGES.fate[row]]], ["contents", content(MESSAGES.content[row])], ["record", String(MESSAGES.record[row])])
    : rows(["at", formatInstant(MARKS.at[row], 1e3)], ["contents", content(MARKS.content[row])], ["record", String(MARKS.record[row])]);
  const { chain: causes, omittedCause } = causesOf(entry), effects = effectsOf(recordOf(entry));
  inspectorNode.replaceChildren(head, about, ...describeChanges(entry));
  showFields();
  if (causes.length || omittedCause) inspectorNode.append(el("h3", {}, "because of, nearest first"), entryList(causes.slice(0, 12), causes.length - 12));
  if (omittedCause) inspectorNode.append(el("p", { class: "soft" }, `before that: record ${omittedCause}, which is not in this page`));
  if (effects.length) inspectorNode.append(el("h3", {}, `what followed at once (${effects.length})`), entryList(effects.slice(0, 12), effects.length - 12));
  if (!keepUrl) saveToUrl();
}

function entryList(entries, more) {
  const list = el("ul", { class: "walk" });
  for (const entry of entries)
    list.append(el("li", {}, el("button", { type: "button", on: { click: () => { inspect(entry); reveal(timeOf(entry)); } } }, el("span", { class: "soft" }, `${formatInstant(timeOf(entry), 1e3)}  `), nameOf(entry))));
  if (more > 0) list.append(el("li", { class: "soft" }, `and ${more} more`));
  return list;
}

function inspectOperation(row) {
  selected = null;
  chain = new Set();
  const took = OPS.took[row] < 0 ? "never returned" : `${formatInstant(OPS.at[row] + OPS.took[row], 1e3)}, after ${formatTime(OPS.took[row])}`;
  inspectorNode.replaceChildren(el("h2", { class: "user" }, OPS.texts[OPS.text[row]]), rows(["client", PAGE.lanes[OPS.client[row]].name], ["key", OPS.keys[OPS.key[row]]], ["outcome", OPS.outcomes[OPS.outcome[row]]],
    ["called", formatInstant(OPS.at[row], 1e3)], ["returned", took], ["number", OPS.number[row] < 0 ? "" : String(OPS.number[row])]));
  scheduleRedraw();
}

function highlightTraceLine(record) {
  for (const button of document.querySelectorAll("#story button")) button.setAttribute("aria-current", String(Number(button.dataset.record) === record));
}

for (const button of document.querySelectorAll("#story button"))
  button.addEventListener("click", () => {
    const record = Number(button.dataset.record), line = PAGE.story.find((item) => item.record === record), entry = entryByRecord.get(record);
    if (entry) inspect(entry); else { inspect(null); highlightTraceLine(record); }
    reveal(line.at);
    axis.cursor = line.at;
    placeCursor();
  });

// Select the next message in the window, or the first if nothing is selected.
function step(direction) {
  const now = selected && selected[0] === MESSAGE ? selected[1] : direction > 0 ? lowerBound(MESSAGES.at, axis.since) - 1 : lowerBound(MESSAGES.at, axis.until);
  for (let i = now + direction; i >= 0 && i < MESSAGES.size; i += direction)
    if (!isHidden(i) && (!searchMatches || searchMatches.has(MESSAGES.record[i]))) { inspect([MESSAGE, i]); reveal(MESSAGES.at[i]); return; }
}
function toCause() { if (!selected) return; const { chain: causes } = causesOf(selected); if (causes.length) { inspect(causes[0]); reveal(timeOf(causes[0])); } }
function toEffect() { if (!selected) return; const effects = effectsOf(recordOf(selected)); if (effects.length) { inspect(effects[0]); reveal(timeOf(effects[0])); } }

function search(query) {
  const wanted = query.trim().toLowerCase();
  if (!wanted) { searchMatches = null; scheduleRedraw(); return; }
  const has = (text) => text.toLowerCase().includes(wanted);
  searchMatches = new Set();
  const kinds = MESSAGES.kinds.map((kind) => has(kind.name)), nodes = PAGE.lanes.map((lane) => has(lane.name)), texts = PAGE.contents.map(has), labels = MARKS.labels.map(has);
  for (let i = 0; i < MESSAGES.size; i++) if (kinds[MESSAGES.kind[i]] || nodes[MESSAGES.source[i]] || nodes[MESSAGES.target[i]] || (MESSAGES.content[i] >= 0 && texts[MESSAGES.content[i]])) searchMatches.add(MESSAGES.record[i]);
  for (let i = 0; i < MARKS.size; i++) if (labels[MARKS.label[i]] || (MARKS.content[i] >= 0 && texts[MARKS.content[i]])) searchMatches.add(MARKS.record[i]);
  inspectorNode.replaceChildren(el("h2", {}, "Search"), el("p", {}, `${plural(searchMatches.size, "record")} with “${wanted}”. `, el("kbd", {}, "n"), " steps through the messages."));
  scheduleRedraw();
}
