// Stories: what there is to say of an operation or of a stretch. All texts that
// come from the history go into text nodes, never into markup.

function element(tag, text, name) {
  const e = document.createElement(tag);
  if (text !== undefined) e.textContent = text;
  if (name) e.className = name;
  return e;
}

const deed = (data, i) => data.names.deeds[data.deed[i]];
const versionWord = (data, key) => (data.names.hasMessages[key] ? 'offset' : 'version');
const clientOf = (data, i) => data.names.clients[data.process[i]];

function milliseconds(us) {
  const ms = us / 1000;
  return (ms >= 100 ? ms.toFixed(0) : ms >= 1 ? ms.toFixed(1) : ms.toFixed(3)) + ' ms';
}

function plural(n, word) { return n + ' ' + word + (n === 1 ? '' : 's'); }

function spanOf(data, i) {
  const called = 'called ' + clock(data, data.call[i], 6);
  if (data.took[i] < 0) return called + ', never returned';
  return called + ', returned ' + clock(data, end(data, i), 6) + ' (' + milliseconds(data.took[i]) + ')';
}

function stalenessOf(data, i) {
  const missed = data.missed[i];
  const text = 'Stale' + (data.lag[i] >= 0 ? ' by ' + milliseconds(data.lag[i]) : '') + ', and ' + plural(data.behind[i], data.names.hasMessages[data.key[i]] ? 'message' : 'version') + ' behind.';
  if (missed < 0) return text;
  return text + ' It began after ' + clientOf(data, missed) + ' had completed ' + deed(data, missed) + ' (' + numberOf(data, missed) + ').';
}

// storyOf tells all of an operation.
function storyOf(data, i) {
  const out = [element('p')];
  out[0].append(element('b', deed(data, i)), ' (' + numberOf(data, i) + ')');
  let who = clientOf(data, i);
  if (data.node[i] > 0) who += ' through ' + data.nodes[data.node[i]];
  if (data.paths[data.path[i]]) who += ', path ' + data.paths[data.path[i]];
  if (data.version[i] !== -1) who += ', ' + versionWord(data, data.key[i]) + ' ' + data.version[i];
  out.push(element('p', who));
  if (data.timed) out.push(element('p', spanOf(data, i)));
  if (data.flags[i] & STALE) out.push(element('p', stalenessOf(data, i), 'lag'));
  if (data.broken[i]) out.push(element('p', 'Contradicts one order: ' + data.broken[i], 'divergence'));
  const active = data.faults.filter((f) => f.from <= end(data, i) && f.to >= data.call[i]);
  if (active.length) out.push(element('p', 'Fault then: ' + active.map((f) => f.text).join('; ')));
  return out;
}

// storyOfRun tells of a stretch over which a lane gave one answer.
function storyOfRun(data, lane, row, n) {
  const p = element('p');
  p.append(element('b', lane.name + ' showed ' + (data.keys[row.key] ? data.keys[row.key] + ' = ' : '') + data.values[row.value[n]]));
  const out = [p, element('p', 'from ' + clock(data, row.start[n]) + ' to ' + clock(data, row.stop[n]))];
  if (row.lagFrom[n] >= 0) out.push(element('p', 'Behind from ' + clock(data, row.lagFrom[n]) + ' to ' + clock(data, row.lagTo[n]), 'lag'));
  if (row.broken[n] >= 0) out.push(element('p', 'Contradicts one order from ' + clock(data, row.broken[n]) + ' on', 'divergence'));
  return out;
}

// storyOfState tells of a state in the true order.
function storyOfState(data, key, states, n) {
  const p = element('p');
  p.append(element('b', 'True value: ' + (data.keys[key] ? data.keys[key] + ' = ' : '') + data.values[states.value[n]]));
  const until = n + 1 < states.at.length ? clock(data, states.at[n + 1]) : 'the end';
  const out = [p, element('p', 'known from ' + clock(data, states.at[n]) + ' to ' + until +
    (states.version[n] !== -1 ? ', ' + versionWord(data, key) + ' ' + states.version[n] : '') + ', state ' + n + ' of ' + (states.at.length - 1))];
  if (states.op[n] >= 0) out.push(...storyOf(data, states.op[n]).slice(0, data.timed ? 3 : 2));
  return out;
}

// tell gives the story of what hit has found in the picture, or null.
function tell(data, found) {
  if (found?.op !== undefined) return storyOf(data, found.op);
  if (found?.run !== undefined) return storyOfRun(data, found.lane, found.row, found.run);
  if (found?.state !== undefined) return storyOfState(data, found.key, found.states, found.state);
  return null;
}

// linksToProofs gives a line for each proof that an operation is part of.
function linksToProofs(data, i) {
  return data.anomalies.filter((a) => a.operations.includes(i)).map((a) => {
    const line = element('p'), link = element('a', 'part of ' + a.id.replace('-', ' ') + ' (' + a.kind + ')');
    link.href = '#' + a.id;
    line.append(link);
    return line;
  });
}
