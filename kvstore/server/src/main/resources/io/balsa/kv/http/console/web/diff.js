// The difference between two texts, line by line.

const CELLS_MAX = 4_000_000;
const RUN_MAX = 500;
const LINES_MAX = 5000;

/** Returns lines as { sign: ' ', '-' or '+', text }. Very different long texts are shown one after the other. */
export function diff(oldText, newText) {
  const a = oldText.split('\n');
  const b = newText.split('\n');
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) {
    start++;
  }
  let end = 0;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) {
    end++;
  }
  const marked = (sign, lines) => lines.map((text) => ({ sign, text }));
  return [
    ...marked(' ', a.slice(0, start)),
    ...middle(a.slice(start, a.length - end), b.slice(start, b.length - end), marked),
    ...marked(' ', a.slice(a.length - end)),
  ];
}

/** Aligns the lines by their longest common subsequence. */
function middle(a, b, marked) {
  if (a.length * b.length > CELLS_MAX) {
    return [...marked('-', a), ...marked('+', b)];
  }
  const width = b.length + 1;
  const common = new Uint32Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      const at = i * width + j;
      common[at] = a[i] === b[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      lines.push({ sign: ' ', text: a[i] });
      i++;
      j++;
    } else if (j === b.length || (i < a.length && common[(i + 1) * width + j] >= common[i * width + j + 1])) {
      lines.push({ sign: '-', text: a[i++] });
    } else {
      lines.push({ sign: '+', text: b[j++] });
    }
  }
  return lines;
}

/** Replaces long unchanged parts by { sign: '…', text: how many lines }. */
export function withoutDistantLines(lines, context = 3) {
  const near = new Set();
  lines.forEach(({ sign }, at) => {
    for (let i = at - context; sign !== ' ' && i <= at + context; i++) {
      near.add(i);
    }
  });
  const shown = [];
  let hidden = 0;
  lines.forEach((line, at) => {
    if (near.has(at)) {
      if (hidden > 0) {
        shown.push({ sign: '…', text: `${hidden} unchanged ${hidden === 1 ? 'line' : 'lines'}` });
      }
      hidden = 0;
      shown.push(line);
    } else {
      hidden++;
    }
  });
  return hidden > 0 ? [...shown, { sign: '…', text: `${hidden} unchanged ${hidden === 1 ? 'line' : 'lines'}` }] : shown;
}

/** Shortens long runs of added or removed lines, and a very long result. Says how many lines are left out. */
export function withoutLongRuns(lines) {
  const shown = [];
  let start = 0;
  while (start < lines.length && shown.length < LINES_MAX) {
    let end = start;
    while (lines[end]?.sign === lines[start].sign) {
      end++;
    }
    shown.push(...lines.slice(start, Math.min(end, start + RUN_MAX)));
    if (end - start > RUN_MAX) {
      shown.push({ sign: '…', text: `${end - start - RUN_MAX} more such lines` });
    }
    start = end;
  }
  return start < lines.length ? [...shown, { sign: '…', text: `${lines.length - start} more lines` }] : shown;
}
