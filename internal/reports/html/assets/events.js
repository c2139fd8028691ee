// Events: operations, faults, leaders and the servers' lines as one list in the order
// of time. An operation stands where it returned.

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
  let text = clientOf(data, i) + ': ' + deed(data, i) + (path ? ', path ' + path : '');
  if (data.flags[i] & STALE) text += ', stale' + (data.lag[i] >= 0 ? ' by ' + milliseconds(data.lag[i]) : '');
  if (data.flags[i] & BROKEN) text += ', contradicts one order';
  return text + ' (' + numberOf(data, i) + ')';
}

// passes tells whether an event fits a filter. Faults and leaders concern every node.
function passes(data, e, filter) {
  if (e.op !== undefined) {
    const notable = data.flags[e.op] || data.outcome[e.op] !== HAPPENED;
    if (filter.operations === 'none' || (filter.operations === 'notable' && !notable)) return false;
  }
  if (e.probe && !filter.probes && !filter.text) return false;
  if (filter.node && e.node !== filter.node && e.type !== 'fault' && e.type !== 'leader') return false;
  if (!filter.text) return true;
  return [textOf(data, e), ...(e.more || [])].some((text) => text.toLowerCase().includes(filter.text));
}
