// @module-tag tarantool-2: that version stores and compares some types differently.
import * as fc from 'fast-check';
import { createClient } from 'graphql-ws';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { decodeList, encodeList } from '../../../src/records/query/cursor.js';
import { waitForList } from '../../support/changes.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { GraphQLFailure } from '../../support/gateway.js';
import { useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Valid cursors and bookmarks with one part replaced: each is served, or refused as the client's mistake. */

const { engine } = await findTestTarantool();
const values = {
  string: '"a"',
  unsigned: '1',
  integer: '-1',
  number: '1.5',
  double: '1.5',
  boolean: 'true',
  uuid: '"6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234"',
  decimal: '"1.5"',
  scalar: '1',
  date: '"2026-01-31"',
  datetime: '"2026-01-31T12:00:00Z"',
  ...(engine === 'tarantool3' && { varbinary: '"aGk="' }),
};
const types = Object.keys(values);
const fields = [
  ...fieldsOf('id:unsigned name:string', { name: { index: true, collation: 'unicode_ci', default: 'a' } }),
  ...types.map((type) => ({
    name: type,
    type,
    index: true,
    ...(type === 'integer' && { is_nullable: true }),
  })),
];
const cluster = useShardedCluster({
  spaces: {
    items: { fields, sharding_key: ['id'] },
    twins: { fields },
    pairs: {
      fields: fields.slice(2),
      key: ['number', 'unsigned', 'decimal', 'scalar', 'double', 'uuid', 'string'],
    },
  },
});
const gateway = useShardedGateway(cluster);
const row = Object.entries(values).map((entry) => entry.join(': '));
const add = (type: string) =>
  gateway().ask(`mutation { added: add${type}(input: { ${row.join()} }) { bookmark } }`);
const bookmarks: string[] = [];

beforeAll(async () => {
  for (const type of ['Item', 'Item', 'Twin', 'Pair']) bookmarks.push(Object(await add(type)).added.bookmark);
});

const numbers = [
  0,
  1,
  2 ** 31,
  2 ** 32,
  1e14 - 1,
  1e14,
  2 ** 53 - 1,
  2 ** 53,
  2 ** 63,
  2 ** 64,
  1e21,
  1e308,
  0.5,
  5e-324,
];
const odd = [
  ...[...numbers, ...numbers.map((number) => -number)].flatMap((number) => [number, String(number)]),
  '',
  ' ',
  '\u0000',
  '\ud800',
  'NaN',
  'Infinity',
  '1e999',
  '1e-999',
  '-0',
  '007',
  '9'.repeat(80),
  'x'.repeat(10_000),
  '18446744073709551615',
  '-9223372036854775808',
  '{}',
  '[]',
  'null',
  '"\\ud800"',
  '__proto__',
  'shard-b',
  '12345678-1234-1234-e234-123456789abc',
  '0000-01-01T00:00:00Z',
  '9999-12-31T23:59:60Z',
  '+275760-09-13T00:00:00Z',
  null,
  true,
  [],
  {},
];
const replacement = fc.oneof(
  { arbitrary: fc.constantFrom(...odd), weight: 5 },
  fc.jsonValue({ maxDepth: 1 }),
);

/** The list with one of its items replaced, removed or repeated, at any depth. */
function mutated(list: readonly unknown[]): fc.Arbitrary<readonly unknown[]> {
  return fc.oneof(
    ...list.flatMap((item, at) => [
      {
        arbitrary: (Array.isArray(item) && item.length > 0 ? mutated(item) : replacement).map((other) =>
          list.with(at, other),
        ),
        weight: 10,
      },
      {
        arbitrary: fc.constantFrom(list.toSpliced(at, 1), list.toSpliced(at, 0, item), list.with(at, null)),
        weight: 1,
      },
    ]),
  );
}

const mutationsOf = (text: string) => mutated(decodeList(text)).map(encodeList);
const numRuns = 150;

async function expectNoFault(query: string, variables: object): Promise<void> {
  const failure = await gateway()
    .ask(query, variables)
    .then(() => null)
    .catch((error: unknown) => error);
  if (failure === null) return;
  const codes = failure instanceof GraphQLFailure ? failure.codes : [failure];
  // Tarantool 2.6 lacks some UUIDs.
  const faults = codes.filter((code) => code !== 'BAD_USER_INPUT' && code !== 'NOT_AVAILABLE');
  expect(faults, JSON.stringify(Object.values(variables).map((text) => decodeList(text)))).toEqual([]);
}

test.each(['items', 'twins', 'pairs'])('no cursor of a page of %s causes an internal error', async (list) => {
  const orders = types.flatMap((type) => [
    `{ field: ${type.toUpperCase()} }`,
    `{ field: ${type === 'string' ? 'ID' : 'STRING'}, thenBy: { field: ${type.toUpperCase()}, direction: DESC } }`,
  ]);
  const cases = [...orders, '{ field: ID }', ...(list === 'pairs' ? [] : ['{ field: NAME }'])].map(
    async (order) => {
      const page = (args: string) =>
        `${list}(orderBy: ${order} ${args}) { totalCount pageInfo { endCursor hasPreviousPage hasNextPage } }`;
      const { endCursor } = Object(await gateway().ask(`{ ${page('')} }`))[list].pageInfo;
      const query = `query ($cursor: String) { a: ${page('after: $cursor')} b: ${page('last: 1, before: $cursor')} }`;
      return fc.tuple(fc.constant(query), mutationsOf(endCursor));
    },
  );
  const property = fc.property(fc.oneof(...(await Promise.all(cases))), ([query, cursor]) =>
    expectNoFault(query, { cursor }),
  );
  await fc.assert(property, { numRuns });
});

const shardsOf = (text: string) => String(decodeList(text).map((position) => Object(position)[2]));

test('no bookmark causes an internal error', async () => {
  const query = `query ($bookmark: String) {
    items(read: { consistency: REPLICA, bookmark: $bookmark }) { totalCount }
    twin(id: 1, read: { node: "a1", bookmark: $bookmark }) { id } }`;
  const property = fc.property(fc.oneof(...bookmarks.map(mutationsOf)), (bookmark) =>
    expectNoFault(query, { bookmark }),
  );
  await fc.assert(property, { numRuns });
});

test.each(['Item', 'Twin'])('no cursor of changes of an %s causes an internal error', async (type) => {
  const one = type.toLowerCase();
  const { cursor } = await waitForList(gateway().url, { one, fields: 'id' });
  await add(type);
  const socket = createClient({
    url: `${gateway().url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
    lazy: false,
  });
  onTestFinished(() => socket.dispose());
  const query = `subscription ($after: String) { ${one}Changed(after: $after) { id } }`;
  const firstCodes = async (after: string): Promise<unknown[]> => {
    const results = socket.iterate({ query, variables: { after } });
    const { errors = [] } = await results.next().then(
      ({ value }) => value,
      (thrown: unknown) => ({ errors: thrown }),
    );
    await results.return?.();
    return errors.map((error: unknown) => Object(error).extensions.code);
  };
  const [name, first, ...others] = decodeList(cursor);
  const huge = encodeList([name, Object(first).with(0, 2 ** 53 - 1), ...others]);
  // A cursor that names another shard, or lacks one, is valid, and waits.
  const cursors = mutationsOf(cursor).filter((each) => shardsOf(each) === shardsOf(cursor));
  const property = fc.property(cursors, async (after) => {
    for (const code of await firstCodes(after)) expect(['BAD_USER_INPUT', 'CURSOR_EXPIRED']).toContain(code);
  });
  await fc.assert(property, { numRuns, examples: [[huge]] });
});
