// Panels: the page shows one at a time, and its address says which. Without a script, and on paper, all follow each other.

function showPanel() {
  const id = location.hash.startsWith('#at=') ? 'picture' : location.hash.slice(1);
  const target = document.getElementById(id) || document.getElementById('summary');
  const panel = target.closest('.panel') || document.getElementById('summary');
  for (const other of document.querySelectorAll('.panel')) other.classList.toggle('closed', other !== panel);
  const links = [...document.querySelectorAll('#panels a')];
  const current = links.find((a) => a.hash === '#' + id) || links.find((a) => a.hash === '#' + panel.id);
  for (const a of links) a.ariaCurrent = a === current ? 'page' : null;
  target.closest('details')?.setAttribute('open', '');
  if (location.hash) target.scrollIntoView();
}

window.addEventListener('hashchange', showPanel);
showPanel();
