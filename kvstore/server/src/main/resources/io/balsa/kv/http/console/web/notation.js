// Bytes as text that people can read and type: \\ is a backslash, and \xNN is the byte with these two hexadecimal digits.
import { endOfPrefix, fromText, toText } from './bytes.js';

/** What may be a character of UTF-8, a backslash, or another byte that isn't printable ASCII. */
const SPECIAL = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -[\]-~]/g;

/** Characters that look like nothing or like a space, move other text, or are changed by a text field, as CR is. */
const INVISIBLE = /(?![ \t\n])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

const ESCAPE = /(\\x[0-9a-fA-F]{2}|\\\\)/;

/** @param {string} bytes */
const escapes = (bytes) => Array.from(bytes, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`).join('');

/**
 * Returns the text that shows every one of the bytes without escapes, or null if there is none.
 *
 * @param {string} bytes
 * @returns {string | null}
 */
export function toPlain(bytes) {
  const text = toText(bytes);
  return text === null || INVISIBLE.test(text) ? null : text;
}

/**
 * Shows a value with escapes. Its tabs and line feeds stay.
 *
 * @param {string} bytes
 */
export const toEscaped = (bytes) =>
  bytes.replace(SPECIAL, (part) => {
    if (part.length > 1) {
      return toPlain(part) ?? escapes(part);
    }
    return { '\\': '\\\\', '\t': '\t', '\n': '\n' }[part] ?? escapes(part);
  });

/**
 * Shows a name on one line. Also escapes the spaces that a page wouldn't show.
 *
 * @param {string} bytes
 */
export const toLabel = (bytes) => toEscaped(bytes).replace(/[\t\n]|^ | $|(?<= ) /g, escapes);

/**
 * Like toLabel, for the names that the API sends as text, such as those of users.
 *
 * @param {string} text
 */
export const nameLabel = (text) => toLabel(fromText(text));

/**
 * Reads what toLabel or toEscaped shows. A backslash that begins no escape stands for itself.
 *
 * @param {string} label
 */
export const fromLabel = (label) =>
  label
    .split(ESCAPE)
    .map((part, at) => {
      if (at % 2 === 0) {
        return part && fromText(part);
      }
      return part === '\\\\' ? '\\' : String.fromCharCode(Number.parseInt(part.slice(2), 16));
    })
    .join('');

/**
 * Like fromLabel, for bytes that will be stored. Throws if only some backslashes begin escapes, as in C:\xampp\xaddon, whose
 * author hardly means the byte ad.
 *
 * @param {string} label
 */
export function fromInput(label) {
  const parts = label.split(ESCAPE);
  if (parts.length > 1 && parts.some((part, at) => at % 2 === 0 && part.includes('\\'))) {
    throw new Error('Some backslashes begin an escape, and some don’t. Write \\\\ for a backslash, and \\xNN for a byte.');
  }
  return fromLabel(label);
}

/**
 * Shows a range of the API, for example of a permission.
 *
 * @param {{ key: string, end: string }} range
 */
export function rangeLabel({ key, end }) {
  if (end === '') {
    return toLabel(key);
  }
  if (end === '\0' && (key === '\0' || key === '')) {
    return 'all keys';
  }
  if (end === endOfPrefix(key)) {
    return `${toLabel(key)}…`;
  }
  return `${toLabel(key)} to ${end === '\0' ? 'the last key' : `before ${toLabel(end)}`}`;
}
