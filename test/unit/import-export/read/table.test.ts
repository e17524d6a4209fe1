import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readTable } from './reading.js';

test.each<[string, readonly string[] | null, number]>([
  ['a,b\n1,x\n2,y', ['a', 'b'], 2],
  ['1,x\n2,y', null, 2],
  ['Source,Office,2024\na,b,c,d\nx,1,2,3\ny,4,5,6', ['a', 'b', 'c', 'd'], 2],
  ['Made by,Ann,draft\n\na,b,c\nx,1,2\ny,4,5', ['a', 'b', 'c'], 2],
  ['Country,2019,2020\nPeru,1.5,2.5\nChad,3.5,4', ['Country', '2019', '2020'], 2],
  ['Peru,2019,2020\nChad,2001,2003', null, 2],
  ['Prices, net\n\nname;price;vat\nLamp;1,5;7\nDesk;2,5;7', ['name', 'price', 'vat'], 2],
  ['1,5;2,5\n3,5;4,5', null, 2],
  ['1,,,\n2,a,b,c\n3,d,e,f', null, 3],
  ['name|city\nAda|London', ['name', 'city'], 1],
  ['Ada\tLondon\nBob\tLondon', null, 2],
  [',name\n0,Ada\n1,Bob', ['', 'name'], 2],
  ['name\nAda\n"Lovelace, Ada"', ['name'], 2],
])('%j has the header %j and %i rows', async (content, expected, rowCount) => {
  const { headers, records } = await readTable(content);
  expect([headers, records.length]).toEqual([expected, rowCount]);
});

test('a row of units below the header is refused, unless the user confirms the header', async () => {
  const content = 'item,weight,width\n,kg,cm\nLamp,1.5,20\nDesk,30,120';
  await expect(readTable(content)).rejects.toMatchObject({ problems: [{ line: 2, message: /"kg"/ }] });
  expect((await readTable(content, { header: 'yes' })).records).toHaveLength(3);
  expect((await readTable('zip,floor\nSW1A,1\n10115,2\n75001,3')).records).toHaveLength(3);
});

test('an empty line of a file with one column is a null only with the option null', async () => {
  const content = 'score\n1\n\n3\n';
  await expect(readTable(content)).rejects.toMatchObject({ problems: [{ line: 3 }] });
  expect((await readTable(content, { null: '' })).cells).toEqual([['1'], [null], ['3']]);
});

test('cells are as the import gets them', async () => {
  expect((await readTable('a,b,c,d\n\'=1,,NULL,-\n2,"",#HIDDEN,"-"', { null: '-' })).cells).toEqual([
    ["'=1", '', 'NULL', null],
    ['2', '', undefined, '-'],
  ]);
  expect((await readTable('1\ta\\nb\t\\N\n2\tc\t\\N', { escapes: 'backslash' })).cells).toEqual([
    ['1', 'a\nb', null],
    ['2', 'c', null],
  ]);
});

test('the keys of JSON are the columns, and its cells have kinds', async () => {
  const { headers, records } = await readTable(
    '[\n {"a": 12345678901234567890},\n\n {\n "b": [1], "a": null}\n]\n',
  );
  expect({ headers, records }).toEqual({
    headers: ['a', 'b'],
    records: [
      { line: 2, cells: ['12345678901234567890'], kinds: ['number'] },
      { line: 4, cells: [null, '[1]'], kinds: [undefined, 'json'] },
    ],
  });
});

test.each([
  ['[{"a":1},{"a":', 'The JSON array does not end'],
  ['[{"a":1}]\n[{"a":2}]', 'The file goes on after its JSON array'],
])('%j is refused', async (content, message) => {
  await expect(readTable(content)).rejects.toThrow(message);
});

test('a JSON array has its objects in rising lines, however it is printed and cut into chunks', async () => {
  const text = fc.string({
    unit: fc.constantFrom('"', '\\', '[', ']', '{', '}', ',', '\n', 'é'),
    maxLength: 5,
  });
  const objects = fc.array(
    fc.record({ a: fc.array(fc.oneof(text, fc.record({ b: text })), { maxLength: 2 }) }),
  );
  await fc.assert(
    fc.property(objects, fc.nat(2), fc.integer({ min: 1, max: 30 }), async (rows, indent, chunkSize) => {
      const { records } = await readTable(JSON.stringify(rows, null, indent), { chunkSize });
      expect(records.map(({ cells }) => cells[0])).toEqual(rows.map(({ a }) => JSON.stringify(a)));
      expect(records.every(({ line }, at) => line > (records[at - 1]?.line ?? 0))).toBe(true);
    }),
    { numRuns: 40 },
  );
}, 60_000);

test('the line of the header can be named', async () => {
  const content = 'Made by,Ann,draft\na,b,c\nx,y,z';
  expect(await readTable(content, { header: 2 })).toMatchObject({
    headers: ['a', 'b', 'c'],
    cells: [['x', 'y', 'z']],
  });
  await expect(readTable(content, { header: 9 })).rejects.toThrow('correct --header');
});
