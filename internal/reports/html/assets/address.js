// The address holds the whole state of the view, as in #timeline?key=k&from=1000&to=2000&op=line-10. Before the question
// mark stands the part of the page that is shown. Controls only change the state, and the page is then rendered from it.
// So a link, a reload and Back all restore the same view.

// state has the field part, and the parameters that are set. All values are strings.
let state = parseHash(location.hash);
const renderers = [];

// The page of a run under "stalemate serve" has the report in a frame, and then keeps the browser's history for it.
let isHosted = false;

// A drag changes the state in every frame, and browsers limit how often an address may be replaced.
const REPLACE_DELAY_MS = 150;
let pendingReplace = null;

function parseHash(hash) {
  const [part, ...query] = hash.slice(1).split('?');
  return { ...Object.fromEntries(new URLSearchParams(query.join('?'))), part: part || 'summary' };
}

function hashOf({ part, ...parameters }) {
  const query = String(new URLSearchParams(parameters));
  return '#' + part + (query ? '?' + query : '');
}

// onView calls render now and after each change. It gets the previous state, which at first is empty.
function onView(render) {
  renderers.push(render);
  render({});
}

function show(next) {
  const before = state;
  state = next;
  for (const render of renderers) render(before);
}

// changed gives the state with some changes. A field that is undefined is removed.
function changed(changes) {
  const fields = Object.entries({ ...state, ...changes }).filter(([, value]) => value !== undefined);
  return Object.fromEntries(fields.map(([name, value]) => [name, String(value)]));
}

function writeAddress(replaces) {
  clearTimeout(pendingReplace);
  pendingReplace = null;
  const hash = hashOf(state);
  if (isHosted) parent.postMessage({ hash, replaces }, location.origin);
  if (replaces || isHosted) history.replaceState(null, '', hash);
  else history.pushState(null, '', hash);
}

// navigate changes the view, as a step that Back undoes.
function navigate(changes) {
  const next = changed(changes);
  if (hashOf(next) === hashOf(state)) return;
  if (pendingReplace) writeAddress(true);
  show(next);
  writeAddress(false);
}

// adjust changes the view without such a step. It is for changes that come in series, such as dragging and typing.
function adjust(changes) {
  show(changed(changes));
  pendingReplace ??= setTimeout(() => writeAddress(true), REPLACE_DELAY_MS);
}

function openAddress(hash) {
  clearTimeout(pendingReplace);
  pendingReplace = null;
  show(parseHash(hash));
}

window.addEventListener('hashchange', () => openAddress(location.hash));
window.addEventListener('message', (event) => {
  const isFromHost = event.source === parent && event.origin === location.origin && typeof event.data === 'string';
  if (!isFromHost) return;
  isHosted = true;
  openAddress(event.data);
  history.replaceState(null, '', hashOf(state));
});
