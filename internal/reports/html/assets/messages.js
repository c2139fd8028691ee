// Messages: a series that is pointed at or has the focus stands out, in the picture and in the list.

function attachMessages(section) {
  const seriesAt = (event) => event.target.closest('[data-series]')?.dataset.series;
  const single = (series) => {
    section.classList.toggle('singled', series !== undefined);
    for (const e of section.querySelectorAll('[data-series]')) e.classList.toggle('chosen', e.dataset.series === series);
  };
  for (const type of ['pointerover', 'focusin']) section.addEventListener(type, (event) => single(seriesAt(event)));
  for (const type of ['pointerleave', 'focusout']) section.addEventListener(type, () => single(undefined));
  section.querySelector('.scroll')?.addEventListener('click', (event) => {
    const details = section.querySelector(`li[data-series="${seriesAt(event)}"] details`);
    if (!details) return;
    details.open = true;
    details.querySelector('summary').focus();
  });
}

document.querySelectorAll('#messages').forEach(attachMessages);
