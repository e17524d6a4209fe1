import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { sectionOf } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';
import { firstSpaces, secondSpaces } from './library.js';

/* An asynchronous row that only a deposed leader has in its log is a split brain. */

const registration = 'write to _cluster';
const synchronous = 'synchronous';
/** Those of the role, of vshard, and of the credentials in config.yaml. */
const schemaFiberCount = 3;

/**
 * Leaves out what precedes the registration of the last node. A join must not end between a synchronous row and its confirmation,
 * and until three nodes are registered, only the first leader can be elected. The join ends when the registration commits, so each
 * fiber that is creating the schema can log one more asynchronous transaction directly after it.
 */
async function findAsynchronousRows(cluster: TestCluster, name: string): Promise<readonly string[]> {
  const script = join(packageRoot, 'test/long/releases/asynchronous-rows.lua');
  const rows: readonly string[] = Object(await cluster.evaluate(name, 'return dofile(...)', script));
  expect(rows).toContain(registration);
  const afterRegistration = rows.slice(rows.lastIndexOf(registration) + 1);
  const concurrentCount = Math.min(afterRegistration.indexOf(synchronous), schemaFiberCount);
  expect(concurrentCount).not.toBe(-1);
  return afterRegistration.slice(concurrentCount).filter((row) => row !== synchronous);
}

const migration = `return function()
  local space = box.schema.space.create('imported', {if_not_exists = true})
  space:create_index('id', {if_not_exists = true})
  space:replace({1})
  box.schema.sequence.create('tickets', {if_not_exists = true}):next()
  local own = box.schema.space.create('of_this_node', {is_local = true, if_not_exists = true})
  own:create_index('id', {if_not_exists = true})
  own:replace({1})
  own:truncate()
end`;

describe('no asynchronous row is logged', needs('Tarantool 3'), () => {
  test('by a first start, a migration, writes, a release with a new user, or an expulsion', async () => {
    const names = ['instance001', 'instance002', 'instance003', 'instance004'];
    const cluster = await TestCluster.prepare({ names, adjust: withSettings({ spaces: firstSpaces }) });
    onTestFinished(() => cluster.stop());
    const migrations = join(cluster.directory, 'migrations');
    await mkdir(migrations);
    await writeFile(join(migrations, '0002_import.lua'), migration);
    for (const name of names) cluster.setEnvironment(name, { RECORDS_MIGRATIONS_DIR: migrations });
    await cluster.restart(...names);
    await waitForLinks(cluster);
    const command = (...args: readonly string[]) => run(args, { CLUSTER_CONFIG: cluster.definition.path });

    const gateway = await startGateway(cluster);
    onTestFinished(() => gateway.stop());
    await gateway.ask('mutation { addAuthor(input: { name: "Bob" }) { __typename } }');
    await gateway.ask('mutation { addAuthor(input: { id: 70, name: "Cleo" }) { __typename } }');
    await gateway.ask('mutation { removeAuthor(input: { id: 70 }) { __typename } }');
    await gateway.stop();

    await cluster.reconfigure((config) => {
      withSettings({ spaces: secondSpaces })(config);
      sectionOf(config, 'credentials', 'users')['reporter'] = { password: 'secret', roles: ['replication'] };
    });
    expect(await command('release')).toMatchObject({ code: 0 });

    const leader = await cluster.waitForLeader();
    const spare = names.findLast((name) => name !== leader) ?? '';
    await cluster.kill(spare);
    await cluster.removeNodes([spare]);
    expect(await command('expel', spare)).toMatchObject({ code: 0 });

    const made = `return {box.schema.user.exists('reporter'), box.space.imported:len(), box.space._cluster:len()}`;
    expect(await cluster.evaluate(leader, made)).toEqual([true, 1, 3]);
    expect(await findAsynchronousRows(cluster, leader)).toEqual([]);
  });

  test('by the first start of shards, or by the move of a bucket', needs('vshard'), async () => {
    const spaces = { clients: { sharding_key: ['id'], fields: fieldsOf('id:unsigned name:string') } };
    const cluster = await ShardedCluster.prepare({ spaces, nodesPerShard: 3 });
    onTestFinished(() => cluster.nodes.stop());
    await cluster.start();
    const gateway = await startGateway(cluster.nodes);
    onTestFinished(() => gateway.stop());
    await gateway.ask('mutation { addClient(input: { id: 1, name: "Ann" }) { __typename } }');
    await cluster.moveBucket(2, 'shard-b');
    const hasRow = () => cluster.evaluate('shard-b', 'return box.space.clients:get(1) ~= nil');
    await waitFor('the row has moved', hasRow);

    for (const shard of cluster.shards)
      expect(await findAsynchronousRows(cluster.nodes, await cluster.leaderOf(shard))).toEqual([]);
  });

  test('and other programs can still change spaces that are not replicated', async () => {
    const cluster = await TestCluster.start({ names: ['instance001'] });
    onTestFinished(() => cluster.stop());
    const chunk = `
      local own = box.schema.space.create('own', {is_local = true})
      own:create_index('id')
      own:truncate()
      local cache = box.schema.space.create('cache', {temporary = true})
      cache:create_index('id')
      cache:truncate()
      box.atomic(function()
        own:replace({1})
        box.schema.space.create('scratch', {type = 'temporary'}):create_index('id')
      end)
      box.atomic(function()
        own:replace({2})
        box.space.scratch:drop()
      end)
      return own:len()`;
    expect(await cluster.evaluate('instance001', chunk)).toBe(2);
  });
});
