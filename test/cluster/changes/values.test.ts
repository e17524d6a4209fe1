import { afterAll, assert, beforeAll, expect, test } from 'vitest';
import { Row } from '../../../src/records/model/row.js';
import type { SpaceField } from '../../../src/records/model/space.js';
import { createRowMatcher, listFieldOperators } from '../../../src/records/query/filter.js';
import { parseFilter } from '../../../src/records/query/parse-filter.js';
import { getFieldType, type TypeName, typeNames } from '../../../src/records/values/field-types.js';
import type { List } from '../../../tools/testkit/check-changes.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { follow, waitForList } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { readOnNode } from '../../support/reads.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Events and their filters agree with lists, for every type, and for values as other programs store them. */

/** In Lua. */
const values: Record<TypeName, string> = {
  string: `{'a', 'A', 'ab', 'a ', ' a', ' a ', 'a b', 'e', 'é', 'e\u0301', 'e\u0301 ', 'ée\u0301', '한', '\u1112\u1161\u11ab',
            'Å', '\u212b', '𝄞', 'a\\nb', 'a\\r\\nb', 'a\u200b', '%.', ' ', ''}`,
  unsigned: '{0, 1, 1e14, 9007199254740992ULL, 9007199254740993ULL, 18446744073709551615ULL}',
  integer: '{0, 1, -1, -9007199254740993LL, -9223372036854775807LL, 9223372036854775807LL}',
  number: '{0, 1, double(1), -1.5, 0.1, 9007199254740993ULL, double(2 ^ 53), 1e300}',
  double: 'map(double, {0, -0, 1, -1.5, 5e-324, 2 ^ 53, 1e20, -1e300})',
  boolean: '{false, true}',
  uuid: `map(require('uuid').fromstr, {'00000000-0000-4000-8000-000000000001', 'F47AC10B-58CC-4372-A567-0E02B2C3D479'})`,
  decimal: `map(require('decimal').new, {'0', '-0.0', '1.5', '1.50', '-0.5', '100', '1e2', '1e-7', '1e-38', ('9'):rep(38)})`,
  datetime: `map(require('datetime').new, {{}, {nsec = 1}, {msec = 1}, {hour = 2, tzoffset = 120}, {year = -1}, {year = 12026},
               {year = 1950, nsec = 999999999}, {year = 1950, sec = 1}})`,
  date: `{'2026-01-31', '2024-02-29', '0001-01-01', '9999-12-31'}`,
  varbinary: `map(require('varbinary').new, {'', 'a', '\\255\\0'})`,
  map: `{{a = 1}, {b = {1, 'é'}}}`,
  array: '{{}, {1, {2}}}',
  any: `{'a', 1.5, {a = true}}`,
  scalar: `{'1', 1, true}`,
};
const options: Partial<Record<TypeName, object>> = {
  string: { multiline: true, min: 0 },
  unsigned: { max: 2n ** 64n - 1n },
  integer: { min: -(2n ** 63n), max: 2n ** 63n - 1n },
};

const { engine } = await findTestTarantool();
const types = typeNames.filter(
  (type) => !['datetime', 'varbinary'].includes(type) || engine === 'tarantool3',
);
const fields = [
  { name: 'id', type: 'unsigned' },
  ...types.map((type) => ({ name: type, type, is_nullable: true, ...options[type] })),
  { name: 'level', type: 'unsigned', default: 3 },
];
const samples = { one: 'sample', fields: fields.map(({ name }) => name).join(' ') };
const node = 'instance001';
const cluster = useCluster({ names: [node], adjust: withSettings({ spaces: { samples: { fields } } }) });
let gateway: TestGateway;
let empty: List;

beforeAll(async () => {
  gateway = await startGateway(cluster());
  empty = await waitForList(gateway.url, samples);
  await cluster().evaluate(
    node,
    `local function double(value) return require('ffi').cast('double', value) end
     local function map(convert, list) return require('fun').map(convert, list):totable() end
     local columns = {${types.map((type) => values[type]).join(', ')}, {2, 4}}
     for count = 1, 100 do
       local row = {1 + count % 50}
       for i, column in ipairs(columns) do
         local value = column[count % (#column + 1)]
         row[i + 1] = value == nil and box.NULL or value
       end
       box.space.samples:replace(row)
     end`,
  );
});
afterAll(() => gateway?.stop());

test('events have the same values as lists', async () => {
  expect(await (await follow([gateway], samples, empty)).expectComplete()).toHaveLength(100);
});

test('the gateway and the nodes agree on 1,000 random filters', async () => {
  const [space] = cluster().definition.spaces;
  assert(space !== undefined);
  const random = new SeededRandom(1);
  const some = <T>(choices: readonly T[], max: number): T[] =>
    Array.from(
      { length: random.between(1, max) },
      () => choices[random.between(0, choices.length - 1)],
    ).filter((each) => each !== undefined);
  const { rows: listed } = await waitForList(gateway.url, samples);
  const conditionsOf = (field: SpaceField) =>
    some(listFieldOperators(field), 2).map(({ graphqlName, operand }) => {
      const list = some(
        listed.flatMap((row) => row[field.name] ?? []),
        3,
      ).map((value) => getFieldType(field).scalar.parseValue(value));
      return [graphqlName, { list, value: list[0], flag: random.next() < 0.5 }[operand]];
    });
  const select = async (filter: object, after: unknown = null): Promise<Row[]> => {
    const scan = { space: 'samples', order: 'id', limit: 100, filter, after };
    const { rows, scanned_to: scannedTo } = await readOnNode(cluster(), node, { kind: 'page', ...scan });
    return [
      ...rows.map((row: unknown) => new Row(row)),
      ...(scannedTo ? await select(filter, scannedTo) : []),
    ];
  };
  const rows = await select({});
  expect(rows).toHaveLength(50);
  for (let count = 0; count < 1_000; count += 1) {
    const given = some(space.fields, 2).map((field) => [field.name, Object.fromEntries(conditionsOf(field))]);
    const filter = parseFilter(space, Object.fromEntries(given));
    const matches = createRowMatcher(space, filter);
    const matching = rows.filter((row) => matches(row)).map(({ id }) => id);
    expect(matching, JSON.stringify(filter)).toEqual((await select(filter)).map(({ id }) => id));
  }
});
