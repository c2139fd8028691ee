// Panels: the page shows one at a time. Without a script, and on paper, all follow each other.
// This file also renders the rest of the view that needs no data: the open sections and the colours.

const sections = [...document.querySelectorAll('details')].map((details) => ({ details, opensByDefault: details.open }));
const prefersDark = window.matchMedia('(prefers-color-scheme: dark)');

const targetOfView = () => byID(state.part) || byID('summary');

// isOpenAtFirst reports whether a section is open unless the reader has toggled it.
const isOpenAtFirst = ({ details, opensByDefault }) => opensByDefault || details.contains(targetOfView());

function renderSections() {
  const toggled = new Set(state.toggled?.split('.'));
  sections.forEach((section, n) => { section.details.open = isOpenAtFirst(section) !== toggled.has(String(n)); });
}

function recordSections() {
  const toggled = sections.flatMap((section, n) => (section.details.open === isOpenAtFirst(section) ? [] : [n])).join('.');
  if (toggled !== (state.toggled ?? '')) adjust({ toggled: toggled || undefined });
}

function renderPanel(before) {
  if (state.part === before.part) return;
  const target = targetOfView();
  const panel = target.closest('.panel') || byID('summary');
  for (const other of document.querySelectorAll('.panel')) other.classList.toggle('closed', other !== panel);
  document.querySelector('.target')?.classList.remove('target');
  target.classList.add('target');
  const links = [...document.querySelectorAll('#panels a')];
  const current = links.find((a) => a.hash === '#' + target.id) || links.find((a) => a.hash === '#' + panel.id);
  for (const a of links) a.ariaCurrent = a === current ? 'page' : null;
  // A link of the navigation keeps the headline and the navigation in view.
  if (current?.hash === '#' + target.id) window.scrollTo(0, 0);
  else window.scrollTo(0, window.scrollY + target.getBoundingClientRect().top);
  if (!document.activeElement.checkVisibility()) { // the keyboard would otherwise start again at the top
    target.tabIndex = -1;
    target.focus({ preventScroll: true });
  }
}

const isDark = () => (state.theme ? state.theme === 'dark' : prefersDark.matches);

function renderTheme() {
  for (const theme of ['light', 'dark']) document.documentElement.classList.toggle(theme, state.theme === theme);
}

onView(renderSections);
onView(renderPanel);
onView(renderTheme);
for (const { details } of sections) details.addEventListener('toggle', () => { if (!isPrinting) recordSections(); });
byID('theme').addEventListener('click', () => adjust({ theme: isDark() ? 'light' : 'dark' }));

// A link within the page keeps the rest of the view.
document.addEventListener('click', (event) => {
  const link = event.target.closest('a[href^="#"]');
  const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey;
  if (!link || opensElsewhere) return;
  event.preventDefault();
  navigate(parseHash(link.getAttribute('href')));
  renderPanel({}); // which scrolls to the part even if the address had it already
});

// Nothing can be unfolded on paper.
let isPrinting = false;
window.addEventListener('beforeprint', () => {
  isPrinting = true;
  for (const { details } of sections) details.open = true;
});
window.addEventListener('afterprint', () => {
  isPrinting = false;
  renderSections();
});
