import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { patience, useProject } from './project.js';

/*
 * A nullable field gets a default while rows have null, and is only a part of indexes over several fields.
 *
 * @module-tag tarantool-2
 * Its error for a duplicate has the name of the index only in the message.
 */

const withDefault = { is_nullable: false, default: 'main' };
const declare = (keys: object, team: object = {}) => ({
  ...keys,
  fields: fieldsOf('id:unsigned code:string team:string? left_on:date?', { team }),
});
const indexed = { indexes: [['team', 'code']] };
const unique = { unique: [['code', 'team']] };
const conditional = { unique: [{ fields: ['code', 'team'], where: { left_on: { is_null: true } } }] };

const { cluster, command, lua, post, release, save, send } = useProject(
  {
    desks: declare(indexed),
    badges: declare(unique),
    seats: declare(conditional),
    lockers: declare(unique),
    cards: declare({ unique: [...unique.unique, ['team', 'left_on']] }, withDefault),
    permits: declare(conditional, withDefault),
  },
  { names: ['a1'], expectedErrors: /spaces\.(cards|permits)/ },
);

const findCode = async (mutation: string) => (await post(mutation)).errors?.[0]?.extensions?.['code'] ?? 'OK';
const add = (type: string, input: string) => `mutation { add${type}(input: { ${input} }) { bookmark } }`;
const listIds = async (space: string, filter: string) => {
  const { rows } = await send(`{ rows: ${space}(filter: { ${filter} }) { nodes { id } } }`);
  return rows.nodes.map(({ id }: { id: string }) => id);
};
const ofMainTeam = 'code: { eq: "a" }, team: { eq: "main" }';
const listUniqueIndexes = () =>
  lua(
    `return {box.space.cards.index.code__team_unique ~= nil, box.space.cards.index.team__left_on_unique ~= nil}`,
  );

async function restart(): Promise<void> {
  await cluster().killAll('SIGTERM');
  await cluster().restart('a1');
  await waitForSchema(cluster());
}

beforeAll(async () => {
  await lua(`for _, name in ipairs({'desks', 'badges', 'seats'}) do box.space[name]:insert({1, 'a'}) end`);
});

test('indexes and unique keys count a row with null as one with the released default', async () => {
  const output = await release({
    desks: declare(indexed, withDefault),
    badges: declare(unique, withDefault),
    seats: declare(conditional, withDefault),
  });

  for (const space of ['desks', 'badges', 'seats']) expect(await listIds(space, ofMainTeam)).toEqual(['1']);
  expect(await findCode(add('Badge', 'code: "a"'))).toBe('BADGE_EXISTS');
  expect(await findCode(add('Seat', 'code: "a"'))).toBe('SEAT_EXISTS');
  expect(output).toMatch(/desks\.team +store the default in the rows without a value/);
});

test('a null from a gateway with the former file counts as the default at once', async () => {
  await save({ lockers: declare(unique, withDefault) });
  await cluster().storeDeclaration();
  await waitForSchema(cluster());
  const upsert = `mutation { upsertLocker(input: { id: 3, code: "c", team: null }) { bookmark } }`;
  await send(add('Locker', 'id: 1, code: "a"'));
  await send(add('Locker', 'id: 2, code: "b", team: "red"'));
  await send('mutation { updateLocker(input: { id: 2, team: null }) { bookmark } }');
  await send(add('Locker', 'id: 3, code: "c", team: "red"'));
  await send(upsert);

  const newer = await startGateway(cluster());
  onTestFinished(() => newer.stop());
  for (const code of ['a', 'b', 'c'])
    expect(await callerOf(newer.url).codesOf(add('Locker', `code: "${code}"`))).toEqual(['LOCKER_EXISTS']);
  await release({ lockers: declare(unique, withDefault) });
});

test('the leader repairs the rows that an earlier version has left with null, and keeps their duplicates', async () => {
  await insertRows(cluster(), { space: 'permits', first: 11, last: 20_010, row: `{id, 'p' .. id, 'red'}` });
  await restart();
  // An earlier version has a mark for the key of the large space, but none for its defaults.
  await lua(`
    local row = box.space._schema:get('records_verified_fields')
    local of_keys = require('fun').filter(function(mark) return not mark[2]:startswith('values') end, row[2]):totable()
    assert(#of_keys == 1)
    box.space._schema:replace({row[1], of_keys})
    for _, name in ipairs({'cards', 'permits'}) do
      for _, row in ipairs({{1, 'a'}, {2, 'a', 'main'}, {3, 'b'}}) do box.space[name]:insert(row) end
    end`);
  await restart();

  const { output } = await command('check');
  expect(output).toMatch(/cards.*code with team is unique, but rows 1 and 2 have equal values/);
  expect(output).toMatch(/permits.*match its condition, but rows 1 and 2 have equal values/);
  expect(await listIds('cards', ofMainTeam)).toEqual(['1', '2']);
  expect(await listIds('permits', ofMainTeam)).toEqual(['1', '2']);
  expect(await findCode(add('Card', 'code: "b"'))).toBe('CARD_EXISTS');
  expect(await listUniqueIndexes()).toEqual([false, true]);

  await send('mutation { updateCard(input: { id: 2, team: "red" }) { bookmark } }');
  const hasAllIndexes = async () => JSON.stringify(await listUniqueIndexes()) === '[true,true]';
  await waitFor('the unique index is built again', hasAllIndexes, patience);
});

test('a start does not search a large space for nulls again', async () => {
  await lua(`box.space.permits:replace({2, 'c'})`);
  await restart();
  expect(await lua('return box.space.permits:get(2).team == nil')).toBe(true);
});
