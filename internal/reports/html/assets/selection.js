// The selection: an operation, or else what a lane showed at the chosen moment. Mouse and keyboard set the same fields
// of the state: op, lane and at.

const TRUE_ORDER = 'true order'; // the name of the top lane

// rowsOf lists the rows of the first key that is shown, from the top, in the form of rowAt.
function rowsOf(scene) {
  const [key] = scene.lanes.keys;
  if (key === undefined) return [];
  return [{ truth: true, key }, ...scene.lanes.lanes.map((lane) => ({ lane, row: lane.rows[0], key }))];
}

const laneNameOf = (found) => (found.truth ? TRUE_ORDER : found.lane.name);

// selectionOf gives what a view has selected, in the form of hit.
function selectionOf(scene, view) {
  const row = rowsOf(scene).find((found) => laneNameOf(found) === view.lane);
  const op = operationAt(scene.data, view.op);
  if (op >= 0) return { ...row, op };
  return row ? stretchAt(scene, row, scene.moment) : null;
}

// selecting gives the changes that select what was found at a moment. Its key is then shown alone.
function selecting(scene, found, at) {
  const { data } = scene;
  const changes = { at: Math.round(at), op: undefined, lane: undefined };
  if (!found) return changes;
  if (scene.lanes.keys.length > 1) changes.key = data.keys[found.key];
  return { ...changes, lane: laneNameOf(found), op: found.op === undefined ? undefined : addressOf(data, found.op) };
}

// revealing gives the changes that select an operation, and bring it into the picture.
function revealing(scene, i) {
  const { data, filter } = scene;
  const changes = { op: addressOf(data, i), lane: undefined };
  if (!scene.lanes.keys.includes(data.key[i])) changes.key = data.keys[data.key[i]];
  if (data.f[i] === READ) {
    if (filter.path >= 0) changes.path = data.paths[data.path[i]];
    if (filter.node !== data.node[i]) changes.node = undefined;
    if (filter.client !== data.process[i]) changes.client = undefined;
  }
  const at = operationEvent(data, i).at, half = (scene.to - scene.from) / 2;
  const isInView = scene.from <= at && at <= scene.to;
  return isInView ? changes : { ...changes, ...period(at - half, at + half) };
}

const period = (from, to) => ({ from: Math.max(0, Math.round(from)), to: Math.round(to) });

// selectingLane gives the changes that select the lane above (-1) or below (1) the selected one.
function selectingLane(scene, direction) {
  const rows = rowsOf(scene);
  if (!rows.length) return {};
  const current = rows.findIndex((row) => scene.found && row.lane === scene.found.lane && row.truth === scene.found.truth);
  const row = rows[Math.min(Math.max(current + direction, 0), rows.length - 1)];
  const isInView = scene.from <= scene.moment && scene.moment <= scene.to;
  return selecting(scene, row, isInView ? scene.moment : (scene.from + scene.to) / 2);
}

// drawnOperations lists the operations of the selected lane, or else of all lanes. Those of the true order are the writes.
function drawnOperations(scene) {
  const writes = () => scene.lanes.keys.flatMap((key) => scene.states[key].op).filter((i) => i >= 0);
  const reads = (lane) => lane.rows.flatMap((row) => [...row.ops]);
  if (scene.found?.truth) return writes();
  if (scene.found?.lane) return reads(scene.found.lane);
  return writes().concat(scene.lanes.lanes.flatMap(reads));
}

// selectingOperation gives the changes that select the previous (-1) or the next (1) operation in the picture.
function selectingOperation(scene, direction) {
  const { data } = scene;
  const eventOf = (i) => operationEvent(data, i);
  const compare = (a, b) => direction * (a.at - b.at || a.op - b.op);
  const current = scene.found?.op === undefined ? { at: scene.moment, op: -direction * Infinity } : eventOf(scene.found.op);
  let next = null;
  for (const event of drawnOperations(scene).map(eventOf)) {
    if (compare(event, current) > 0 && (!next || compare(event, next) < 0)) next = event;
  }
  if (!next) return {};
  return { ...revealing(scene, next.op), lane: state.lane, at: Math.round(next.at) };
}
