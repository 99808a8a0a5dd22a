// Shows each node's fields at the cursor, and what a record changed. Only a run that was recorded with its states has them.
const FIELDS = { ...PAGE.fields, at: deltaDecode(PAGE.fields.at) };
const fieldRows = PAGE.lanes.map(() => new Map());  // for each node: field -> its rows, in order
const changesByRecord = new Map(), previousRow = [];
for (let i = 0; i < FIELDS.at.length; i++) {
  const own = fieldRows[FIELDS.node[i]];
  if (!own.has(FIELDS.field[i])) own.set(FIELDS.field[i], []);
  previousRow[i] = own.get(FIELDS.field[i]).at(-1);
  own.get(FIELDS.field[i]).push(i);
  if (!changesByRecord.has(FIELDS.record[i])) changesByRecord.set(FIELDS.record[i], []);
  changesByRecord.get(FIELDS.record[i]).push(i);
}
const fieldValue = (row) => (row === undefined || FIELDS.value[row] < 0 ? "(unset)" : FIELDS.texts[FIELDS.value[row]]);
const fieldsAreKnown = (ticks) => FIELDS.at.length > 0 && (FIELDS.known_until === null || ticks < FIELDS.known_until);

function describeChanges(entry) {
  if (!fieldsAreKnown(timeOf(entry))) return [];
  const changed = changesByRecord.get(recordOf(entry)) || [];
  if (!changed.length) return entry[0] === MESSAGE && MESSAGES.fate[entry[1]] <= DUPLICATE ? [el("h3", {}, "it changed no field")] : [];
  const text = (row) => FIELDS.texts[FIELDS.summary[row]] || `${FIELDS.texts[FIELDS.field[row]]}: ${fieldValue(previousRow[row])} → ${fieldValue(row)}`;
  return [el("h3", {}, `what it changed in ${PAGE.lanes[FIELDS.node[changed[0]]].name}`), el("ul", { class: "changed user" }, ...changed.map((row) => el("li", {}, text(row))))];
}

let showFields = () => {};
function addFields() {
  if (!FIELDS.at.length) return;
  const note = el("span", { class: "soft" }), grid = el("div", { class: "nodes" });
  viewsNode.append(el("section", { class: "fields", id: "fields" }, el("h2", {}, "Fields of each node ", note), grid));
  const cards = PAGE.lanes.map((lane, node) => {
    const card = el("details", { open: !lane.client && (LAYERS.length ? PAGE.story.some((line) => line.node === lane.name) : node < 8), "data-node": lane.name, on: { toggle: () => fill(node) } }, el("summary", { class: "user" }, lane.part ? `${lane.layer}/${lane.part} ${lane.name}` : lane.name), el("dl"));
    if (fieldRows[node].size) grid.append(card);
    return card;
  });
  let shownAt = null;
  function fill(node) {
    if (!cards[node].open || shownAt === null) return;
    const end = lowerBound(FIELDS.at, Math.floor(shownAt) + 1), current = [];
    for (const own of fieldsAreKnown(shownAt) ? fieldRows[node].values() : []) {
      const row = own[lowerBound(own, end) - 1];
      if (row !== undefined && FIELDS.value[row] >= 0) current.push(row);
    }
    const changes = (row) => fieldRows[node].get(FIELDS.field[row]).length > 1;
    current.sort((a, b) => changes(b) - changes(a));  // constants last
    const newest = Math.max(...current.map((row) => FIELDS.at[row]));
    const cells = current.flatMap((row) => [el("dt", { class: "user" }, FIELDS.texts[FIELDS.field[row]]), el("dd", { class: FIELDS.at[row] === newest ? "user newest" : "user", title: `since ${formatInstant(FIELDS.at[row], 1e3)}` }, fieldValue(row))]);
    cards[node].lastChild.replaceChildren(...(cells.length ? cells : [el("dt", {}, fieldsAreKnown(shownAt) ? "down" : "not recorded")]));
  }
  showFields = () => {
    const at = axis.cursor ?? (selected ? timeOf(selected) : shownAt ?? PAGE.view.violation ?? PAGE.end);
    if (at === shownAt) return;
    shownAt = at;
    note.textContent = `at ${formatInstant(at, 1e3)}; the latest change is bold, and values are cut after ${FIELDS.value_max} characters`;
    cards.forEach((_, node) => fill(node));
  };
  showFields();
}
