import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { calledFunctions } from '../../../src/admin/checks/node-config-checks.js';
import { defaultOptions } from '../../../src/config/options/default-options.js';
import { type Adjust, sectionOf, writeOperations } from '../../../tools/testkit/private-config.js';
import { run } from '../../support/adopted.js';
import { TestCluster, useCluster } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { isTarantoolAtLeast, needs } from '../../support/needs.js';
import { buildPlainConfig } from '../../support/plain-config.js';
import { writeRequest } from '../../support/writes.js';

const accounts = {
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'balance', type: 'unsigned' },
  ],
  rows: [1, 2, 3].map((id) => [id, 0]),
};

/** The file of a first tutorial of Tarantool, with our roles, a space, and the password of the gateway. */
const asPlainFile: Adjust = (config) => {
  const { groups, roles } = config;
  for (const key of Object.keys(config)) delete config[key];
  const roles_cfg = { 'roles.records': { spaces: { accounts } } };
  Object.assign(config, buildPlainConfig(), { groups, roles, roles_cfg });
  sectionOf(config, 'credentials', 'users')['gateway'] = { password: 'gateway' };
};

const operations = `
import { mutation, route, t } from 'employee-gateway';

const writes = ['accounts'];
export const deposit = mutation({ returns: t.int, writes }, async (_args, db) => {
  const { balance } = await db.accounts.get(1);
  await db.accounts.update(1, { balance: balance + 1 });
  return balance + 1;
});
export const writeSeven = route({ method: 'POST', path: '/seven', writes }, async (_request, db) => {
  await db.accounts.update(2, { balance: 7 });
  return Response.json((await db.accounts.get(2)).balance);
});
export const addTwice = mutation(
  { returns: t.int, writes },
  async (_args, db) => {
    for (const amount of [1, 2]) db.accounts.update(3, { balance: (await db.accounts.get(3)).balance + amount });
  },
  (written) => written.accounts.at(-1).balance,
);
`;

const cluster = useCluster({ names: ['a1'], adjust: asPlainFile });

async function serve() {
  await writeOperations(cluster().definition.path, operations);
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  return gateway;
}

const listGrants = `
  local names = {}
  for _, grant in ipairs(box.schema.user.info(...)) do
    if grant[2] == 'function' and not grant[3]:startswith('election.') then table.insert(names, grant[3]) end
  end
  return table.concat(names, ' ')`;

async function readGrants(nodes: TestCluster, user: string): Promise<readonly string[]> {
  const names = String(await nodes.evaluate('a1', listGrants, user));
  return names.split(' ').toSorted();
}

test('50 concurrent deposits leave a balance of 50', async () => {
  const gateway = await serve();
  await Promise.all(Array.from({ length: 50 }, () => gateway.ask('mutation { deposit }')));
  expect(await gateway.ask('{ account(id: 1) { balance } }')).toEqual({ account: { balance: 50 } });
});

test('a route reads what it has written', async () => {
  const gateway = await serve();
  const response = await fetch(new URL('/routes/seven', gateway.url), { method: 'POST' });
  expect(await response.json()).toBe(7);
});

test('a mutation with two functions is refused, rather than lose its first write', async () => {
  const gateway = await serve();
  await expect(gateway.ask('mutation { addTwice }')).rejects.toMatchObject({ codes: ['NOT_AVAILABLE'] });
  expect(await gateway.ask('{ account(id: 3) { balance } }')).toEqual({ account: { balance: 0 } });
});

test('a node flushes its log, and has the options and grants also after a reload', async () => {
  const readOptions = `require('config'):reload()
    return {box.cfg.wal_mode, box.cfg.replication_timeout, box.cfg.net_msg_max, box.cfg.memtx_memory}`;
  expect(await cluster().evaluate('a1', readOptions)).toEqual(['fsync', 0.25, 16_384, 512 * 2 ** 20]);
  expect(await readGrants(cluster(), 'gateway')).toEqual(calledFunctions.toSorted());
  expect(await readGrants(cluster(), 'replicator')).toContain('replicaset.start_election');
});

test('the gateway knows exactly the defaults of the nodes', async () => {
  const flatten = `
    local defaults = require('replicaset.default_options').of({roles = {'roles.records'}, replication = {failover = 'election'}})
    local values = {}
    local function visit(map, prefix)
      for key, value in pairs(map) do
        if type(value) == 'table' then visit(value, prefix .. key .. '.') else values[prefix .. key] = value end
      end
    end
    visit(defaults, '')
    return values`;
  expect(await cluster().evaluate('a1', flatten)).toEqual(defaultOptions);
});

test('a node fences strictly, and rolls back no write after a timeout', needs('Tarantool 3'), async () => {
  const read = `return {box.cfg.election_fencing_mode, require('compat').replication_synchro_timeout:is_new(), box.cfg.memtx_use_mvcc_engine}`;
  expect(await cluster().evaluate('a1', read)).toEqual(['strict', true, true]);
});

// Older releases lack the option.
if (isTarantoolAtLeast('3.10'))
  test('a node with replication.mode says why it takes no write', async () => {
    const own = await TestCluster.start({ names: ['a1'] });
    onTestFinished(() => own.stop());
    async function restartWith(adjust: Adjust): Promise<void> {
      await own.kill('a1');
      await own.reconfigure(adjust);
      await own.restart('a1');
      await own.waitForLeader();
    }

    await restartWith((config) => {
      sectionOf(config, 'compat')['box_cfg_replication_mode'] = 'new';
      sectionOf(config, 'replication')['mode'] = 'sync';
    });
    const add = writeRequest('add', { rows: [[3, 'Ann', 'Clerk', 1]] });
    expect(await own.call('a1', 'records.write', add)).toMatchObject({
      status: 'rejected',
      message: expect.stringContaining('needs compat.box_cfg_replication_mode: old'),
    });
    await restartWith(() => undefined);
  });

test('a node without the role gets nothing, and no user is invented', async () => {
  const list = `local of = require('replicaset.default_options').of
    local replication = {failover = 'election'}
    local without_role = of({roles = {'roles.other'}, replication = replication})
    local without_users = of({roles = {'roles.records'}, replication = replication})
    return {next(without_role) == nil, next(without_users.credentials.users) == nil}`;
  expect(await cluster().evaluate('a1', list)).toEqual([true, true]);
});

test('values of the file win, and an unsafe one stops the commands, but not a node with data', async () => {
  const withoutTransfer = calledFunctions.filter((name) => name !== 'replicaset.transfer_leadership');
  const withOwnGrants: Adjust = (config) => {
    const privileges = [{ permissions: ['execute'], functions: withoutTransfer }];
    sectionOf(config, 'credentials', 'users', 'gateway')['privileges'] = privileges;
  };
  const own = await TestCluster.start({ names: ['a1'], adjust: withOwnGrants });
  onTestFinished(() => own.stop());

  await own.kill('a1');
  await own.reconfigure((config) => {
    withOwnGrants(config);
    Object.assign(sectionOf(config, 'replication'), { timeout: 0.5, election_fencing_mode: 'soft' });
  });
  await own.restart('a1');
  await own.waitForLeader();
  const read = 'return {box.cfg.wal_mode, box.cfg.replication_timeout, box.cfg.net_msg_max}';
  expect(await own.evaluate('a1', read)).toEqual(['write', 0.5, 16_384]);
  expect(await readGrants(own, 'gateway')).toEqual(withoutTransfer.toSorted());

  const refusal = 'replication.election_fencing_mode is soft: two nodes can be writable';
  const environment = {
    CLUSTER_CONFIG: own.definition.path,
    DATA_DIR: join(own.directory, 'other'),
    PORT: '0',
    TARANTOOL: own.tarantool.path,
  };
  for (const command of ['start', 'release', 'check']) {
    const { code, output } = await run([command], environment);
    expect([command, code === 0, output]).toEqual([command, false, expect.stringContaining(refusal)]);
  }
});
