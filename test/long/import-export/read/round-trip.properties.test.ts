import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { encodeWorkbook } from '../../../../src/import-export/export/workbook.js';
import type { SpaceField } from '../../../../src/records/model/space.js';
import { parseValueToStore } from '../../../../src/records/model/values.js';
import { getFieldType } from '../../../../src/records/values/field-types.js';
import { isAcceptedBy } from '../../../../src/records/values/scalars.js';
import { jsonScalar } from '../../../../src/records/values/json.js';
import { spaceWith } from '../../../unit/spaces/declared.js';
import { read, type Options } from '../../../unit/import-export/read/reading.js';

// Some of these compute for a second, and much longer on a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const pieces = [
  '"',
  "'",
  ',',
  ';',
  '|',
  '\t',
  '\n',
  '\r\n',
  ' ',
  '=',
  '-',
  '#HIDDEN',
  '#INCOMPLETE',
  'NULL',
  'a',
  'é',
  '😀',
  '1.234',
  '_x000D_',
  '<&amp;',
];
const text = fc
  .string({ unit: fc.constantFrom(...pieces), maxLength: 4 })
  .filter((each) => each === '' || each.trim() !== '');
const time = fc
  .date({ min: new Date('0001-01-01'), max: new Date('9999-12-31'), noInvalidDate: true })
  .map((date) => date.toISOString());
const json = fc
  .jsonValue({ maxDepth: 2 })
  .filter((value) => value !== null && isAcceptedBy(jsonScalar, value));
const thousandths = fc.integer({ min: -9999, max: 9999 }).map((number) => number / 1000);

/** A declaration of each type, with its inputs. */
const kinds: readonly (readonly [object, fc.Arbitrary<unknown>])[] = [
  [{ type: 'string', min: 0, multiline: true }, text],
  [
    { type: 'string', values: ['new', 'New', 'in-progress', '2xl', 'null'] },
    fc.constantFrom('new', 'New', 'in-progress', '2xl', 'null'),
  ],
  [{ type: 'integer' }, fc.integer()],
  [{ type: 'unsigned', max: 2 ** 64 }, fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String)],
  [{ type: 'double' }, fc.double({ noNaN: true, noDefaultInfinity: true }).map((number) => number + 0)],
  [{ type: 'number' }, thousandths],
  [
    { type: 'decimal' },
    fc.oneof(
      thousandths.map(String),
      fc.bigInt({ min: 1n, max: 10n ** 30n }).map((whole) => `-${whole}.50`),
    ),
  ],
  [{ type: 'boolean' }, fc.boolean()],
  [{ type: 'uuid' }, fc.uuid()],
  [{ type: 'date' }, time.map((each) => each.slice(0, 10))],
  [
    { type: 'datetime' },
    fc.oneof(
      time,
      time.map((each) => each.replace('Z', '456789Z')),
    ),
  ],
  [{ type: 'varbinary' }, fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('base64'))],
  [{ type: 'any' }, fc.oneof(json, text)],
  [{ type: 'scalar' }, fc.oneof(text, thousandths, fc.boolean())],
  [{ type: 'array' }, fc.array(json, { maxLength: 2 })],
  [{ type: 'map' }, fc.record({ a: json })],
];

const space = spaceWith(...kinds.map(([keys], at) => ({ name: `field_${at}`, is_nullable: true, ...keys })));
const inputs = [
  fc.integer({ min: 1 }).map(String),
  ...kinds.map(([, input]) => fc.oneof(input, input, fc.constantFrom(null, undefined))),
];
const [, ...others] = space.fields;

/** Exports have the id, or are one column. Undefined stands for a hidden value. */
const tables = fc.record({
  columns: fc.oneof(
    fc.subarray(others).map((fields) => [space.key[0], ...fields]),
    fc.constantFrom(...others).map((field) => [field]),
  ),
  rows: fc.array(fc.tuple(...inputs), { maxLength: 4 }),
  chunkSize: fc.integer({ min: 16, max: 400 }),
});

const toOutput = (input: unknown, field: SpaceField): unknown =>
  input == null ? input : getFieldType(field).scalar.serialize(input);
const toStored = (input: unknown, field: SpaceField): unknown =>
  input == null ? input : parseValueToStore(input, field, '');

test.each<['csv' | 'jsonl', Record<string, string>, Options]>([
  ['csv', {}, {}],
  ['csv', { delimiter: 'semicolon', decimal: 'comma' }, { decimal: 'comma' }],
  ['csv', { delimiter: 'tab' }, { decimal: 'point' }],
  ['jsonl', {}, {}],
])('what an export wrote as %s with %j comes back equal', async (format, parameters, options) => {
  await fc.assert(
    fc.property(tables, async ({ columns, rows, chunkSize }) => {
      const titled = columns.map((field) => ({ field, title: field.graphqlName }));
      const encoder = encoderFactories[format](titled, new Map(Object.entries(parameters)));
      const content =
        encoder.head +
        encoder.encodeRows(rows.map((row) => columns.map((field) => toOutput(row[field.index], field))));
      const { values, messages } = await read(space, content, { format, chunkSize, ...options });
      expect(messages).toEqual([]);
      expect(values).toEqual(
        rows.map((row) =>
          space.fields.map((field) =>
            columns.includes(field) ? toStored(row[field.index], field) : undefined,
          ),
        ),
      );
    }),
    { numRuns: 100 },
  );
});

// An import spells a time of whole seconds without the fraction.
const unify = (value: unknown) => (typeof value === 'string' ? value.replace(/\.000Z$/, 'Z') : value);

test('what an export wrote as a workbook comes back equal', async () => {
  // A sheet has no quotes that would tell the string NULL from a marker, so the option `null` is given.
  await fc.assert(
    fc.property(tables, async ({ columns, rows }) => {
      const titled = columns.map((field) => ({ field, title: field.graphqlName }));
      const page = rows.map((row) => columns.map((field) => toOutput(row[field.index], field)));
      const content = await buffer(
        encodeWorkbook(Readable.from([page]), { name: 'things', columns: titled }),
      );
      const { values, messages } = await read(space, content, { null: '' });
      expect(messages).toEqual([]);

      const expected = rows.map((row) =>
        space.fields.map((field) =>
          columns.includes(field) ? toStored(row[field.index], field) : undefined,
        ),
      );
      expect(values.map((row) => row.map(unify))).toEqual(expected.map((row) => row.map(unify)));
    }),
    { numRuns: 100 },
  );
});
