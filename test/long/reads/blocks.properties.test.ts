import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import type { PartialGroup, PartialSum } from '../../../src/records/protocol/groups.js';
import { addExact, formatExact } from '../../../src/records/values/exact-sum.js';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';

/* A scan in blocks decodes and compares the stored bytes itself. It must answer as Tarantool's decoder and comparisons do. */

const nearPowers = (...bits: number[]) =>
  fc.tuple(fc.constantFrom(...bits), fc.bigInt(-2n, 1n)).map(([bit, step]) => 2n ** BigInt(bit) + step);
const magnitude = nearPowers(1, 5, 7, 8, 15, 16, 31, 32, 47, 51, 53, 62);
const sign = fc.constantFrom('', '-');
const digits = (maxLength: number) =>
  fc.string({ unit: fc.constantFrom('0', '0', '1', '5', '9', '9'), minLength: 1, maxLength, size: 'max' });
const joined = (...parts: fc.Arbitrary<unknown>[]) => fc.tuple(...parts).map((values) => values.join(''));
const letters = Array.from("aAáeÉsSßæiıİ'’ \nиЙйёЕσΣςか中😀\u0301\u0306");
const word = fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 3 });
const padding = fc.constantFrom(0, 0, 0, 3, 30, 254).map((length) => 'e'.repeat(length));
const instant = fc.constantFrom('1969-12-31T23:59:5', '2026-03-29T00:59:5', '2026-03-31T22:00:0');

const values = {
  natural: magnitude.map(String),
  whole: joined(sign, magnitude),
  real: fc.oneof(
    fc.double({ min: -1e15, max: 1e15, noNaN: true }),
    fc.constantFrom(0, 1, 0.3, 0.1 + 0.2, -2),
  ),
  amount: fc.oneof(
    joined(sign, digits(19), fc.constant('.'), digits(19)),
    joined(sign, fc.constantFrom('1.', '0.10000000000000000000', '9007199254740993.'), digits(2)),
    fc.constantFrom('0', '1e3', '1000', '9'.repeat(38)),
  ),
  text: joined(padding, word),
  name: joined(word, padding, word),
  token: joined(fc.constant('6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b123'), digits(1)),
  flag: fc.boolean(),
  day: joined(fc.constantFrom('2025-12-1', '2026-01-1'), digits(1)),
  bonus: joined(digits(1), fc.constant('.50')),
  time: joined(instant, digits(1), fc.constantFrom('Z', '.000000001Z', '.5Z')),
};
type Name = keyof typeof values;

const fieldsFor = (space: string) =>
  fieldsOf(
    'id:unsigned parent_id:unsigned? natural:unsigned? whole:integer? real:number? amount:decimal? text:string? ' +
      'name:string? token:uuid? flag:boolean? day:date? bonus:decimal time:datetime?',
    { parent_id: { references: space }, name: { collation: 'unicode_ci' }, bonus: { default: '1.50' } },
  );
const { run } = useExistingSpaces(
  {
    items: { fields: fieldsFor('items'), indexes: [['flag', 'day']] },
    // Tarantool 2.6 has no times.
    foreign_items: existing(fieldsFor('foreign_items').slice(0, -1), { read_only: true }),
  },
  `local space = box.schema.space.create('foreign_items')
   space:create_index('id')
   space:create_index('parent', {unique = false, parts = {{2, 'unsigned', is_nullable = true}}})`,
);
beforeAll(() => run(readFileSync(new URL('blocks.lua', import.meta.url), 'utf8')));

const rowCount = 1_500;
const anyId = fc.integer({ min: 1, max: rowCount });
/** Rows and operands take their values from these lists, so that they are often equal. */
const pools = new Map<string, unknown[]>();
for (const [name, value] of Object.entries(values))
  pools.set(name, await fc.sample<unknown>(value, { numRuns: 80 }));
const pooled = (name: Name) => fc.constantFrom(...(pools.get(name) ?? []));
const numeric = ['natural', 'whole', 'real', 'amount', 'bonus'] as const;
const foreignNames = [
  'natural',
  'whole',
  'real',
  'amount',
  'text',
  'name',
  'token',
  'flag',
  'day',
  'bonus',
] as const;

function anyConditions(name: Name) {
  const value = pooled(name);
  const operands: [string, fc.Arbitrary<unknown>][] = [
    ['eq', value],
    ['ne', value],
    ['in', fc.array(value)],
    ['is_null', fc.boolean()],
  ];
  const bound = name === 'natural' ? fc.oneof(value, fc.constant(-1)) : value;
  if (name !== 'token' && name !== 'flag')
    operands.push(['gt', bound], ['gte', bound], ['lt', bound], ['lte', bound]);
  if (name === 'text' || name === 'name') {
    const part = fc.oneof(word, fc.constantFrom('', ...letters));
    operands.push(['contains', part], ['starts_with', part]);
  }
  const entry = fc.oneof(...operands.map(([operator, operand]) => fc.tuple(fc.constant(operator), operand)));
  return fc
    .array(entry, { minLength: 1, maxLength: 2 })
    .map((list) => ({ [name]: Object.fromEntries(list) }));
}

function formatSum([count, ...terms]: PartialSum): string {
  if (!terms.every(Number.isInteger)) return `${count}: ${terms.join()}`;
  let sum = { amount: 0n, exponent: 0 };
  for (let index = 0; index < terms.length; index += 2)
    sum = addExact(sum, { exponent: Number(terms[index]), amount: BigInt(terms[index + 1] ?? 0) });
  return `${count}: ${formatExact(sum)}`;
}

const formatGroup = ([by, count, sums, min, max]: PartialGroup) => [by, count, sums.map(formatSum), min, max];

describe.each([
  { space: 'items', names: [...foreignNames, 'time' as const], hasMisfits: false },
  { space: 'foreign_items', names: [...foreignNames], hasMisfits: true },
])('in $space', ({ space, names, hasMisfits }) => {
  const anyName = fc.constantFrom(...names);
  const search = word.map((text) => ({ $search: { fields: ['text', 'name'], text } }));
  const condition = fc.oneof(search, ...names.map(anyConditions));
  const related = (filter: fc.Arbitrary<object>) =>
    fc
      .record({ filter, is_list: fc.boolean() })
      .map((relation) => ({ $related: [{ space, by: 'parent_id', ...relation }] }));
  const nest = (inner: fc.Arbitrary<object>): fc.Arbitrary<object> =>
    fc.oneof(
      inner,
      related(inner),
      fc.record({ $not: inner }),
      fc.record({ $or: fc.array(inner, { maxLength: 3 }) }),
      fc.record({ $and: fc.array(inner, { maxLength: 2 }) }),
    );
  const answerBothWays = async (request: object) =>
    Object(await run('return subject.answer_both_ways(...)', JSON.stringify({ space, ...request })));
  async function expectSameAnswers(request: object) {
    const [inBlocks, plainly] = await answerBothWays(request);
    expect(inBlocks).toEqual(plainly);
  }

  const cell = (name: Name) =>
    fc.option(fc.option(pooled(name), { freq: 30 }), { freq: 30, nil: hasMisfits ? 'misfit' : null });
  beforeAll(async () => {
    const rows = await fc.sample(fc.noBias(fc.tuple(fc.option(anyId), ...names.map(cell))), {
      numRuns: rowCount,
    });
    // Some rows end before their last fields, as if these were added later. Some have a string that is too long to be known.
    const stored = rows.map((row, index) => {
      const whole: unknown[] = [index + 1, ...row];
      if (index % 500 === 499) return whole.with(6, 'a'.repeat(70_000));
      return index % 9 === 0 ? whole.slice(0, -3) : whole;
    });
    await run('subject.fill(...)', space, JSON.stringify(stored));
  });

  test.each([
    ['conditions', condition, 500],
    ['clauses', nest(nest(condition)), 100],
  ])('%s match the same rows', async (_, filters, numRuns) => {
    const property = fc.property(filters, (filter) => expectSameAnswers({ kind: 'count', filter }));
    await fc.assert(property, { numRuns });
  });

  test('pages have the same rows', async () => {
    const page = fc.record({
      filter: fc.oneof(fc.constant({}), nest(condition)),
      order: fc.oneof(anyName, anyName, fc.constant('id')),
      descending: fc.boolean(),
      then_by: fc.array(fc.record({ field: anyName, descending: fc.boolean() }), { maxLength: 2 }),
      limit: fc.constantFrom(1, 20, 200),
      // No list continues after a value of a wrong type.
      bounds: hasMisfits ? fc.constant({}) : fc.record({ after: anyId, before: anyId }, { requiredKeys: [] }),
    });
    const property = fc.property(page, (request) =>
      expectSameAnswers({ kind: 'page', select: ['id'], ...request }),
    );
    await fc.assert(property, { numRuns: 150 });
  });

  test('groups have the same totals', async () => {
    // Values of wrong types, and equal decimals, can form several groups, which only the gateway merges.
    const fields = hasMisfits ? ['parent_id'] : ['parent_id', 'whole', 'name', 'token', 'flag', 'time'];
    const periods = hasMisfits ? ['day'] : ['day', 'time'];
    const key = fc.oneof(
      fc.record({ field: fc.constantFrom(...fields) }),
      fc.record({ field: fc.constantFrom(...periods), period: fc.constantFrom('day', 'month') }),
    );
    const groups = fc.record({
      by: fc.array(key, { maxLength: 3 }).filter(([first]) => first?.field !== 'parent_id'),
      sum: fc.subarray([...numeric], { minLength: 1, maxLength: 2 }),
      min: fc.array(anyName, { maxLength: 1 }),
      max: fc.array(anyName, { maxLength: 1 }),
      offsets: fc.constant([3_600, Date.UTC(2026, 2, 29, 1) / 1_000, 7_200]),
    });
    const property = fc.property(groups, async (request) => {
      const [inBlocks, plainly] = await answerBothWays({ kind: 'count', groups: request });
      expect(inBlocks.map(formatGroup)).toEqual(plainly.map(formatGroup));
    });
    await fc.assert(property, { numRuns: 40 });
  });
});

test('no two plain letters join, and each equals its replacement', async () => {
  const code = `
    local collation, plain_letters = require('records.values.collation'), require('records.values.plain_letters')
    local utf8, wrong, replacements = require('utf8'), {}, {}
    for code = 1, 0x4e10 do
      local letter = utf8.char(code)
      local replacement = plain_letters.fold_string(letter)
      if replacement == letter then table.insert(replacements, letter) end
      if replacement and (#replacement > #letter or not collation.is_among({replacement}, letter)) then table.insert(wrong, letter) end
    end
    for _, first in ipairs(replacements) do
      for _, second in ipairs(replacements) do
        -- The combining grapheme joiner keeps ICU from joining two letters.
        local are_joined = collation.compare(first .. second, first .. utf8.char(0x34f) .. second) ~= 0
        if are_joined or (first ~= second and collation.has_prefix(first, second)) then table.insert(wrong, first .. second) end
      end
      require('fiber').yield()
    end
    return {wrong = wrong, has_letters = #replacements > 300}`;
  expect(await run(code)).toEqual({ wrong: [], has_letters: true });
});
