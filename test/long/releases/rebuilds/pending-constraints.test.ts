import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { withHeldRebuilds } from '../../../../tools/testkit/held-rebuild.js';
import { type Adjust, writeOperations } from '../../../../tools/testkit/private-config.js';
import { groupByShard, withSharding } from '../../../../tools/testkit/sharded-nodes.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { run } from '../../../support/adopted.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { callerOf } from '../../../support/callers.js';
import { onLeader } from '../../../support/changes.js';
import { TestCluster, useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { insertRows } from '../../../support/insert-rows.js';
import { needs } from '../../../support/needs.js';
import { bucketCount, useShardedCluster } from '../../../support/sharded-cluster.js';
import { defineTime, past, removeDue } from '../../expiry/project.js';
import { patience } from '../project.js';

/* Nodes and gateway start with a file whose constraints have no indexes yet. Each test continues the one before. */

type FieldKeys = Readonly<Record<string, object>>;

const declare = (keys: FieldKeys = {}, more: object = {}, addedFields = '') => ({
  clubs: { fields: fieldsOf('id:unsigned') },
  teams: {
    expires: 'until',
    fields: fieldsOf('id:unsigned club_id:unsigned? until:datetime?', {
      club_id: { references: 'clubs', on_remove: 'cascade' },
    }),
  },
  coaches: { fields: fieldsOf('id:unsigned') },
  towns: { fields: fieldsOf('id:unsigned') },
  schools: { fields: fieldsOf('id:unsigned') },
  arenas: { fields: fieldsOf('id:unsigned') },
  leagues: { fields: fieldsOf('id:unsigned') },
  players: {
    fields: fieldsOf(
      'id:unsigned team_id:unsigned? coach_id:unsigned? town_id:unsigned? school_id:unsigned? ' +
        `code:string? nick:string? shirt:unsigned? season:unsigned note:string? arena_id:unsigned${addedFields}`,
      {
        school_id: { index: true },
        nick: { unique: true },
        season: { default: 1 },
        arena_id: { default: 1 },
        ...keys,
      },
    ),
    ...more,
  },
});

const constrained = declare(
  {
    team_id: { references: 'teams', on_remove: 'cascade' },
    coach_id: { references: 'coaches', on_remove: 'set_null' },
    town_id: { references: 'towns' },
    school_id: { references: 'schools' },
    arena_id: { references: 'arenas', default: 1 },
    league_id: { references: 'leagues', default: 1 },
    code: { unique: true },
    nick: { unique: true, collation: 'unicode_ci' },
    note: { is_nullable: false },
  },
  { unique: [['shirt', 'season'], { fields: ['town_id'], where: { note: { eq: 'captain' } } }] },
  ' league_id:unsigned',
);

const operations = `
import { mutation, t, task } from 'employee-gateway';
const addTwin = (db) => db.players.add({ code: 'C1', note: 'twin' });
export const addTwinNow = mutation({ returns: t.id, writes: ['players'] }, (_args, db) => addTwin(db));
export const removeTown = task({ args: { id: t.id }, writes: ['towns'] }, async ({ id }, db) => void (await db.towns.remove(id)));
export const removeTownLater = mutation({ returns: t.boolean, writes: [] }, (_args, db) => {
  removeTown.enqueue(db, { id: '2' });
  return true;
});
`;

const playerCount = 20;
const remove = (type: string, id: number) => `mutation { remove${type}(input: { id: ${id} }) { bookmark } }`;
const add = (input: string) => `mutation { addPlayer(input: { note: "new", ${input} }) { bookmark } }`;
const update = (input: string) => `mutation { updatePlayer(input: { ${input} }) { bookmark } }`;
const upsert = (input: string) => `mutation { upsertPlayer(input: { note: "new", ${input} }) { wasAdded } }`;

const findLatch = ({ directory }: TestCluster) => join(directory, 'rebuild', 'latch');

/** Gives a cluster the file with the constraints. At its next start, it copies half of the players. */
async function saveConstraints(cluster: TestCluster): Promise<void> {
  await mkdir(join(cluster.directory, 'rebuild'));
  await writeFile(findLatch(cluster), 'copying');
  const steps: readonly Adjust[] = [
    withSettings({ spaces: constrained }),
    withHeldRebuilds(cluster.directory),
  ];
  await cluster.reconfigure((config) => steps.forEach((adjust) => adjust(config)));
}

async function waitForHalf(cluster: TestCluster): Promise<void> {
  const isHalfCopied = `local progress = require('records.rebuild.progress').report()
    return progress ~= nil and progress.copied_rows > 0`;
  await waitFor('half of the rows are copied', () => onLeader(cluster, isHalfCopied), patience);
}

const startHastyGateway = (cluster: TestCluster) => startGateway(cluster, { REQUEST_TIMEOUT_MS: '3000' });

/** Resolves to the message with which a write has failed at its deadline. */
async function expectToWait(gateway: TestGateway, mutation: string): Promise<string> {
  const { errors } = await callerOf(gateway.url).post(mutation);
  expect(errors?.[0]?.extensions, `${mutation}: ${errors?.[0]?.message}`).toMatchObject({
    code: 'CLUSTER_UNAVAILABLE',
    retryable: true,
  });
  expect(errors?.[0]?.extensions['waitedMs']).toBeGreaterThan(1_000);
  return errors?.[0]?.message ?? '';
}

describe('after a start with new constraints', needs('Tarantool 3'), () => {
  const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces: declare() }) });
  let gateway: TestGateway;
  const lua = (chunk: string, ...args: readonly unknown[]) => onLeader(cluster(), chunk, ...args);
  const command = (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path });
  const codesOf = (query: string) => callerOf(gateway.url).codesOf(query);
  const explainWaits = (mutations: readonly string[]) =>
    Promise.all(mutations.map((mutation) => expectToWait(gateway, mutation)));

  async function removeWithKey(): Promise<unknown> {
    const { url, headers } = callerOf(gateway.url);
    const response = await fetch(url, {
      method: 'POST',
      headers: { ...headers, 'idempotency-key': 'before-the-restart' },
      body: JSON.stringify({ query: 'mutation { removeTown(input: { id: 3 }) { town { id } } }' }),
    });
    return response.json();
  }

  async function restart(): Promise<void> {
    await cluster().kill('a1');
    await cluster().restart('a1');
    await cluster().waitForLeader();
  }

  beforeAll(async () => {
    await waitForSchema(cluster());
    for (const space of ['clubs', 'coaches', 'towns', 'schools', 'arenas', 'leagues'])
      await insertRows(cluster(), { space, first: 1, last: 3, row: '{id}' });
    await insertRows(cluster(), { space: 'teams', first: 1, last: 2, row: '{id, 1}' });
    // The rows store no season, and show its default.
    const row = `{id, 1, 1, 1, 1, 'C' .. id, 'Nick ' .. id, id, box.NULL, 'old'}`;
    await insertRows(cluster(), { space: 'players', first: 1, last: playerCount, row });
    await lua('box.sequence.player_ids:set(...)', playerCount);
    gateway = await startGateway(cluster());
    await removeWithKey();
    await gateway.ask('mutation { addCoach(input: { id: 9 }) { bookmark } }');
    await gateway.stop();
    await expectExit(commandFor(cluster(), ['backup', join(cluster().directory, 'backup')]), 0);

    await saveConstraints(cluster());
    await writeOperations(cluster().definition.path, operations);
    await restart();
    await waitForHalf(cluster());
    gateway = await startHastyGateway(cluster());
  });
  afterAll(() => gateway.stop());

  test('no removal leaves orphans: it waits, and fails with the reason and the progress', async () => {
    const messages = await explainWaits([
      remove('Team', 1),
      remove('Coach', 1),
      remove('Town', 1),
      remove('Club', 1),
      'mutation { removeTowns(input: { towns: [{ id: 1 }, { id: 2 }] }) { bookmark } }',
    ]);

    const fields = messages.map((message) => /the reference (\w+) of players/.exec(message)?.[1]);
    expect(fields).toEqual(['team_id', 'coach_id', 'town_id', 'team_id', 'town_id']);
    expect(messages[0]).toMatch(/it is rebuilding players: 50 %.*this attempt was not applied/);
    expect(await lua('return {box.space.teams:len(), box.space.clubs:len()}')).toEqual([2, 3]);
  });

  test('no removal leaves rows that refer to it only by the default of an old or a new field', async () => {
    const messages = await explainWaits([remove('Arena', 1), remove('League', 1)]);

    const fields = messages.map((message) => /the reference (\w+) of players/.exec(message)?.[1]);
    expect(fields).toEqual(['arena_id', 'league_id']);
  });

  test('no write adds a duplicate, also by a default or a new collation', async () => {
    const messages = await explainWaits([
      add('code: "C1"'),
      update('id: 2, code: "C1"'),
      upsert('by: CODE, code: "C1"'),
      'mutation { addTwinNow }',
      update('id: 2, shirt: 1'),
      update('id: 2, note: "captain"'),
      add('nick: "NICK 1"'),
      upsert('by: NICK, nick: "NICK 1"'),
    ]);

    const keys = messages.map((message) => /the unique key (.+) of players/.exec(message)?.[1]);
    expect(keys).toEqual(['code', 'code', 'code', 'code', 'shirt with season', 'town_id', 'nick', 'nick']);
    expect(await lua('return box.space.players:len()')).toBe(playerCount);
  });

  test('no task, expiry or undo breaks a constraint', async () => {
    await lua(`${defineTime} box.space.teams:replace({2, 1, time(...)})`, past);
    await gateway.ask('mutation { removeTownLater }');

    const hasTaskWaited = `local task = require('records.tasks.storage').tasks().index[0]:min()
      return tostring(task):find('town_id') ~= nil`;
    await waitFor('an attempt of the task has failed', () => lua(hasTaskWaited), patience);
    expect(await lua(removeDue)).toBe(0);
    const undone = await command('undo coaches 9 --since 1h --apply');
    expect(undone.output).toContain('cannot check the reference coach_id of players');
    expect(undone.code).toBe(1);
    const lengths = 'return {box.space.towns:len(), box.space.teams:len(), box.space.coaches:len()}';
    expect(await lua(lengths)).toEqual([2, 2, 4]);
  });

  test('all else is answered at once', async () => {
    const answers = {
      [add('teamId: 1')]: [],
      [update('id: 2, code: "C2", note: "changed"')]: [],
      [update('id: 3, code: null, shirt: null')]: [],
      [upsert('by: NICK, nick: "Nick 4"')]: [],
      [remove('Player', 5)]: [],
      [remove('Club', 2)]: [],
      [remove('School', 2)]: [],
      [remove('School', 1)]: ['SCHOOL_IN_USE'],
      [remove('Town', 99)]: ['TOWN_NOT_FOUND'],
      [add('teamId: 99')]: ['TEAM_NOT_FOUND'],
      [add('nick: "Nick 1"')]: ['PLAYER_EXISTS'],
      [update('id: 2, note: null')]: ['BAD_USER_INPUT'],
      '{ players(filter: { code: { eq: "C1" } }) { nodes { team { players { totalCount } } } } }': [],
    };
    for (const [query, codes] of Object.entries(answers)) expect(await codesOf(query), query).toEqual(codes);
    expect(await removeWithKey()).toEqual({ data: { removeTown: { town: { id: '3' } } } });
  });

  test('check names the writes that wait', async () => {
    const { output } = await command('check');
    expect(output).toMatch(/warning +rebuild +writes that could break the reference team_id of players wait/);
  });

  test('the same holds after a restore', async () => {
    const restored = await TestCluster.prepare({ names: ['c1'] });
    onTestFinished(() => restored.stop());
    await saveConstraints(restored);
    await expectExit(commandFor(restored, ['restore', join(cluster().directory, 'backup'), 'c1']), 0);
    await restored.restart('c1');
    await waitForHalf(restored);
    const other = await startHastyGateway(restored);
    onTestFinished(() => other.stop());

    await Promise.all([expectToWait(other, remove('Team', 1)), expectToWait(other, add('code: "C1"'))]);
  });

  test('a stopped rebuild lets no duplicate in after a restart, and the error and check name release', async () => {
    await lua(`require('records.rebuild.memory').is_short = function() return true end`);
    await rm(findLatch(cluster()));
    await waitFor('the copy is dropped', () => lua(`return box.space['records.rebuild'] == nil`), patience);
    await restart();
    const hasReported = `return #require('records.schema.schema').problems() > 0`;
    await waitFor('the leader has checked the schema', () => lua(hasReported), patience);

    const [message] = await explainWaits([add('code: "C1"')]);
    expect(message).toMatch(/memtx.memory is nearly full.*employee-gateway release tries again/);
    expect(await codesOf(remove('Player', 6))).toEqual([]);
    const { output } = await command('check');
    expect(output).toMatch(/the unique key code of players wait.*the build of its index has stopped/);
    expect(output).toContain('remove the cause, and run employee-gateway release');
    expect(output).not.toContain('continues by itself');
  });

  test('a write or an import that waits is checked as soon as the index exists', async () => {
    await gateway.stop();
    gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '60000' });
    const waiting = Promise.all([add('code: "C1"'), add('nick: "NICK 1"'), remove('Town', 1)].map(codesOf));
    const importing = fetch(`${gateway.url}/import/players.csv`, {
      method: 'POST',
      headers: { 'content-type': 'text/csv' },
      body: 'code,note\nC1,imported\n',
    });

    expect((await command('release')).output).toMatch(/^Released \w+$/m);

    expect(await waiting).toEqual([['PLAYER_EXISTS'], ['PLAYER_EXISTS'], ['TOWN_IN_USE']]);
    expect(await (await importing).text()).toContain('is already taken');
    expect(await codesOf(remove('Team', 1))).toEqual([]);
    expect(await lua('return box.space.players:len()')).toBe(0);
  });
});

/** Keeps a node from building indexes, as if their rebuild had not begun. */
const deferIndexes = `require('records.schema.format_changes').create_index = function()
  error(require('records.rebuild.orders').DEFERRED, 0)
end`;

const declareWithPlayerFields = (fields: readonly object[]) => ({
  arenas: { fields: fieldsOf('id:unsigned'), rows: [[1]] },
  leagues: { fields: fieldsOf('id:unsigned'), rows: [[1]] },
  players: { fields, rows: [{ id: 1, arena_id: 1 }] },
});

describe('before the leader has changed the format', needs('Tarantool 3'), () => {
  const adjust = withSettings({ spaces: declareWithPlayerFields(fieldsOf('id:unsigned arena_id:unsigned')) });
  const cluster = useCluster({ names: ['a1'], adjust });
  const deferFormats = `require('records.schema.format_changes').apply = function()
    error(require('records.rebuild.orders').DEFERRED, 0)
  end`;

  test('no removal leaves orphans in an old field, or by the default of a new field', async () => {
    const fields = fieldsOf('id:unsigned arena_id:unsigned league_id:unsigned', {
      arena_id: { references: 'arenas' },
      league_id: { references: 'leagues', default: 1 },
    });
    await waitForSchema(cluster());
    await cluster().evaluate('a1', deferFormats);
    await cluster().reconfigure(withSettings({ spaces: declareWithPlayerFields(fields) }));
    await cluster().storeDeclaration();
    const gateway = await startHastyGateway(cluster());
    onTestFinished(() => gateway.stop());

    const removals = [remove('Arena', 1), remove('League', 1)];
    const [ofArena, ofLeague] = await Promise.all(removals.map((removal) => expectToWait(gateway, removal)));

    expect(ofArena).toContain('the reference arena_id of players');
    expect(ofLeague).toContain('the reference league_id of players');
  });
});

describe('on shards with new constraints', needs('Tarantool 3', 'vshard'), () => {
  const ids = [1, 2, 3, 4, 5, 6, 7, 8];
  const declareSharded = (keys: FieldKeys = {}, more: object = {}) => ({
    towns: { sharding_key: ['id'], fields: fieldsOf('id:unsigned'), rows: ids.map((id) => ({ id })) },
    teams: { sharding_key: ['id'], fields: fieldsOf('id:unsigned'), rows: ids.map((id) => ({ id })) },
    players: {
      key: ['seat', 'team_id'],
      sharding_key: ['team_id'],
      fields: fieldsOf('seat:unsigned team_id:unsigned town_id:unsigned? note:string', {
        team_id: { references: 'teams' },
        ...keys,
      }),
      rows: ids.map((id) => ({ seat: 1, team_id: id, note: 'new' })),
      ...more,
    },
  });
  const cluster = useShardedCluster({ spaces: declareSharded() });

  test('no shard lets a write leave an orphan or add a duplicate', async () => {
    const { nodes } = cluster();
    const spaces = declareSharded({ town_id: { references: 'towns' } }, { unique: [['team_id', 'note']] });
    const sharding = withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' });
    for (const name of nodes.names) await nodes.evaluate(name, deferIndexes);
    await nodes.reconfigure((config) => {
      for (const adjust of [groupByShard, sharding, withSettings({ spaces })]) adjust(config);
    });
    await nodes.storeDeclaration();
    const gateway = await startHastyGateway(nodes);
    onTestFinished(() => gateway.stop());

    const mutations = ids.flatMap((id) => [remove('Town', id), add(`seat: 2, teamId: ${id}`)]);
    const messages = await Promise.all(mutations.map((mutation) => expectToWait(gateway, mutation)));

    expect(messages.filter((message) => !message.startsWith('The leader cannot check'))).toEqual([]);
  });
});
