// Decodes the delta-encoded columns of the page data `PAGE`, and links trace records to their causes and effects.
function deltaDecode(steps) {
  const values = new Float64Array(steps.length);
  let sum = 0;
  for (let i = 0; i < steps.length; i++) values[i] = sum += steps[i];
  return values;
}

const NODE_COUNT = PAGE.lanes.length;
const MESSAGE = 0, MARK = 1;
const [DELIVERED, DUPLICATE, LOST, CUT, DOWN, CORRUPT, IN_FLIGHT] = [0, 1, 2, 3, 4, 5, 6];

function readMessages(table) {
  const record = deltaDecode(table.record), at = deltaDecode(table.at), size = record.length;
  const sent = new Float64Array(size), source = new Uint16Array(size), target = new Uint16Array(size), cause = new Float64Array(size);
  for (let i = 0; i < size; i++) {
    sent[i] = at[i] - table.took[i];
    source[i] = Math.floor(table.route[i] / NODE_COUNT);
    target[i] = table.route[i] % NODE_COUNT;
    cause[i] = table.cause[i] ? record[i] - table.cause[i] : 0;
  }
  return { size, record, at, sent, source, target, cause, kind: table.kind, fate: table.fate, content: table.content, kinds: table.kinds, fates: table.fates };
}

function readMarks(table) {
  const record = deltaDecode(table.record), at = deltaDecode(table.at);
  const cause = table.cause.map((back, i) => (back ? record[i] - back : 0));
  return { ...table, size: record.length, record, at, cause };
}

const MESSAGES = readMessages(PAGE.messages);
const MARKS = readMarks(PAGE.marks);
const OPS = PAGE.operations;
const clientOpRows = [...OPS.number.keys()].filter((row) => OPS.number[row] >= 0);  // the others are between servers

// An entry is [MESSAGE or MARK, row].
const entryByRecord = new Map();
for (let i = 0; i < MESSAGES.size; i++) entryByRecord.set(MESSAGES.record[i], [MESSAGE, i]);
for (let i = 0; i < MARKS.size; i++) entryByRecord.set(MARKS.record[i], [MARK, i]);

let effectsByRecord = null;
function effectsOf(record) {
  if (!effectsByRecord) {
    effectsByRecord = new Map();
    const add = (cause, entry) => { const list = effectsByRecord.get(cause); if (list) list.push(entry); else effectsByRecord.set(cause, [entry]); };
    for (let i = 0; i < MESSAGES.size; i++) if (MESSAGES.cause[i]) add(MESSAGES.cause[i], [MESSAGE, i]);
    for (let i = 0; i < MARKS.size; i++) if (MARKS.cause[i]) add(MARKS.cause[i], [MARK, i]);
  }
  return effectsByRecord.get(record) || [];
}

const causeOf = ([table, row]) => (table === MESSAGE ? MESSAGES.cause[row] : MARKS.cause[row]);
const recordOf = ([table, row]) => (table === MESSAGE ? MESSAGES.record[row] : MARKS.record[row]);
const timeOf = ([table, row]) => (table === MESSAGE ? MESSAGES.at[row] : MARKS.at[row]);
const content = (number) => (number < 0 ? "" : PAGE.contents[number]);

function nameOf([table, row]) {
  if (table === MARK) return `${PAGE.lanes[MARKS.node[row]].name}: ${MARKS.labels[MARKS.label[row]]}`;
  return `${MESSAGES.kinds[MESSAGES.kind[row]].name}  ${PAGE.lanes[MESSAGES.source[row]].name} → ${PAGE.lanes[MESSAGES.target[row]].name}`;
}

// Return the chain of causes of a record, nearest first.
function causesOf(entry, maximum = 200) {
  const chain = [];
  for (let at = entry; chain.length < maximum;) {
    const cause = causeOf(at);
    at = cause ? entryByRecord.get(cause) : undefined;
    if (!at) return { chain, omittedCause: cause && chain.length < maximum ? cause : 0 };
    chain.push(at);
  }
  return { chain, omittedCause: 0 };
}

// Return the first row at or after a time. Rows are sorted by time.
function lowerBound(times, ticks) {
  let low = 0, high = times.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (times[middle] < ticks) low = middle + 1; else high = middle;
  }
  return low;
}

const maxLatency = MESSAGES.size ? PAGE.messages.took.reduce((maximum, latency) => Math.max(maximum, latency), 0) : 0;
const causalRecords = new Set(PAGE.story.map((line) => line.record));
const violationRecord = Number(document.querySelector("#story .seen button")?.dataset.record ?? 0);
const opRow = new Map(OPS.number.map((number, row) => [number, row]));
