import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findSpace } from '../../../../src/records/model/space.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { declare } from '../../../support/spaces.js';
import { read } from './reading.js';

const fields = fieldsOf('id:unsigned meta:any? ratio:number? price:decimal?');
const space = findSpace('samples', declare({ samples: { fields } }));
const long = '12345678901234.5678';

test.each([
  ['csv', `id,ratio\n1,${long}`, '12345678901234.568'],
  ['csv', 'id;ratio\n1;12.345.678.901.234,5678', '12345678901234.568'],
  ['jsonl', `{"id":1,"ratio":${long}}`, '12345678901234.568'],
  ['csv', 'id,ratio\n1,1e-400', '0'],
  ['jsonl', '{"id":1,"ratio":1e-400}', '0'],
] as const)('a float that would be rounded is refused: %s %j', async (format, content, rounded) => {
  expect((await read(space, content, { format })).messages).toEqual([
    expect.stringContaining(`rounded to ${rounded}:`),
  ]);
});

const filesWith = (json: string) =>
  [
    ['csv', `id,meta\n1,"${json.replaceAll('"', '""')}"`],
    ['jsonl', `{"id":1,"meta":${json}}`],
  ] as const;

test.each([
  [`{"a": [{"b": ${long}}]}`, '{"a":[{"b":12345678901234.568}]}', 'rounded like floats'],
  [long, '12345678901234.568', 'rounded like floats'],
  ['[1e-400]', '[0]', 'rounded like floats'],
  ['{"a": 9007199254740993}', '{"a":"9007199254740993"}', 'stored as strings'],
  ['[-9007199254740992]', '["-9007199254740992"]', 'stored as strings'],
  ['[9007199254740993.0]', '["9007199254740993.0"]', 'stored as strings'],
  ['123456789012345678901234', '"123456789012345678901234"', 'stored as strings'],
])('the JSON value %s is stored as %s, and the import says so', async (json, stored, fact) => {
  for (const [format, content] of filesWith(json))
    expect(await read(space, content, { format })).toMatchObject({
      values: [[1, stored, undefined, undefined]],
      messages: [],
      warnings: [expect.stringContaining(fact)],
    });
});

test.each(filesWith('[1e400]'))('a number beyond all floats is refused: %s', async (format, content) => {
  expect((await read(space, content, { format })).messages).toEqual([
    expect.stringContaining('finite numbers'),
  ]);
});

test.each([
  ['csv', `id,price,ratio,meta\n1,${long},1.50000000000000000,"["": ${long}"", 2.50000000000000000]"`],
  ['jsonl', `{"id":1,"price":${long},"meta":{"a":"${long}","b":"[${long}]","c":2.50000000000000000}}`],
  ['jsonl', '{"id":1,"meta":[100000000000000000000,1e+21]}'],
  ['csv', 'id,ratio,meta\n1,0.10000000000000001,[0.10000000000000001]'],
] as const)('exact values are accepted: %s %j', async (format, content) => {
  expect(await read(space, content, { format })).toMatchObject({ warnings: [], messages: [] });
});

const countWarnings = async (json: string) =>
  (await read(space, `{"id":1,"meta":${json}}`, { format: 'jsonl' })).warnings.length;

test('JSON that JavaScript has printed is unchanged, until a long number follows it', async () => {
  const texts = fc.array(fc.constantFrom('"', '\\', ',', ':', '[', long)).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(texts, fc.double({ min: -1e15, max: 1e15, noNaN: true }))),
      async (values) => {
        const json = JSON.stringify(values);
        expect([await countWarnings(json), await countWarnings(`[${json},${long}]`)]).toEqual([0, 1]);
      },
    ),
  );
});
