// What happened then: the events around a chosen moment. Only some rows are in the
// page at a time, and the logs are unpacked when the first moment is chosen.

const ROWS = 150; // on each side of the moment, and how many more a button adds

function eventRow(data, e) {
  const row = element('li', undefined, e.type || 'operation');
  if (e.kind) row.classList.add(e.kind);
  if (e.op !== undefined && data.flags[e.op]) row.classList.add(data.flags[e.op] & BROKEN ? 'broken' : 'stale');
  const text = element('span', undefined, 'text');
  if (e.label) text.append(element('b', e.label), ' ');
  text.append(textOf(data, e));
  if (e.more) {
    const more = element('details');
    more.append(element('summary', plural(e.more.length, 'more line')), element('pre', e.more.join('\n')));
    text.append(more);
  }
  row.append(element('span', clock(data, e.at), 'time'), element('span', e.node, 'node'), text);
  return row;
}

// attachThen returns the function that chooses a moment. moved is told of each one.
function attachThen(data, moved) {
  const list = byID('then-list');
  let logs, events, shown, at = 0, first = 0, last = 0;

  const refilter = () => {
    const filter = {
      node: byID('then-node').value, operations: byID('then-operations').value, probes: byID('then-probes').checked, text: byID('then-text').value.toLowerCase(),
    };
    shown = events.filter((e) => passes(data, e, filter));
  };
  const more = (text, extend) => {
    const row = element('li', undefined, 'more'), button = element('button', text);
    button.type = 'button';
    button.addEventListener('click', extend);
    row.append(button);
    return row;
  };
  const lacking = () => {
    if (!shown.length) return 'Nothing matches the filter.';
    let count = 0;
    const from = Math.floor(Math.min(at, shown[first].at) / 1e6), to = Math.floor(Math.max(at, shown[last - 1].at) / 1e6);
    for (let second = from; second <= to; second++) count += logs.leftOut[second] || 0;
    if (!count) return '';
    return 'This page leaves out ' + plural(count, 'line') + ' of these seconds. For all of them: stalemate logs RUN --from ' + from + ' --to ' + (to + 1);
  };
  const fill = () => {
    const rows = shown.slice(first, last).map((e) => eventRow(data, e));
    const next = shown.slice(first, last).findIndex((e) => e.at >= at);
    rows.splice(next < 0 ? rows.length : next, 0, element('li', clock(data, at), 'now'));
    if (first > 0) {
      rows.unshift(more('earlier', () => {
        const below = list.scrollHeight - list.scrollTop;
        first = Math.max(0, first - ROWS);
        fill();
        list.scrollTop = list.scrollHeight - below;
      }));
    }
    if (last < shown.length) rows.push(more('later', () => { last = Math.min(shown.length, last + ROWS); fill(); }));
    list.replaceChildren(...rows);
    byID('then-lacking').textContent = lacking();
  };
  const center = () => { list.scrollTop = (list.querySelector('.now')?.offsetTop ?? 0) - list.clientHeight / 3; };
  window.addEventListener('hashchange', () => requestAnimationFrame(center)); // a closed panel cannot scroll
  const go = (time) => {
    at = time;
    const middle = lowest(shown.map((e) => e.at), at);
    first = Math.max(0, middle - ROWS);
    last = Math.min(shown.length, middle + ROWS);
    fill();
    center();
    const wall = data.began ? ' (' + new Date(data.began + at / 1000).toISOString().slice(11, 23) + ' UTC)' : '';
    byID('then-title').textContent = 'What happened at ' + clock(data, at) + wall;
    moved(at);
  };
  const load = async () => {
    logs = await unpack(byID('log-data').textContent);
    events = eventsOf(data, logs);
    const nodes = [...new Set(events.map((e) => e.node))].filter(Boolean).sort(new Intl.Collator('en', { numeric: true }).compare);
    byID('then-node').append(...nodes.map((node) => new Option(node, node)));
    for (const id of ['then-node', 'then-operations', 'then-probes', 'then-text']) byID(id).addEventListener('input', () => { refilter(); go(at); });
    refilter();
  };

  let loaded = null;
  return async (time, episode) => {
    await (loaded ||= load());
    const rows = (episode === undefined ? [] : logs.outlines[episode]).map((e) => {
      const row = eventRow(data, e), jump = element('button', clock(data, e.at), 'time');
      jump.type = 'button';
      jump.title = 'Go there in the list below';
      jump.addEventListener('click', () => go(e.at));
      row.firstChild.replaceWith(jump);
      return row;
    });
    byID('then-outline').replaceChildren(...rows);
    byID('then').hidden = false;
    go(time);
  };
}
