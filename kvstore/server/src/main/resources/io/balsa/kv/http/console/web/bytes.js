// Keys and values are bytes. The console keeps them in strings with one character per byte, as atob returns them.

export const fromBase64 = (text) => atob(text ?? '');
export const toBase64 = (bytes) => btoa(bytes);

const toArray = (bytes) => Uint8Array.from(bytes, (char) => char.charCodeAt(0));

/** Encodes text as UTF-8. */
export function fromText(text) {
  let bytes = '';
  for (const byte of new TextEncoder().encode(text)) {
    bytes += String.fromCharCode(byte);
  }
  return bytes;
}

/** Decodes UTF-8; null if the bytes aren't text. */
export function toText(bytes) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(toArray(bytes));
    return /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Shows a key on one line: text as it is, with a backslash escaped, and all other bytes as \xNN. */
export function toLabel(bytes) {
  const text = toText(bytes);
  const escape = (char) => '\\x' + char.charCodeAt(0).toString(16).padStart(2, '0');
  return text === null
    ? bytes.replaceAll('\\', '\\\\').replace(/[^\x20-\x7e]/g, escape)
    : text.replaceAll('\\', '\\\\').replace(/[\t\n\r]/g, escape);
}

/** Reads what toLabel shows, so that users can type any key. */
export function fromLabel(label) {
  return label
    .split(/(\\x[0-9a-fA-F]{2}|\\\\)/)
    .map((part) => {
      if (part === '\\\\') {
        return '\\';
      }
      return part.startsWith('\\x') ? String.fromCharCode(parseInt(part.slice(2), 16)) : fromText(part);
    })
    .join('');
}

/** Returns the first key after all keys with a prefix, as range_end of the API. */
export function endOfPrefix(prefix) {
  const end = prefix.replace(/\xff+$/, '');
  return end === '' ? '\0' : end.slice(0, -1) + String.fromCharCode(end.charCodeAt(end.length - 1) + 1);
}

/** Returns key and range_end for all keys with a prefix. */
export function prefixRange(prefix) {
  return { key: toBase64(prefix || '\0'), range_end: toBase64(endOfPrefix(prefix)) };
}

/** Shows a range of the API, for example of a permission. */
export function rangeLabel(key, end) {
  if (end === '') {
    return toLabel(key);
  }
  if (end === '\0' && (key === '\0' || key === '')) {
    return 'all keys';
  }
  if (end === endOfPrefix(key)) {
    return toLabel(key) + '…';
  }
  return `${toLabel(key)} to ${end === '\0' ? 'the last key' : toLabel(end)}`;
}
