import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { deriveFieldNames } from '../../../../src/import-export/folder/derived-names.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

const spaceOf = (names: readonly string[]) =>
  spaceWith(...names.map((name) => ({ name, type: 'string', is_nullable: true })));

test('similar headers find their proposed fields in any order, and without each other', async () => {
  const long = 'How much do you agree with this statement about';
  const similar = [
    'Price (€)',
    'Price ($)',
    'Price (¥)',
    'price',
    'Price',
    'Price EUR',
    'price_eur',
    'FG',
    'FG%',
    '3P',
    '3P%',
    '%',
    '+/-',
    'A+',
    'A-',
    'Мать',
    'Мат',
    'Mat',
    'Цена ($)',
    'Цена (€)',
    `${long} cats`,
    `${long} dogs`,
  ];
  const deliveries = fc
    .shuffledSubarray(similar, { minLength: 1 })
    .chain((first) => fc.tuple(fc.constant(first), fc.shuffledSubarray(first, { minLength: 1 })));
  const property = fc.property(deliveries, async ([first, next]) => {
    const space = spaceOf(deriveFieldNames(first));
    const row = { id: 1, ...Object.fromEntries(next.map((header) => [header, `of ${header}`])) };
    const expected = [1, ...first.map((header) => (next.includes(header) ? `of ${header}` : undefined))];
    for (const content of [`${Object.keys(row).join()}\n${Object.values(row).join()}`, JSON.stringify(row)])
      expect(await read(space, content)).toMatchObject({ values: [expected], messages: [] });
  });
  await fc.assert(property, { numRuns: 30 });
}, 30_000);

test.each([
  ['Price,Price\n4,5', ['price', 'price_2'], 'their order decides'],
  ['4,5\n6,7', ['column_1', 'column_2'], 'Line 1 is read as a row'],
  ['France,Paris\nItaly,Rome\nSpain,Madrid', ['france', 'paris'], 'Line 1 is skipped as the header'],
])('the import of %j into %j says what it assumes', async (content, names, warning) => {
  expect(await read(spaceOf(names), content)).toMatchObject({
    messages: [],
    warnings: [expect.stringContaining(warning)],
  });
});

test('a column finds the reference that could not have its name', async () => {
  expect((await read(spaceOf(['constructor_ref_id']), 'id,constructorId\n1,7')).values).toEqual([[1, '7']]);
});
