'use strict';
// Keeps the view of the framed report in this page's address, so that a link, a reload and Back restore it.
// The report sends each new view, and shows the views that this page sends to it.
(() => {
  const frame = document.querySelector('iframe.report');
  const isOwnSection = () => location.hash === '#facts' || location.hash === '#files';
  const linkReportAlone = () => { document.getElementById('alone').hash = location.hash; };

  function sendView() {
    if (isOwnSection()) return;
    linkReportAlone();
    frame.contentWindow.postMessage(location.hash, '*'); // a sandboxed frame has no origin to name
  }

  window.addEventListener('message', (event) => {
    // The report comes from the store, so it may change nothing but the fragment.
    if (event.source !== frame.contentWindow || !String(event.data?.hash).startsWith('#')) return;
    if (event.data.replaces) history.replaceState(null, '', event.data.hash);
    else history.pushState(null, '', event.data.hash);
    linkReportAlone();
  });
  window.addEventListener('hashchange', sendView);
  frame.addEventListener('load', sendView);
  sendView();
})();
