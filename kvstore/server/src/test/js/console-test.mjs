// Tests the console's logic that needs no browser. Run it with node; it throws at the first wrong result.
import { fromText } from '../../main/resources/io/balsa/kv/http/console/web/bytes.js';
import { fromInput, fromLabel, toEscaped, toLabel, toPlain } from '../../main/resources/io/balsa/kv/http/console/web/notation.js';
import { below, covers, within } from '../../main/resources/io/balsa/kv/http/console/web/ranges.js';
import { compare, show } from '../../main/resources/io/balsa/kv/http/console/web/values.js';

/**
 * @param {unknown} actual
 * @param {unknown} expected
 * @param {unknown} input
 */
function expect(actual, expected, input = '') {
  if (JSON.stringify(actual) !== JSON.stringify(expected)) {
    throw new Error(`got ${JSON.stringify(actual)} instead of ${JSON.stringify(expected)} for ${JSON.stringify(input)}`);
  }
}

/**
 * Returns all sequences of at most `length` parts.
 *
 * @param {string[]} parts
 * @param {number} length
 * @returns {string[]}
 */
const sequences = (parts, length) =>
  length === 0 ? [''] : ['', ...sequences(parts, length - 1).flatMap((start) => parts.map((part) => start + part))];

const PARTS = ['\\', 'x', '41', ' ', '\t', '\n', '\r', '\0', '\xff', '\xc3', '\xa9', '\xed\xa0\x80', '\xc0\x80'].concat(
  ['\ufeff', '\u00a0', '\u202e', '\u2028', '\u0085', '😀'].map(fromText),
);

/** @param {string} text */
const inTextArea = (text) => text.replace(/\r\n?/g, '\n');

/** @param {string} text */
const onOneLine = (text) => text.replace(/\s+/g, ' ').trim();

function bytesSurviveWhatBrowsersDoToText() {
  const everyByte = Array.from({ length: 256 }, (_, byte) => String.fromCharCode(byte));
  for (const bytes of [...sequences(PARTS, 3), ...everyByte]) {
    const plain = toPlain(bytes);
    expect(plain === null ? bytes : fromText(inTextArea(plain)), bytes, bytes);
    expect(fromInput(inTextArea(toEscaped(bytes))), bytes, bytes);
    expect(fromInput(onOneLine(toLabel(bytes))), bytes, bytes);
  }
}

function notationIsReadable() {
  expect(toLabel(`${fromText('/größe/a b\ufeff')}\xff\\`), '/größe/a b\\xef\\xbb\\xbf\\xff\\\\');
  expect(show('a\r\nb', 'text').text, 'a\\x0d\nb');
  expect(show('C:\\x41', 'text'), { text: 'C:\\x41', notes: [] });
  expect(fromLabel('\\xampp\\'), '\\xampp\\');
}

function differentValuesHaveADifference() {
  const long = 'x'.repeat(300_000);
  const values = [null, ...sequences([' ', '\n', '\r', '\t', '\\x0d', '\0', '[1]'], 2), '[ 1]'];
  for (const old of values) {
    for (const now of values) {
      const signs = compare(old, now).lines.map((/** @type {{ sign: string }} */ line) => line.sign);
      expect(signs.includes('+') || signs.includes('-'), old !== now, [old, now]);
    }
  }
  for (const start of ['', '\0']) {
    const { lines } = compare(`${start}${long}a`, `${start}${long}b`);
    expect(lines.length < 10 && lines.at(-1).sign === '+' && lines.at(-1).text.endsWith('b'), true, start);
  }
}

function rangesAreCombinedAndCut() {
  const halves = [{ key: 'a/m', end: 'a0' }, { key: 'a/', end: 'a/m' }];
  expect(covers(halves, below('a/')), true);
  expect(covers(halves.slice(1), below('a/')), false);
  expect(covers([{ key: 'a', end: '' }], below('a')), false);
  expect(covers([{ key: '\0', end: '\0' }], below('\xff')), true);
  expect(within([below('a/b/'), below('a/'), below('a/'), { key: 'b', end: '' }], below('')), [below('a/'), { key: 'b', end: '' }]);
  expect(within([{ key: 'a/x', end: '\0' }, below('b')], below('a/')), [{ key: 'a/x', end: 'a0' }]);
}

for (const test of [bytesSurviveWhatBrowsersDoToText, notationIsReadable, differentValuesHaveADifference, rangesAreCombinedAndCut]) {
  test();
  console.log(`console: ${test.name} passed`);
}
