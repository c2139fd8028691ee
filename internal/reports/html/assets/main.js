// Connects the controls to the state, and the state to the picture, the list of events and porcupine's drawings.

// attachButtons reveals the buttons of a kind, which do nothing without the script, and gives them an action.
function attachButtons(selector, action) {
  for (const e of document.querySelectorAll(selector)) {
    e.hidden = false;
    e.addEventListener('click', () => action(e.dataset));
  }
}

const FAULT_BUTTONS = 12; // the others are in the list of events

function listFaults(data, showPeriod) {
  const line = byID('faults');
  line.hidden = !data.faults.length;
  for (const f of data.faults.slice(0, FAULT_BUTTONS)) {
    const name = [f.name, ...(f.targets || [])].join(' ');
    line.append(button(name + ' at ' + clock(data, f.from, 1), '', () => showPeriod(f.from, f.to)));
  }
  if (data.faults.length > FAULT_BUTTONS) line.append(' and ' + (data.faults.length - FAULT_BUTTONS) + ' more');
}

// attachShowButtons makes the buttons work that lead to the picture, or else to what happened then.
function attachShowButtons(data) {
  const reveal = (view) => {
    const hasPicture = !byID('picture').hidden;
    navigate({ ...view, part: hasPicture ? 'picture' : 'then' });
    byID(hasPicture ? 'canvas' : 'then-list').focus({ preventScroll: true });
  };
  const showPeriod = (from, to) => reveal(viewOfPeriod(data, from, to));
  listFaults(data, showPeriod);
  attachButtons('button.period', ({ from, to }) => showPeriod(Number(from), Number(to)));
  attachButtons('button.when', ({ episode }) => reveal(viewOfEpisode(data, Number(episode))));
  attachButtons('button.show', ({ anomaly }) => reveal(viewOfAnomaly(data, data.anomalies.find((a) => a.id === anomaly))));
}

function attachPorcupine(data) {
  const dialog = byID('porcupine');
  attachButtons('button.porcupine', ({ anomaly }) => navigate({ porcupine: anomaly }));
  dialog.addEventListener('close', () => { if (!dialog.open) navigate({ porcupine: undefined }); });
  onView((before) => {
    if (state.porcupine === before.porcupine) return;
    const drawing = data.drawings?.[data.anomalies.find((a) => a.id === state.porcupine)?.drawing];
    if (drawing === undefined) {
      dialog.close();
      return;
    }
    // Loading a page into a frame that has had one would add a step to the browser's history.
    const frame = dialog.querySelector('iframe').cloneNode();
    frame.srcdoc = data.drawingHead + drawing + data.drawingTail;
    dialog.querySelector('iframe').replaceWith(frame);
    dialog.showModal();
  });
}

// attachPicture makes the mouse, the keys and the tools of the picture work. change is a step that Back undoes, and move is not.
function attachPicture(scene, change, move) {
  const { data } = scene;
  const view = attach(scene, {
    move: (from, to) => move(period(from, to)),
    hover: (p) => hover(scene, p),
    leave: hide,
    click: (p) => {
      const at = p.x < scene.gutter ? scene.moment : Math.min(scene.time(p.x), data.end);
      change(selecting(scene, hit(scene, p), at));
      byID('story').scrollIntoView({ block: 'nearest' });
    },
    keys: {
      ArrowUp: () => move(selectingLane(scene, -1)),
      ArrowDown: () => move(selectingLane(scene, 1)),
      p: () => move(selectingOperation(scene, -1)),
      n: () => move(selectingOperation(scene, 1)),
      Escape: () => move({ op: undefined, lane: undefined }),
    },
  });
  attachFilters(scene.choices, change);
  byID('zoom-in').addEventListener('click', () => view.zoom(0.6));
  byID('zoom-out').addEventListener('click', () => view.zoom(1 / 0.6));
  byID('reset').addEventListener('click', () => change({ ...period(0, data.end), anomaly: undefined }));
  byID('tools').hidden = false;
}

// attachDrawing returns the function that draws the scene in the next frame. It also draws when the size or the colours change.
function attachDrawing(scene) {
  let isRequested = false;
  const redraw = () => {
    if (isRequested) return;
    isRequested = true;
    requestAnimationFrame(() => {
      isRequested = false;
      scene.colors = palette();
      draw(scene);
      mark(scene);
    });
  };
  prefersDark.addEventListener('change', redraw);
  new ResizeObserver(() => { if (resize(scene)) redraw(); }).observe(byID('frame'));
  // Paper is white whatever the screen is.
  window.addEventListener('beforeprint', () => {
    scene.canvas.style.colorScheme = 'light';
    scene.colors = { ...palette(), paper: '#fff' };
    resize(scene, PAPER, 3);
    draw(scene);
  });
  window.addEventListener('afterprint', () => {
    scene.canvas.style.colorScheme = '';
    resize(scene);
    redraw();
  });
  return redraw;
}

async function unpackElement(id) {
  const holder = byID(id);
  holder.remove();
  return unpack(holder.textContent);
}

async function start() {
  const [data, logs] = await Promise.all([unpackElement('data'), unpackElement('log-data')]);
  const canvas = byID('canvas');
  const scene = { data, canvas, ctx: canvas.getContext('2d'), states: statesOf(data), choices: choicesOf(data), leaders: leaderNames(data) };
  const change = (changes) => navigate({ ...currentView(data), ...changes });
  const move = (changes) => adjust({ ...currentView(data), ...changes });
  const redraw = attachDrawing(scene);
  const renderList = attachThen(data, logs, (op) => change(op === scene.found?.op ? { op: undefined } : revealing(scene, op)));
  legend(scene);
  attachPicture(scene, change, move);
  attachShowButtons(data);
  attachPorcupine(data);
  let outlined = null;
  onView(() => {
    const view = currentView(data), episode = Number(view.episode ?? 0) - 1;
    renderTimeline(scene, view);
    renderList(scene.moment, scene.found?.op);
    if (episode !== outlined) renderOutline(data, logs.outlines[episode], episode, (at) => change(selecting(scene, null, at)));
    outlined = episode;
    byID('moment').href = hashOf(changed(view));
    redraw();
  });
  renderPanel({}); // the part in the address may not have been visible before
}

start().catch((e) => {
  byID('status').textContent = 'The picture could not be drawn: ' + e.message + '. Everything else works without it. The picture needs a browser from 2024 or later.';
  console.error(e);
});
