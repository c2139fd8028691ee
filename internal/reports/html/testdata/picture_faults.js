// Returns what keeps a reader from seeing the picture in a part of the page whole, one sentence for each fault.
(selector) => {
  const minFontSize = 10;
  const pictures = [...document.querySelectorAll(selector + ' svg')].filter((svg) => svg.checkVisibility());
  if (pictures.length !== 1) return [pictures.length + ' pictures are visible'];
  const svg = pictures[0];
  const frame = svg.getBoundingClientRect();
  const scale = frame.width / svg.viewBox.baseVal.width;
  const faults = [];
  if (frame.left < 0 || frame.right > document.documentElement.clientWidth) faults.push('the picture is wider than the screen');

  const texts = [...svg.querySelectorAll('text')].filter((e) => e.textContent.trim());
  const marks = [...svg.querySelectorAll('rect, circle, path')];
  const boxes = new Map([...texts, ...marks].map((e) => [e, e.getBoundingClientRect()]));
  for (const [e, box] of boxes) {
    const isInside = box.left >= frame.left && box.right <= frame.right && box.top >= frame.top && box.bottom <= frame.bottom;
    if (!isInside) faults.push('cut off: ' + (e.textContent || e.outerHTML));
  }

  // The box of a text includes some space above and below its letters.
  const slack = 3 * scale;
  const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top + slack < b.bottom && b.top + slack < a.bottom;
  texts.forEach((e, n) => {
    if (parseFloat(getComputedStyle(e).fontSize) * scale < minFontSize) faults.push('too small: ' + e.textContent);
    for (const other of texts.slice(0, n)) {
      if (overlap(boxes.get(e), boxes.get(other))) faults.push(e.textContent + ' covers ' + other.textContent);
    }
  });
  return faults;
}
