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
  ['csv', `id,meta\n1,"{""a"": ${long}}"`, 'meta'],
  ['csv', `id,meta\n1,"[1, ${long}]"`, 'meta'],
  ['csv', `id,meta\n1,${long}\n2,${long}9`, 'meta'],
  ['csv', `id,ratio\n1,${long}`, 'ratio'],
  ['csv', 'id;ratio\n1;12.345.678.901.234,5678', 'ratio'],
  ['jsonl', `{"id":1,"meta":{"a":[{"b":${long}}]}}`, 'meta'],
  ['jsonl', `{"id":1,"meta":[${long}]}`, 'meta'],
  ['jsonl', `{"id":1,"meta":${long}}`, 'meta'],
  ['jsonl', `{"id":1,"ratio":${long}}`, 'ratio'],
] as const)('a number that would be rounded is refused: %s %j', async (format, content, column) => {
  const { problems } = await read(space, content, { format });
  expect(problems[0]).toMatchObject({
    column,
    message: expect.stringContaining('rounded to 12345678901234.568'),
  });
});

test.each([
  ['csv', 'id,meta\n1,[1e-400]'],
  ['csv', 'id,ratio\n1,1e-400'],
  ['jsonl', '{"id":1,"ratio":1e-400}'],
] as const)('a number that becomes 0 is refused: %s %j', async (format, content) => {
  expect((await read(space, content, { format })).messages).toEqual([
    expect.stringContaining('rounded to 0'),
  ]);
});

test.each([
  ['csv', `id,price,ratio,meta\n1,${long},1.50000000000000000,"["": ${long}"", 2.50000000000000000]"`],
  ['jsonl', `{"id":1,"price":${long},"meta":{"a":"${long}","b":"[${long}]","c":2.50000000000000000}}`],
  ['csv', 'id,ratio,meta\n1,0.10000000000000001,[0.10000000000000001]'],
] as const)('exact values are accepted: %s %j', async (format, content) => {
  expect(await read(space, content, { format })).toMatchObject({ warnings: [], messages: [] });
});

const countProblems = async (json: string) =>
  (await read(space, `{"id":1,"meta":${json}}`, { format: 'jsonl' })).problems.length;

test('JSON that JavaScript has printed is accepted, until a long number follows it', async () => {
  const texts = fc.array(fc.constantFrom('"', '\\', ',', ':', '[', long)).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(texts, fc.double({ min: -1e15, max: 1e15, noNaN: true }))),
      async (values) => {
        const json = JSON.stringify(values);
        expect([await countProblems(json), await countProblems(`[${json},${long}]`)]).toEqual([0, 1]);
      },
    ),
  );
});
