// Keys and values are bytes. The console keeps them in strings with one character per byte, as atob returns them.

export const fromBase64 = (text) => atob(text ?? '');
export const toBase64 = (bytes) => btoa(bytes);

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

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
    const text = UTF8.decode(toArray(bytes));
    return /[\0-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null;
  }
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
