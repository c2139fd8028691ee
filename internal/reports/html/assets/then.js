// What happened then: the events around the chosen moment. Only some rows are in the page at a time.

const ROWS = 150; // on each side of the moment, and how many more a button adds

function eventRow(data, e) {
  const row = element('li', undefined, e.type || 'operation');
  if (e.kind) row.classList.add(e.kind);
  const flags = data.flags[e.op];
  if (flags) row.classList.add(flags & BROKEN ? 'broken' : flags & STALE ? 'stale' : 'in-proof');
  const text = element('span', undefined, 'text');
  if (e.label) text.append(element('b', e.label), ' ');
  text.append(textOf(data, e));
  if (e.more) {
    const more = element('details');
    more.append(element('summary', plural(e.more.length, 'more line')), element('pre', e.more.join('\n')));
    text.append(more);
  }
  // Without times, an operation has only its number.
  const time = data.timed || e.op === undefined ? clock(data, e.at) : '';
  row.append(element('span', time, 'time'), element('span', e.node, 'node'), text);
  return row;
}

function button(text, className, action) {
  const e = element('button', text, className);
  e.type = 'button';
  e.addEventListener('click', action);
  return e;
}

// renderOutline shows the few events of the chosen episode, or nothing if none is chosen.
function renderOutline(data, events, episode, goTo) {
  byID('outline').hidden = !events?.length;
  byID('outline-title').textContent = episode > 0 ? 'Episode ' + (episode + 1) + ' in brief' : 'The incident in brief';
  byID('incident-outline').replaceChildren(...(events ?? []).map((e) => {
    const row = eventRow(data, e), jump = button(clock(data, e.at), 'time', () => goTo(e.at));
    jump.title = 'Go there in the list below';
    row.firstChild.replaceWith(jump);
    return row;
  }));
}

// The filters of the list: the field of the state, the control, and its value if the field is not set.
const LIST_FILTERS = [['list-node', 'then-node', ''], ['operations', 'then-operations', 'all'], ['text', 'then-text', '']];

function attachListFilters(events) {
  const nodes = [...new Set(events.map((e) => e.node))].filter(Boolean).sort(naturally);
  byID('then-node').append(...nodes.map((node) => new Option(node, node)));
  for (const [field, id, unset] of LIST_FILTERS) {
    const change = field === 'text' ? adjust : navigate;
    byID(id).addEventListener('input', ({ target }) => change({ [field]: target.value === unset ? undefined : target.value }));
  }
  byID('then-probes').addEventListener('input', ({ target }) => navigate({ probes: target.checked ? 'yes' : undefined }));
}

// renderListFilters sets the controls from the state, and returns the filter for passes.
function renderListFilters() {
  for (const [field, id, unset] of LIST_FILTERS) {
    if (byID(id).value !== (state[field] ?? unset)) byID(id).value = state[field] ?? unset; // which would move the caret
  }
  byID('then-probes').checked = 'probes' in state;
  return { node: state['list-node'], operations: state.operations, probes: 'probes' in state, text: state.text?.toLowerCase() };
}

// attachListKeys makes the list one stop of the Tab key, within which the arrows move between rows.
function attachListKeys(list) {
  list.addEventListener('keydown', (event) => {
    const rows = [...list.querySelectorAll('li[tabindex]')];
    const current = rows.indexOf(event.target.closest('li') ?? list.querySelector('.selected') ?? list.querySelector('.now'));
    const next = { ArrowUp: current - 1, ArrowDown: current + 1, Home: 0, End: rows.length - 1 }[event.key];
    const activates = (event.key === 'Enter' || event.key === ' ') && rows.includes(event.target);
    if (next === undefined && !activates) return;
    event.preventDefault();
    if (activates) event.target.click();
    else rows[next]?.focus();
  });
}

// attachThen returns the function that renders the list for a moment and a selected operation, which may be undefined.
// onSelect gets the operation of a row that the reader has chosen.
function attachThen(data, logs, onSelect) {
  const list = byID('then-list'), events = eventsOf(data, logs);
  let shown = [], filterText = '', at, selected, first = 0, last = 0;

  const lacking = () => {
    if (!shown.length) return 'Nothing matches the filter.';
    let count = 0;
    const from = Math.floor(Math.min(at, shown[first].at) / 1e6), to = Math.floor(Math.max(at, shown[last - 1].at) / 1e6);
    for (let second = from; second <= to; second++) count += logs.leftOut[second] || 0;
    if (!count) return '';
    return 'This page leaves out ' + plural(count, 'line') + ' of these seconds. For all of them: stalemate logs RUN --from ' + from + ' --to ' + (to + 1);
  };
  const rowOf = (n) => list.querySelector(`[data-row="${n}"]`);
  const listedRow = (e, n) => {
    const row = eventRow(data, e);
    row.dataset.row = first + n;
    if (e.op === undefined) return row;
    row.dataset.op = e.op;
    row.addEventListener('click', (event) => {
      const isCopying = !getSelection().isCollapsed && event.detail > 0;
      if (!isCopying && !event.target.closest('.story')) onSelect(e.op);
    });
    return row;
  };
  // extend adds rows, and puts the focus on the one that was at that end.
  const extend = (earlier, later) => {
    const edge = earlier ? first : last - 1;
    first = Math.max(0, first - earlier);
    last = Math.min(shown.length, last + later);
    fill();
    rowOf(edge).focus({ preventScroll: true });
    center(rowOf(edge));
  };
  const moreRow = (text, action) => {
    const row = element('li', undefined, 'more');
    row.append(button(text, '', action));
    return row;
  };
  const markSelected = () => {
    list.querySelector('.story')?.remove();
    list.querySelector('.selected')?.classList.remove('selected');
    const row = list.querySelector(`[data-op="${selected}"]`);
    if (!row) return;
    const story = element('div', undefined, 'story');
    story.append(...storyOf(data, selected), ...linksToProofs(data, selected));
    row.classList.add('selected');
    row.append(story);
  };
  const fill = () => {
    const rows = shown.slice(first, last).map(listedRow);
    const next = shown.slice(first, last).findIndex((e) => e.at >= at);
    rows.splice(next < 0 ? rows.length : next, 0, element('li', clock(data, at), 'now'));
    for (const row of rows) row.tabIndex = -1;
    if (first > 0) rows.unshift(moreRow('earlier', () => extend(ROWS, 0)));
    if (last < shown.length) rows.push(moreRow('later', () => extend(0, ROWS)));
    list.replaceChildren(...rows);
    markSelected();
    byID('then-lacking').textContent = lacking();
  };
  const center = (row = list.querySelector('.selected') ?? list.querySelector('.now')) => {
    list.scrollTop = (row?.offsetTop ?? 0) - list.clientHeight / 3;
  };
  const fillAroundMoment = () => {
    const middle = lowest(shown.map((e) => e.at), at);
    const ofSelected = shown.findIndex((e) => e.op !== undefined && e.op === selected);
    const isSelectedFar = ofSelected >= 0 && Math.abs(ofSelected - middle) >= ROWS;
    first = Math.max(0, (isSelectedFar ? ofSelected : middle) - ROWS);
    last = Math.min(shown.length, first + 2 * ROWS);
    fill();
    center();
    const wall = data.began ? ' (' + new Date(data.began + at / 1000).toISOString().slice(11, 23) + ' UTC)' : '';
    byID('then-title').textContent = 'What happened at ' + clock(data, at) + wall;
  };

  attachListFilters(events);
  attachListKeys(list);
  new ResizeObserver(() => { if (!list.contains(document.activeElement)) center(); }).observe(list); // a closed panel cannot scroll
  byID('then').hidden = false;
  return (moment, operation) => {
    const filter = renderListFilters();
    const isRefiltered = JSON.stringify(filter) !== filterText;
    const hasMoved = moment !== at, isReselected = operation !== selected;
    filterText = JSON.stringify(filter);
    at = moment;
    selected = operation;
    if (isRefiltered) shown = events.filter((e) => passes(data, e, filter));
    const isSelectedMissing = isReselected && selected !== undefined && !list.querySelector(`[data-op="${selected}"]`);
    if (isRefiltered || hasMoved || isSelectedMissing) fillAroundMoment();
    else if (isReselected) markSelected();
  };
}
