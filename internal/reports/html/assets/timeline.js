// The timeline: renders the picture from the state, and gives the changes that its controls make.

const FILTERS = ['path', 'key', 'node', 'client'];

// The fields of the state that belong to the timeline. A button that shows something sets them all, so that nothing
// of the previous view is left over.
const CLEARED = Object.fromEntries([...FILTERS, 'from', 'to', 'at', 'episode', 'anomaly', 'op', 'lane'].map((name) => [name, undefined]));

// Where all reads share one path, the verdict does not name it.
const pathName = (data, path) => (data.pathOrder.length > 1 ? data.paths[path] : undefined);

function viewOfEpisode(data, n) {
  const e = data.episodes[n];
  return { ...CLEARED, path: pathName(data, e.path), key: data.keys[e.key], ...period(e.viewFrom, e.viewTo), at: Math.round(e.to), episode: n + 1 };
}

function viewOfAnomaly(data, a) {
  const margin = Math.max((a.to - a.from) * 0.25, 2000);
  return { ...CLEARED, path: data.paths[a.path], key: data.keys[a.key], ...period(a.from - margin, a.to + margin), at: Math.round(a.to), anomaly: a.id };
}

// viewOfPeriod keeps the filters.
function viewOfPeriod(data, from, to) {
  const margin = Math.max((to - from) / 5, data.end / 100);
  const filters = Object.fromEntries(FILTERS.map((name) => [name, currentView(data)[name]]));
  return { ...CLEARED, ...filters, ...period(from - margin, to + margin), at: Math.round(from) };
}

// currentView gives the state. As long as that has no period, the timeline is on the first episode or on the whole run.
function currentView(data) {
  if ('from' in state) return state;
  if (data.episodes.length) return { ...viewOfEpisode(data, 0), ...state };
  const path = data.pathOrder.length > 1 ? data.pathOrder[0] : undefined;
  return { path, ...period(0, data.end), at: Math.round(data.anomalies[0]?.to ?? 0), ...state };
}

// choicesOf lists the values of each filter as pairs of the number in the columns and the name in the address.
function choicesOf(data) {
  const used = { path: new Set(), node: new Set(), client: new Set(), key: new Set() };
  for (let i = 0; i < data.count; i++) {
    used.key.add(data.key[i]);
    if (data.f[i] !== READ) continue;
    used.path.add(data.path[i]);
    used.node.add(data.node[i]);
    used.client.add(data.process[i]);
  }
  const list = (set, name) => [...set].map((n) => [n, name(n)]).sort((a, b) => naturally(a[1], b[1]));
  return {
    path: list(used.path, (n) => data.paths[n]),
    key: list(used.key, (n) => data.keys[n]),
    node: list(used.node, (n) => data.nodes[n]),
    client: list(used.client, (n) => data.names.clients[n].replace(/^client /, '')),
  };
}

function attachFilters(choices, change) {
  for (const name of FILTERS) {
    const select = byID(name);
    select.append(new Option('all ' + name + 's', -1));
    for (const [n, text] of choices[name]) select.append(new Option(text || 'unnamed', n));
    select.parentElement.hidden = choices[name].length < 2;
    select.addEventListener('change', () => {
      change({ [name]: choices[name][select.selectedIndex - 1]?.[1], op: undefined, lane: undefined });
    });
  }
}

// renderFilters builds the lanes again if the filters have changed.
function renderFilters(scene, view) {
  const filter = {};
  for (const name of FILTERS) {
    filter[name] = scene.choices[name].find(([, text]) => text === view[name])?.[0] ?? -1;
    byID(name).value = filter[name];
  }
  if (FILTERS.every((name) => filter[name] === scene.filter?.[name])) return;
  scene.filter = filter;
  scene.lanes = buildLanes(scene.data, filter);
  scene.terms = termsOf(scene.data, scene.lanes.keys);
  resize(scene);
}

// renderStory tells of the selection below the picture.
function renderStory(scene) {
  const lines = tell(scene.data, scene.found), story = byID('story');
  story.hidden = !lines;
  story.replaceChildren(...(lines ? [...lines, ...linksToProofs(scene.data, scene.found.op)] : []));
}

// renderTimeline sets the scene from a view. An address may have been typed, so any field may be invalid.
function renderTimeline(scene, view) {
  const { data } = scene;
  renderFilters(scene, view);
  [scene.from, scene.to] = withinRun(data, Number(view.from) || 0, Number(view.to) || data.end);
  scene.moment = Math.min(Math.max(Number(view.at) || 0, 0), data.end);
  scene.anomaly = data.anomalies.find((a) => a.id === view.anomaly);
  const selection = JSON.stringify([view.op, view.lane, scene.moment, scene.filter]);
  if (selection === scene.selection) return;
  scene.selection = selection;
  scene.found = selectionOf(scene, view);
  renderStory(scene);
}

const PAPER = 720; // pixels of CSS between the margins of A4

// resize fits the canvas to its frame and reports whether that changed anything.
function resize(scene, width = byID('frame').clientWidth || PAPER, ratio = window.devicePixelRatio || 1) {
  const before = scene.canvas.width + 'x' + scene.canvas.height;
  scene.width = width;
  scene.ratio = ratio;
  scene.height = layout(scene);
  scene.canvas.style.height = scene.height + 'px';
  const w = Math.round(width * ratio), h = Math.round(scene.height * ratio);
  if (before === w + 'x' + h) return false;
  scene.canvas.width = w;
  scene.canvas.height = h;
  return true;
}

// mark tells in the page what the picture shows.
function mark(scene) {
  const { lanes, data, canvas } = scene;
  Object.assign(canvas.dataset, { from: scene.from, to: scene.to, lanes: lanes.lanes.length, keys: lanes.keys.length, selected: scene.anomaly?.id ?? '', leaders: scene.terms.map((t) => t.text).join(' ') });
  let text = clock(data, scene.from) + ' to ' + clock(data, scene.to);
  if (lanes.keys.length < lanes.allKeys) text += ' · ' + lanes.keys.length + ' of ' + lanes.allKeys + ' keys shown, those with the most events; select others above';
  if (lanes.lanes.length < lanes.allLanes) text += ' · ' + lanes.lanes.length + ' of ' + lanes.allLanes + ' lanes shown, those with the most events';
  if (!lanes.lanes.length) text += ' · no read matches the filter';
  byID('status').textContent = text;
}

function leaderNames(data) {
  if (!data.leaders) return [];
  const names = new Set();
  for (const v of data.values) {
    const slash = v.indexOf('/');
    if (slash > 0) names.add(v.slice(0, slash));
  }
  return [...names].sort(naturally);
}

function legend(scene) {
  if (!scene.leaders.length || scene.leaders.length > LEADERS.length) return;
  const item = byID('leader-legend');
  item.hidden = false;
  item.append('believed leader (one key shown):');
  scene.leaders.forEach((name, n) => {
    const swatch = element('i', undefined, 'swatch'), entry = element('span');
    swatch.style.background = LEADERS[n];
    swatch.style.height = '4px';
    entry.append(swatch, name);
    item.append(entry);
  });
}

function hide() { byID('tip').hidden = true; }

function hover(scene, p) {
  const lines = tell(scene.data, hit(scene, p)), tip = byID('tip');
  if (!lines) { hide(); return; }
  tip.replaceChildren(...lines);
  tip.hidden = false;
  const left = p.x + 16 + tip.offsetWidth < scene.width ? p.x + 16 : p.x - tip.offsetWidth - 16;
  const top = p.y + 16 + tip.offsetHeight < scene.height ? p.y + 16 : p.y - tip.offsetHeight - 12;
  tip.style.left = Math.max(4, left) + 'px';
  tip.style.top = Math.max(2, Math.min(top, scene.height - tip.offsetHeight - 2)) + 'px';
}
