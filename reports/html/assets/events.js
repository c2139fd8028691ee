// Events: operations, faults, leaders and the servers' lines as one list in the order
// of time. An operation stands where it returned.

const QUOTED = { 'step-down': 'gave up its role', 'take-over': 'took over', fatal: 'fatal', rare: 'rare line' };

function operationEvent(data, i) {
  return { at: data.took[i] < 0 ? data.call[i] : end(data, i), node: data.nodes[data.node[i]] || '', op: i };
}

function faultEvents(data, f) {
  const name = [f.name, ...(f.targets || [])].join(' ');
  const events = [{ at: f.from, node: '', type: 'fault', text: 'fault begins: ' + name }];
  if (f.to > f.from && f.to < data.end) events.push({ at: f.to, node: '', type: 'fault', text: 'fault ends: ' + name });
  return events;
}

function eventsOf(data, logs) {
  const events = data.faults.flatMap((f) => faultEvents(data, f));
  for (const change of data.leaderChanges) events.push({ ...change, type: 'leader' });
  for (let i = 0; i < data.count; i++) events.push(operationEvent(data, i));
  for (const entry of logs.entries) events.push({ ...entry, type: 'log' });
  return events.sort((a, b) => a.at - b.at);
}

function textOf(data, e) {
  if (e.op === undefined) return e.text;
  const i = e.op, path = data.paths[data.path[i]];
  let text = 'client ' + data.process[i] + ': ' + deed(data, i) + (path ? ', path ' + path : '');
  if (data.flags[i] & STALE) text += ', stale' + (data.lag[i] >= 0 ? ' by ' + milliseconds(data.lag[i]) : '');
  if (data.flags[i] & BROKEN) text += ', contradicts one order';
  return text;
}

// passes tells whether an event fits a filter. Faults and leaders concern every node.
function passes(data, e, filter) {
  if (e.op !== undefined) {
    const notable = data.flags[e.op] || data.outcome[e.op] !== HAPPENED;
    if (filter.operations === 'none' || (filter.operations === 'notable' && !notable)) return false;
  }
  if (filter.node && e.node !== filter.node && e.type !== 'fault' && e.type !== 'leader') return false;
  if (!filter.text) return true;
  return [textOf(data, e), ...(e.more || [])].some((text) => text.toLowerCase().includes(filter.text));
}

// outline gives the few events that tell the nth episode.
function outline(data, logs, n) {
  const episode = data.episodes[n];
  const wrong = [];
  for (let i = 0; i < data.count; i++) {
    if (!data.flags[i]) continue;
    const e = operationEvent(data, i);
    const onPath = episode.path < 0 || data.path[i] === episode.path;
    if (onPath && e.node === episode.node && e.at > episode.from - 1 && e.at < episode.to + 1) wrong.push(e);
  }
  wrong.sort((a, b) => a.at - b.at);
  const what = (e) => (data.flags[e.op] & STALE ? 'stale read' : 'wrong read');
  const events = data.faults.filter((f) => episode.faults.some((at) => Math.abs(at - f.from) < 1)).flatMap((f) => faultEvents(data, f));
  if (episode.successor) events.push({ ...episode.successor, type: 'leader' });
  if (wrong.length > 1) events.push({ ...wrong[0], label: 'first ' + what(wrong[0]) });
  if (wrong.length) events.push({ ...wrong.at(-1), label: 'last ' + what(wrong.at(-1)) });
  for (const quote of logs.quotes[n] || []) events.push({ ...quote, type: 'log', label: QUOTED[quote.kind] });
  return events.sort((a, b) => a.at - b.at);
}
