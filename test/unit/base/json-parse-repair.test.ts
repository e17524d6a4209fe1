import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createRepairedParse, repairJsonParse } from '../../../src/base/json-parse-repair.js';
import { buildJsonRoot } from '../../../src/client/escaped-keys.js';
import { parseStoredJson } from '../../../src/records/values/json.js';

/* Not every Node.js has the bug. Without it, these tests show that the repair changes no result. */

const parse = createRepairedParse(JSON.parse);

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
    const results = [parse(text), parse(text, (_key, part) => part), Reflect.get(buildJsonRoot(text), '')];
    expect(results.map(toEntries)).toEqual([value, value, value].map(toEntries));
  });
  await fc.assert(property, { numRuns: 1_000 });
});

test.each<[string, (text: string) => unknown]>([
  ['JSON.parse', (text) => JSON.parse(text)],
  ['JSON.parse with a reviver', (text) => JSON.parse(text, (_key, value) => value)],
  ['a stored value', parseStoredJson],
  ['Response.json()', (text) => new Response(text).json()],
])('after the repair, %s does not give an escaped key the name of an earlier key', async (name, read) => {
  repairJsonParse();
  const earlier = await read(String.raw`{"${name}":"x","gr\\u0":1}`);
  const later = await read(String.raw`{"${name}":"rot","gr\u00f6\u00dfe":42}`);
  expect([earlier, later]).toEqual([
    { [name]: 'x', 'gr\\u0': 1 },
    { [name]: 'rot', größe: 42 },
  ]);
});

test('JSON.parse is replaced at most once', () => {
  repairJsonParse();
  const repaired = JSON.parse;
  repairJsonParse();
  expect(JSON.parse).toBe(repaired);
});

test('a reviver gets the parts first, with their parent and their source, and can replace and remove them', () => {
  const calls: unknown[] = [];
  function revive(this: Record<string, unknown>, key: string, value: unknown, context?: object): unknown {
    calls.push([key, Object.keys(this), context]);
    if (key === '\n') this['changed'] = 2;
    if (key === 'removed') return undefined;
    return typeof value === 'number' ? -value : value;
  }

  const result = parse(String.raw`{"\n":[1.50],"changed":1,"removed":"\u0061","last":null}`, revive);
  expect(result).toStrictEqual({ '\n': [-1.5], changed: -2, last: null });
  const keys = ['\n', 'changed', 'removed', 'last'];
  expect(calls).toEqual([
    ['0', ['0'], { source: '1.50' }],
    ['\n', keys, {}],
    ['changed', keys, {}],
    ['removed', keys, { source: String.raw`"\u0061"` }],
    ['last', ['\n', 'changed', 'last'], { source: 'null' }],
    ['', [''], {}],
  ]);
});

test.each([String.raw`{"\\":1,}`, String.raw`{"\\":"`, String.raw`{"\x":1}`, ''])('%s is refused', (text) => {
  expect(() => parse(text)).toThrow(SyntaxError);
  expect(() => parse(text, () => 1)).toThrow(SyntaxError);
});

test('a buffer is read as its text', () => {
  expect(Reflect.apply(parse, JSON, [Buffer.from(String.raw`{"\\":1}`)])).toEqual({ '\\': 1 });
});

test('deep nesting does not overflow the stack', () => {
  const depth = 50_000;
  expect(parse(String.raw`${'['.repeat(depth)}{"\\":1}${']'.repeat(depth)}`)).toHaveLength(1);
});
