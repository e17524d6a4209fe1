import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { buildJsonValue, parseJsonExactly } from '../../../src/client/escaped-keys.js';

/* Node.js lacks the bug that browsers have, so these tests show that the client's repair changes no result. */

/** A JSON text, and the value that it stands for. */
interface Sample {
  readonly text: string;
  readonly value: unknown;
}

const toUnicodeEscape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
const spellings: readonly ((unit: string) => string)[] = [
  (unit) => JSON.stringify(unit).slice(1, -1),
  (unit) => (unit === '/' ? '\\/' : toUnicodeEscape(unit)),
];

const units = ['\\', '"', '/', '\n', 'u', '0', 'n', ':', ',', '}', ' ', 'ö', 'ж', '\ud800'];
const strings = fc
  .tuple(
    fc.oneof(
      fc.string({ unit: fc.constantFrom(...units), maxLength: 3 }),
      fc.constantFrom('__proto__', 'toString', 'length', '7'),
    ),
    fc.constantFrom(...spellings),
  )
  .map(([value, spell]) => ({ value, text: `"${value.split('').map(spell).join('')}"` }));

const literals = fc
  .constantFrom('null', 'true', 'false', '0', '-0', '12', '-1.5E+3', '1e400', '9007199254740993')
  .map((text): Sample => ({ text, value: JSON.parse(text) }));
const gaps = fc.constantFrom('', ' ', '\r\n\t');

const { sample: samples } = fc.letrec<Record<'sample' | 'list' | 'object', Sample>>((tie) => ({
  sample: fc.oneof({ maxDepth: 4 }, literals, strings, tie('list'), tie('object'), tie('object')),
  list: fc.tuple(fc.array(tie('sample'), { maxLength: 3 }), gaps).map(([items, gap]) => ({
    text: `[${gap}${items.map(({ text }) => text).join(`${gap},`)}]${gap}`,
    value: items.map(({ value }) => value),
  })),
  object: fc
    .tuple(fc.array(fc.tuple(strings, tie('sample')), { maxLength: 3 }), gaps)
    .map(([pairs, gap]) => ({
      text: `${gap}{${pairs.map(([key, { text }]) => `${key.text}${gap}:${gap}${text}`).join(',')}${gap}}`,
      value: Object.fromEntries(pairs.map(([key, { value }]) => [key.value, value])),
    })),
}));

/** Unlike an equality of objects, the result shows the order of keys, and a key such as `__proto__`. */
function toEntries(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  return [Array.isArray(value), Object.entries(value).map(([key, part]) => [key, toEntries(part)])];
}

test('each text gives its value, whichever keys were read before', async () => {
  const property = fc.property(samples, ({ text, value }) => {
    const results = [parseJsonExactly(text), buildJsonValue(text)];
    expect(results.map(toEntries)).toEqual([value, value].map(toEntries));
  });
  await fc.assert(property, { numRuns: 1_000 });
});

test.each([String.raw`{"\\":1,}`, String.raw`{"\\":"`, String.raw`{"\x":1}`, ''])('%s is refused', (text) => {
  expect(() => parseJsonExactly(text)).toThrow(SyntaxError);
});

test('deep nesting does not overflow the stack', () => {
  const depth = 50_000;
  expect(parseJsonExactly(String.raw`${'['.repeat(depth)}{"\\":1}${']'.repeat(depth)}`)).toHaveLength(1);
});
