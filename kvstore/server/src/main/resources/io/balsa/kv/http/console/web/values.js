// The formats in which the console shows a value.
import { toText } from './bytes.js';

const HEX_BYTES_MAX = 32 * 1024;
const TEXT_CHARS_MAX = 256 * 1024;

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

export function show(bytes, format) {
  const text = toText(bytes);
  if (format === 'hex' || text === null) {
    return hexDump(bytes);
  }
  const shown = format === 'json' && isJsonDocument(text) ? indent(text) : text;
  return shown.length > TEXT_CHARS_MAX
    ? `${shown.slice(0, TEXT_CHARS_MAX)}\n… ${shown.length - TEXT_CHARS_MAX} more characters`
    : shown;
}

/** Indents valid JSON without parsing its numbers, because JavaScript would round large ones. */
function indent(text) {
  let depth = 0;
  const line = () => '\n' + '  '.repeat(depth);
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
  for (let at = 0; at < Math.min(bytes.length, HEX_BYTES_MAX); at += 16) {
    const part = bytes.slice(at, at + 16);
    const hex = Array.from(part, (char) => char.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');
    const offset = at.toString(16).padStart(6, '0');
    lines.push(`${offset}  ${hex.padEnd(47)}  ${part.replace(/[^\x20-\x7e]/g, '·')}`);
  }
  if (bytes.length > HEX_BYTES_MAX) {
    lines.push(`… ${bytes.length - HEX_BYTES_MAX} more bytes`);
  }
  return lines.join('\n');
}
