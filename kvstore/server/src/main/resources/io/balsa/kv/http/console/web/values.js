// The formats in which the console shows a value.
import { toText } from './bytes.js';
import { diff, withoutDistantLines, withoutLongRuns } from './diff.js';
import { count } from './format.js';
import { toEscaped, toLabel, toPlain } from './notation.js';

const HEX_BYTES_MAX = 32 * 1024;
const TEXT_BYTES_MAX = 256 * 1024;
const DEPTH_MAX = 40;

/** A difference is hard to find in a longer line. */
const LINE_PARTS = /.{1,160}/gsu;

const ESCAPED = 'With escapes: \\\\ is a backslash, and \\xNN is a byte in hexadecimal.';

/** Returns the format that suits a value: json, text or hex. */
export function formatOf(bytes) {
  const text = toText(bytes);
  if (text === null) {
    return 'hex';
  }
  return isJsonDocument(text) ? 'json' : 'text';
}

/** A number or a single word is valid JSON, too, but nobody would call it so. */
function isJsonDocument(text) {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== undefined;
  } catch {
    return false;
  }
}

const isJson = (bytes) => formatOf(bytes) === 'json';

/** Returns the `text` of a value, and `notes` on how to read it. */
export function show(bytes, format) {
  const all = format === 'json' && isJson(bytes) ? indent(bytes) : bytes;
  const limit = format === 'hex' ? HEX_BYTES_MAX : TEXT_BYTES_MAX;
  const rest = format === 'hex' ? all.slice(limit) : all.slice(limit).replace(/^[\x80-\xbf]{1,3}/, ''); // Don't cut a character.
  const start = all.slice(0, all.length - rest.length);
  const plain = format === 'hex' ? hexDump(start) : toPlain(start);
  const notes = [plain === null ? ESCAPED : '', rest === '' ? '' : `This is only the start: ${count(rest.length)} bytes follow.`];
  return { text: plain ?? toEscaped(start), notes: notes.filter(Boolean) };
}

/** Returns the `lines` of the difference between two values, and `notes`. There are no lines only if both are equal. Null is no value. */
export function compare(old, now) {
  if (old === now) {
    return { lines: [], notes: [] };
  }
  const values = [old ?? '', now ?? ''];
  if (values[0] === values[1]) {
    return { lines: [{ sign: old === null ? '+' : '-', text: '(an empty value)' }], notes: [] };
  }
  let first = 0;
  while (values[0][first] === values[1][first]) {
    first++;
  }
  const { texts, notes } = comparable(values);
  return {
    lines: withoutLongRuns(withoutDistantLines(diff(...texts))),
    notes: old === null || now === null ? notes : [`The first difference is at byte ${count(first)}.`, ...notes],
  };
}

/** Returns texts for two different values, in the most readable format in which they differ. */
function comparable(values) {
  if (values.some((bytes) => toText(bytes) === null)) {
    return { texts: values.map(hexDump), notes: [] };
  }
  const indented = values.every(isJson) ? values.map(indent) : values;
  const isIndented = indented !== values && indented[0] !== indented[1];
  const both = isIndented ? indented : values;
  const [a, b] = both.map((bytes) => bytes.replace(/[ \t\n]/g, ''));
  const plain = both.map(toPlain);
  const isEscaped = a === b || plain.includes(null);
  const visible = (bytes) => (a === b ? bytes.split('\n').map(toLabel).join('\n') : toEscaped(bytes));
  const broken = (text) => text.split('\n').map((line) => line.match(LINE_PARTS)?.join('↩\n') ?? '').join('\n');
  const texts = isEscaped ? both.map(visible) : plain;
  const short = texts.map(broken);
  return {
    texts: short[0] === short[1] ? texts : short,
    notes: [isIndented ? 'Both values are indented for the comparison.' : '', isEscaped ? ESCAPED : ''].filter(Boolean),
  };
}

/** Indents valid JSON without parsing its numbers, because JavaScript would round large ones. */
function indent(text) {
  let depth = 0;
  const line = () => '\n' + '  '.repeat(Math.min(depth, DEPTH_MAX));
  return text
    .match(/"(?:[^"\\]+|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g)
    .map((token, at, tokens) => {
      if ('}]'.includes(token)) {
        depth--;
        return '{['.includes(tokens[at - 1]) ? token : line() + token;
      }
      if ('{['.includes(token)) {
        depth++;
        return '}]'.includes(tokens[at + 1]) ? token : token + line();
      }
      return token === ',' ? token + line() : token === ':' ? ': ' : token;
    })
    .join('');
}

function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const part = bytes.slice(at, at + 16);
    const hex = Array.from(part, (char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
    const offset = at.toString(16).padStart(6, '0');
    lines.push(`${offset}  ${hex.padEnd(47)}  ${part.replace(/[^\x20-\x7e]/g, '·')}`);
  }
  return lines.join('\n');
}
