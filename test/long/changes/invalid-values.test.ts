import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { isTarantoolAtLeast, needs } from '../../support/needs.js';
import { download } from '../../cluster/import-export/imports.js';

/*
 * Values that Tarantool accepts from another program, although their field in GraphQL cannot have them, on each way to read. The types
 * boolean, uuid, decimal and varbinary have no such values.
 */

interface Case {
  readonly name: string;
  readonly field: { readonly type: string; readonly values?: readonly string[] };
  /** In Lua. */
  readonly value: string;
  /** The ways to read, beyond those of every field, that fail. */
  readonly ways: readonly ('by' | 'cursor' | 'derived' | 'max')[];
}

const computed = ['by', 'max', 'derived'] as const;
/** Tarantool 2.6 stores times as strings. */
const invalidTime: Case = {
  name: 'time',
  field: { type: 'datetime' },
  value: `'soon'`,
  ways: [...computed, 'cursor'],
};
const cases: readonly Case[] = [
  { name: 'large', field: { type: 'unsigned' }, value: '3000000000', ways: computed },
  { name: 'huge', field: { type: 'unsigned' }, value: '18446744073709551615ULL', ways: computed },
  { name: 'low', field: { type: 'integer' }, value: '-3000000000', ways: computed },
  {
    name: 'infinite',
    field: { type: 'double' },
    value: `require('ffi').cast('double', math.huge)`,
    ways: computed,
  },
  { name: 'void', field: { type: 'number' }, value: '0 / 0', ways: ['by'] },
  { name: 'day', field: { type: 'date' }, value: `'tomorrow'`, ways: computed },
  ...(isTarantoolAtLeast('3') ? [] : [invalidTime]),
  { name: 'color', field: { type: 'string', values: ['RED'] }, value: `'BLUE'`, ways: ['by', 'derived'] },
  { name: 'object', field: { type: 'map' }, value: '{a = 0 / 0}', ways: [] },
  { name: 'list', field: { type: 'array' }, value: '{math.huge}', ways: [] },
  { name: 'anything', field: { type: 'any' }, value: '0 / 0', ways: [] },
  { name: 'simple', field: { type: 'scalar' }, value: 'math.huge', ways: ['cursor'] },
];

const id = { name: 'id', type: 'unsigned' };
const lookups = cases
  .filter(({ ways }) => ways.includes('derived'))
  .map(({ name }) => [name, { from: `thing.${name}` }]);
const spaces = {
  things: {
    fields: [
      id,
      { name: 'note', type: 'string' },
      ...cases.map(({ name, field }) => ({ name, is_nullable: true, ...field })),
    ],
  },
  events: { fields: [id, { name: 'time', type: 'datetime' }] },
  parts: {
    fields: [id, { name: 'thing_id', type: 'unsigned', references: 'things' }],
    derived: Object.fromEntries(lookups),
  },
};

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;
let start: string;

beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  ann = await gateway.as({ sub: 'ann' }, 'history:view');
  const readCursor = async () =>
    Object((await ann.post('{ things { changesCursor } }')).data).things?.changesCursor;
  start = await waitFor('the spaces are served', readCursor);

  const inserts = cases.map((stored, index) => {
    const values = cases.map((each) => (each === stored ? each.value : 'box.NULL'));
    return `things:insert({${index + 1}, '${stored.name}', ${values.join()}}) parts:insert({${index + 1}, ${index + 1}})`;
  });
  await cluster().evaluate(
    'a1',
    `local things, parts = box.space.things, box.space.parts ${inserts.join(' ')}`,
  );
});
afterAll(() => gateway.stop());

const code = 'INVALID_STORED_VALUE';
const readExtensions = async (query: string) =>
  (await ann.post(query)).errors?.map(({ extensions }) => extensions);

function readFirstResult(query: string): Promise<unknown> {
  const subscription = ann.subscribe(query);
  onTestFinished(() => subscription.stop());
  return waitFor('a result arrives', () => subscription.events[0]);
}

describe.for(cases.map((each, index) => ({ ...each, row: String(index + 1) })))(
  '$name',
  ({ name, row, ways }) => {
    const filter = `filter: { note: { eq: "${name}" } }`;
    const enumValue = name.toUpperCase();
    const inRow = { code, space: 'things', id: row };

    test('is an error that names its row in lists, the history, a write and an export', async () => {
      const { data, errors } = await ann.post(`{ things(${filter}) { nodes { note ${name} } } }`);
      expect(data).toEqual({ things: { nodes: [{ note: name, [name]: null }] } });
      expect(errors).toMatchObject([
        { message: expect.stringContaining(`in the row ${row} of things`), extensions: inRow },
      ]);

      const history = `{ thingHistory(id: ${row}) { nodes { after { ${name} } } } }`;
      // In a past version, an enum is a string, which can have any value.
      expect((await readExtensions(history)) ?? []).toMatchObject(name === 'color' ? [] : [inRow]);
      const update = `mutation { updateThing(input: { id: ${row}, note: "${name}" }) { thing { ${name} } } }`;
      expect(await readExtensions(update)).toMatchObject([inRow]);
      expect(JSON.parse(await download(ann, `things.csv?columns=${name}`)).errors).toMatchObject([
        { extensions: inRow },
      ]);
    });

    test('is that error in events and live queries', async () => {
      const changes = `subscription { thingChanged(after: "${start}", ${filter}) { thing { ${name} } } }`;
      expect(await readFirstResult(changes)).toBe(code);
      expect(await readFirstResult(`query @live { things(${filter}) { nodes { ${name} } } }`)).toBe(code);
    });

    const queries = {
      by: [`{ things(${filter}) { groups(by: [${enumValue}]) { by { ${name} } } } }`, { code }],
      max: [`{ things(${filter}) { groups { max { ${name} } } } }`, { code }],
      derived: [`{ part(id: ${row}) { ${name} } }`, { code, space: 'parts', id: row }],
      cursor: [`{ things(${filter}, orderBy: { field: ${enumValue} }) { edges { cursor } } }`, inRow],
    } as const;
    for (const way of ways) {
      test(`is that error in ${way}`, async () => {
        const [query, extensions] = queries[way];
        expect(await readExtensions(query)).toMatchObject([extensions]);
      });
    }
  },
);

test('an id beyond 2^53 is an error of its row, and of the references to it', async () => {
  const hugeId = '9007199254740999';
  await cluster().evaluate(
    'a1',
    `box.space.things:insert({${hugeId}ULL, 'id'}) box.space.parts:insert({100, ${hugeId}ULL})`,
  );
  const filter = 'filter: { note: { eq: "id" } }';
  const inRow = { code, space: 'things', id: hugeId };

  expect(await readExtensions(`{ things(${filter}) { nodes { id } } }`)).toMatchObject([inRow]);
  expect(await readExtensions('{ part(id: 100) { thingId } }')).toMatchObject([
    { code, space: 'parts', id: '100' },
  ]);
  expect(await readExtensions('{ parts { groups(by: [THING_ID]) { by { thingId } } } }')).toMatchObject([
    { code },
  ]);
  expect(await download(ann, 'things.csv?columns=id')).toContain(code);
  expect(await download(ann, 'parts.csv?columns=thingId')).toContain(code);
  expect(await readFirstResult(`subscription { thingChanged(after: "${start}", ${filter}) { id } }`)).toBe(
    code,
  );
  expect(await readFirstResult(`query @live { things(${filter}) { nodes { id } } }`)).toBe(code);
});

test(
  'a year beyond those of JavaScript is returned, also as the key of a group',
  needs('Tarantool 3'),
  async () => {
    await cluster().evaluate('a1', `box.space.events:insert({1, require('datetime').new({year = 1000000})})`);
    const time = '+1000000-01-01T00:00:00.000Z';
    expect(await ann.post('{ events { nodes { time } groups(by: [TIME]) { by { time } } } }')).toEqual({
      data: { events: { nodes: [{ time }], groups: [{ by: { time } }] } },
    });
  },
);
