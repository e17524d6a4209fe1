import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseJson } from '../../../../src/base/json.js';
import { parsePostgresArray } from '../../../../src/import-export/read/postgres-arrays.js';
import { spaceWith } from '../../spaces/declared.js';
import { read } from './reading.js';

/** Resolves to the stored value of one cell, or to the message about it. */
async function readCell(type: string, cell: string) {
  const text = `id,value\n1,"${cell.replaceAll('"', '""')}"\n`;
  const { values, problems } = await read(spaceWith({ name: 'value', type }), text);
  return problems[0]?.message ?? values[0]?.[1];
}

/** Quotes as PostgreSQL does. */
function writeItem(item: unknown, space = ''): string {
  if (Array.isArray(item)) return `{${item.map((each) => space + writeItem(each, space) + space).join(',')}}`;
  if (typeof item !== 'string') return 'NULL';
  return /^$|^NULL$|[{}"\\, \n]/.test(item) ? `"${item.replaceAll(/["\\]/g, '\\$&')}"` : item;
}

test('a null of a table with one column is never dropped', async () => {
  const space = spaceWith({ name: 'score', type: 'integer', is_nullable: true });
  const content = 'score\n1\n\n3\n';
  expect((await read(space, content)).messages).toEqual([expect.stringMatching(/^3 .*--null ''/)]);
  const { values } = await read(space, content, { null: '' });
  expect(values.map(([, score]) => score)).toEqual([1, null, 3]);
});

describe('arrays', () => {
  // PostgreSQL 15 has written these cells.
  test.each([
    ['{}', []],
    ['{1,-2,NULL}', ['1', '-2', null]],
    ['{9007199254740993}', ['9007199254740993']],
    [String.raw`{a,"b c","q\"x","b\\s","NULL","","{x}"}`, ['a', 'b c', 'q"x', 'b\\s', 'NULL', '', '{x}']],
    ['{"l\nb"," pad ",é😀,\u00A0,１,a:b;c}', ['l\nb', ' pad ', 'é😀', '\u00A0', '１', 'a:b;c']],
    ['[1:2][1:1]={{1},{2}}', [['1'], ['2']]],
    [String.raw`{"{\"a\": 1}"}`, ['{"a": 1}']],
    ['{(1,1),(0,0);NULL;(2,2),(0,0)}', ['(1,1),(0,0)', null, '(2,2),(0,0)']],
  ])('%s is a list of strings', async (cell, items) => {
    expect(await readCell('array', cell)).toBe(JSON.stringify(items));
  });

  test.each(['{a', '{"a}', '{a,}', '{,a}', '{a}}', '{a: 1}', '{"a"b}', '[0:1]', '{{{{{{{a}}}}}}}'])(
    '%s is refused',
    async (cell) => {
      expect(await readCell('array', cell)).toContain('or an array of PostgreSQL, such as {a,"b c"}');
    },
  );

  test('bounds that do not start at 1 are lost only on request', async () => {
    const space = spaceWith({ name: 'value', type: 'array' });
    const content = 'id,value\n1,[1:1][-1:-1]={{a}}\n';
    expect((await read(space, content)).problems).toMatchObject([
      { line: 2, message: expect.stringContaining('--bounds drop'), question: { option: 'bounds' } },
    ]);
    expect(await read(space, content, { bounds: 'drop' })).toMatchObject({
      values: [[1, '[["a"]]']],
      problems: [],
      warnings: [],
    });
  });

  const runs = { numRuns: 500 };
  const tricky = fc.string({ unit: fc.constantFrom(...'a1é{}"\\,;:[] \n'.split(''), 'NULL'), maxLength: 6 });

  test('an array comes back as it was written, and no beginning of it is an array', async () => {
    const list = fc.array(fc.option(tricky), { maxLength: 4 });
    const property = fc.property(fc.oneof(list, fc.array(list, { maxLength: 3 })), (items) => {
      const text = writeItem(items);
      expect(parsePostgresArray(text)).toEqual({ items, hasOtherBounds: false });
      expect(parsePostgresArray(writeItem(items, ' \n'))?.items).toEqual(items);
      for (let length = 0; length < text.length; length++)
        expect(parsePostgresArray(text.slice(0, length))).toBeNull();
    });
    await fc.assert(property, runs);
  });

  test('no JSON but {} is an array of PostgreSQL', async () => {
    const texts = fc.oneof(
      fc.json({ maxDepth: 2 }),
      tricky.map((text) => `{${text}}`),
    );
    const property = fc.property(texts, (text) => {
      const isBoth = parseJson(text) !== undefined && parsePostgresArray(text) !== null;
      expect(isBoth).toBe(/^\{\s*\}$/.test(text));
    });
    await fc.assert(property, runs);
  });
});

test.each([
  ['varbinary', String.raw`\xdead`, '3q0='],
  ['varbinary', String.raw`\x`, ''],
  ['datetime', '1880-01-01 00:19:32+00:19:32', '1880-01-01T00:00:00Z'],
  ['datetime', '1879-12-31 19:03:58.000001-04:56:02', '1880-01-01T00:00:00.000001Z'],
])('the %s %s is %j', async (type, cell, value) => {
  expect(await readCell(type, cell)).toBe(value);
});

test.each([String.raw`\xdea`, String.raw`\xdeag`])('the bytes %s are refused, not cut', async (cell) => {
  expect(await readCell('varbinary', cell)).toContain('must have two hexadecimal digits for each byte');
});

test.each([
  ['varbinary', 'dead', 'dead'],
  ['array', '[1, "a"]', '[1,"a"]'],
  ['map', '{}', '{}'],
  ['any', '{}', '{}'],
  ['any', String.raw`\xdead`, String.raw`"\\xdead"`],
  ['string', '{a,b}', '{a,b}'],
])('the %s %s only looks like PostgreSQL, and stays %s', async (type, cell, value) => {
  expect(await readCell(type, cell)).toBe(value);
});
