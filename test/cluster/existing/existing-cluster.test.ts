import { readFile, writeFile } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { type Adjust, spellOutOptions } from '../../../tools/testkit/private-config.js';
import { prepareStepCall } from '../../../src/admin/steps/step-protocol.js';
import { compileSettings } from '../../support/compiled.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { callsTo, existing, fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* The roles arrive on a node that another program has used before. */

const node = 'instance001';
const isTarantool3 = (await findTestTarantool()).engine === 'tarantool3';

const spaces = {
  // Without `existing`, and with all that would extend a space of this project.
  users: {
    fields: fieldsOf('id:unsigned name:string city:string?', { name: { index: true } }),
    rows: [[9, 'First']],
  },
  products: existing(fieldsOf('id:unsigned title:string')),
  tokens: existing(fieldsOf('user:unsigned token:string')),
  notes: { fields: fieldsOf('id:unsigned') },
};

const createShop = `
  local format = {{'id', 'unsigned'}, {'name', 'string'}, {'unused', 'string', is_nullable = true}}
  box.schema.space.create('users', {format = format}):create_index('primary')
  box.schema.space.create('tokens'):create_index('primary', {parts = {{2, 'string'}}})
  for _, name in ipairs({'products', 'requests', 'employees'}) do
      box.schema.space.create(name):create_index('primary')
      box.space[name]:insert({1, 'Lamp'})
  end
  for _, name in ipairs({'user_ids', 'note_ids'}) do box.schema.sequence.create(name):set(50) end
  rawset(_G, 'employees', box.space.employees)
  box.schema.func.create('shop_status')
  box.schema.role.grant('public', 'execute', 'function', 'shop_status')`;

/** Every row of the catalog and of `requests`, as text. */
const readCatalog = `
  local rows = {}
  for name in ('_space _index _sequence _sequence_data _space_sequence _func _priv requests'):gmatch('%S+') do
      for _, row in box.space[name]:pairs() do table.insert(rows, name .. tostring(row)) end
  end
  return rows`;

/** Edits config.yaml directly: the test kit reads it as a gateway does. */
async function startNode(adjust: Adjust) {
  const cluster = await TestCluster.prepare({ names: [node], storesDeclaration: 'never' });
  onTestFinished(() => cluster.stop());
  // A node that starts without the roles does not get their options and grants.
  spellOutOptions(cluster.definition.path);
  const edit = async (change: Adjust) => {
    const config = parse(await readFile(cluster.definition.path, 'utf8'));
    change(config);
    await writeFile(cluster.definition.path, stringify(config));
  };
  await edit(adjust);
  await cluster.restart(node);
  const calls = callsTo(
    () => cluster,
    () => node,
  );
  await waitFor('the node is writable', () => calls.run('return not box.info.ro').catch(() => false));
  return { ...calls, cluster };
}

async function adoptShop(adjust?: Adjust) {
  const shop = await startNode((config) => {
    Object.assign(config, { roles: [], roles_cfg: {} });
    adjust?.(config);
  });
  // A node is writable before Tarantool has applied its whole configuration, which the roles read.
  if (isTarantool3)
    await waitFor('the configuration is applied', () =>
      shop.run(`return require('config'):get('roles') ~= nil`),
    );
  await shop.run(createShop);
  const before: string[] = Object(await shop.run(readCatalog));
  await shop.run(`require('roles.records').apply() require('roles.failover').apply()`);
  await waitFor('the functions are granted', () =>
    shop.call('replicaset.status').then(
      (status) => !status.awaits_grants,
      () => false,
    ),
  );
  const installation = { op: 'install', declaration: compileSettings({ spaces }) };
  expect(await shop.call('records.write', installation)).toEqual({ status: 'ok' });
  const canServe = `return require('records.releases.refusals').check() == nil`;
  await waitFor('the node serves rows', () => shop.run(canServe));
  /** Resolves to the new rows of the catalog. */
  const expectUnchanged = async () => {
    const after: string[] = Object(await shop.run(readCatalog));
    expect(before.filter((row) => !after.includes(row))).toEqual([]);
    return after.filter((row) => !before.includes(row));
  };
  return { ...shop, expectUnchanged };
}

test('nothing that exists is changed, nor planned for a release; what is missing is reported', async () => {
  const { add, expectUnchanged, problems, run } = await adoptShop();
  expect(await add('users', [1, 'Ann'])).toMatchObject({ status: 'ok' });
  expect(await add('notes', [null])).toMatchObject({ rows: [[1]] });
  const declaration = compileSettings({
    spaces: { users: { fields: fieldsOf('id:unsigned title:string') } },
  });
  const plan = prepareStepCall('release.plan', { declaration, tests_all: false, settings: {} });
  expect(plan.parseOutput(node, String(await run(`return ${plan.expression}`)))).toMatchObject({ steps: [] });
  await expectUnchanged();
  expect(await run('return {box.space.users:len(), box.space.requests:len(), employees:get(1)}')).toEqual([
    1,
    1,
    [1, 'Lamp'],
  ]);
  const asynchronous =
    'spaces.users: it is asynchronous; declare is_sync: false, or run box.space.users:alter({is_sync = true})';
  expect(await problems()).toEqual([
    'spaces.tokens: its primary index needs key: [token], of type string',
    `spaces.users.fields[1]: needs an index: box.space.users:create_index('name', {unique = false, parts = {{2, 'string'}}})`,
    expect.stringMatching(/^spaces.users: another program .* existing: true/),
    ...(isTarantool3 ? [asynchronous] : []),
  ]);
});

test.each<[string, Adjust]>([
  [
    'database.use_mvcc_engine: true',
    (config) => Object.assign(config, { database: { use_mvcc_engine: false } }),
  ],
  [
    'replication.failover: election',
    (config) => {
      config['replication'] = { failover: 'manual' };
      Object(config['groups']).group001.replicasets.replicaset001.leader = node;
    },
  ],
])(
  'without %s, the roles add only their functions, read existing spaces, and say what they need',
  needs('Tarantool 3'),
  async (line, adjust) => {
    const { add, expectUnchanged, problems, read: readOne } = await adoptShop(adjust);
    const refusal = { code: 'NOT_AVAILABLE', message: expect.stringContaining(line) };
    const read = (space: string, consistency: string) =>
      readOne({ kind: 'rows', space, ids: [1] }, { consistency });
    expect(await read('products', 'leader')).toMatchObject({ rows: [[1, 'Lamp']] });
    expect(await read('products', 'linearizable')).toMatchObject(refusal);
    expect(await read('notes', 'leader')).toMatchObject(refusal);
    expect(await add('products', [2, 'Chair'])).toMatchObject(refusal);
    expect(await problems()).toContainEqual(refusal.message);
    expect((await expectUnchanged()).filter((row) => !/^_(func|priv)/.test(row))).toEqual([]);
  },
);

test('a node ignores an invalid declaration in its file', async () => {
  const rooms = { fields: fieldsOf('id:unsigned title:int') };
  const { cluster, run } = await startNode(withSettings({ spaces: { rooms }, changes: 'many' }));
  await cluster.waitForLeader();
  await run(`require('config'):reload()`);
  expect(await cluster.status(node)).toMatchObject({
    lacksDeclaration: expect.stringContaining('no declaration'),
  });
});
