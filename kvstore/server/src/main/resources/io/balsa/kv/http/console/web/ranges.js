// Sets of keys, as permissions name them.
import { endOfPrefix } from './bytes.js';

/**
 * The keys from `key` to before `end`. As in the API, an empty end means only `key`, and the end \0 means all further keys.
 *
 * @typedef {{ key: string, end: string }} Range
 */

/** Sorts after every key, because it is no byte. */
const LAST = '\u0100';

/** @param {Range} range */
const limitOf = ({ key, end }) => (end === '' ? `${key}\0` : end === '\0' ? LAST : end);

/**
 * @param {string} prefix
 * @returns {Range}
 */
export const below = (prefix) => ({ key: prefix || '\0', end: endOfPrefix(prefix) });

/**
 * Whether the ranges together contain all keys of another one.
 *
 * @param {Range[]} ranges
 * @param {Range} wanted
 */
export function covers(ranges, wanted) {
  let reached = wanted.key;
  for (const range of ranges.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    if (range.key <= reached && limitOf(range) > reached) {
      reached = limitOf(range);
    }
  }
  return reached >= limitOf(wanted);
}

/**
 * Returns the parts of the ranges that lie within another one, without those that are part of another result.
 *
 * @param {Range[]} ranges
 * @param {Range} outer
 * @returns {Range[]}
 */
export function within(ranges, outer) {
  const parts = ranges
    .map((range) => ({
      key: [range.key, outer.key].toSorted()[1],
      limit: [limitOf(range), limitOf(outer)].toSorted()[0],
    }))
    .filter(({ key, limit }) => key < limit)
    .map(({ key, limit }) => ({ key, end: limit === `${key}\0` ? '' : limit === LAST ? '\0' : limit }));
  return parts.filter(
    (part, at) => !parts.some((other, otherAt) => covers([other], part) && (otherAt < at || !covers([part], other))),
  );
}
