// Numbers, sizes and times as text. The API sends 64-bit numbers as strings, and omits zeros.

export const number = (value) => Number(value ?? 0);

export const count = (value) => Math.round(number(value)).toLocaleString('en');

export const plural = (value, noun) =>
  `${count(value)} ${number(value) === 1 ? noun : `${noun}s`.replace(/([^aeo])ys$/, '$1ies')}`;

export const hexId = (id) => BigInt(id ?? 0).toString(16);

export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = number(bytes);
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit > 0 && value < 10 ? value.toFixed(1) : Math.round(value)} ${units[unit]}`;
}

export function rate(perSecond) {
  const value = number(perSecond);
  return value > 0 && value < 10 ? value.toFixed(1).replace('.0', '') : count(value);
}

export function millis(value) {
  const ms = number(value);
  if (ms >= 1000) {
    return `${(ms / 1000).toFixed(1)} s`;
  }
  return ms >= 10 ? `${Math.round(ms)} ms` : `${ms.toFixed(ms < 1 ? 2 : 1)} ms`;
}

export function duration(seconds) {
  for (const [unit, length] of [['day', 86400], ['hour', 3600], ['minute', 60]]) {
    if (seconds >= length) {
      return plural(Math.floor(seconds / length), unit);
    }
  }
  return plural(Math.max(0, Math.floor(seconds)), 'second');
}

export const ago = (unixMs) => `${duration((Date.now() - number(unixMs)) / 1000)} ago`;

export const clock = (unixMs) => new Date(number(unixMs)).toLocaleTimeString('en-GB');

/** The time, with the date if it isn't today. */
export function moment(unixMs) {
  const time = new Date(number(unixMs));
  const isToday = time.toDateString() === new Date().toDateString();
  const day = isToday ? '' : time.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' }) + ' ';
  return day + clock(unixMs);
}
