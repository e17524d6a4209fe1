// @module-tag tarantool-2: each version observes the writes in its own way.
import { beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { needs } from '../../support/needs.js';
import { bucketCount, useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';
import { patience, useProject } from '../releases/project.js';

/* An export has the rows as they were at its first page, whatever happens before its last. */

const rowCount = 3_000;
/** The 12 MB of an export are more than the sockets take, so it waits for its client. */
const padding = `('x'):rep(4000)`;
const accounts = { fields: fieldsOf('id:unsigned balance:integer note:text', { balance: { index: true } }) };

/** Begins an export. Resolves to the function that reads the rest, and returns the id and the balance of each row. */
async function beginExport(gatewayUrl: string, path: string): Promise<() => Promise<readonly string[]>> {
  const response = await fetch(new URL(`/export/${path}`, gatewayUrl));
  expect(response.status).toBe(200);
  return async () => (await response.text()).replaceAll(/,x+/g, '').trimEnd().split('\r\n').slice(1);
}

const exportAtOnce = async (gatewayUrl: string, path: string) => (await beginExport(gatewayUrl, path))();

describe('on a replica set', () => {
  const { cluster, gateway, lua, release, send } = useProject({
    accounts: {
      fields: [
        ...accounts.fields,
        ...fieldsOf('branch_id:unsigned?', { branch_id: { references: 'branches' } }),
      ],
      derived: { rank: { from: 'branch.rank' } },
    },
    branches: { fields: fieldsOf('id:unsigned rank:unsigned'), rows: [[1, 0]] },
  });
  const byBalance = 'accounts.csv?columns=id,balance,note,rank&order-by={"field":"BALANCE"}';
  let round = 0;

  /** Moves money from a row of the first page to one of the last, replaces a row of the last page, and changes their branch. */
  function changeRows(): Promise<unknown> {
    round += 1;
    return lua(`
      box.begin()
      box.space.accounts:update(${round}, {{'-', 2, 7}})
      box.space.accounts:update(${rowCount - round}, {{'+', 2, 7}})
      box.space.accounts:delete(${rowCount - 100 - round})
      box.space.accounts:insert({${rowCount + round}, 100, 'x'})
      box.space.branches:update(1, {{'+', 2, 1}})
      require('replicaset.leadership').commit()`);
  }

  beforeAll(() =>
    insertRows(cluster(), { space: 'accounts', first: 1, last: rowCount, row: `{id, 100, ${padding}, 1}` }),
  );

  test('a sum on a follower does not see what is replicated between its calls', async () => {
    const leader = await cluster().waitForLeader();
    const follower = cluster().names.find((name) => name !== leader) ?? '';
    const onFollower = (chunk: string) => cluster().evaluate(follower, chunk);
    const waitForRow = (id: number) =>
      waitFor(
        'the row is replicated',
        async () => (await onFollower(`return box.space.accounts:get(${id}) ~= nil`)) === true,
        patience,
      );
    await waitForRow(rowCount);
    await onFollower(`
      local queries = require('records.read.queries')
      local parse = queries.parse
      rawset(_G, 'gate', require('fiber').channel())
      queries.parse = function(kind, request, ...)
        if request.after ~= nil then queries.parse = parse gate:get(30) end
        return parse(kind, request, ...)
      end`);

    const reading = send(`{ accounts(read: { node: "${follower}" }) { groups { count sum { balance } } } }`);
    await waitFor(
      'the sum is continued',
      async () => (await onFollower('return gate:has_readers()')) === true,
    );
    await changeRows();
    await waitForRow(rowCount + round);
    await onFollower('gate:put(true)');

    expect((await reading).accounts.groups).toEqual([
      { count: rowCount, sum: { balance: String(100 * rowCount) } },
    ]);
  });

  test('an export keeps its moment through a release', async () => {
    const expected = await exportAtOnce(gateway().url, 'accounts.csv');
    const readRest = await beginExport(gateway().url, 'accounts.csv');
    await changeRows();
    await release({ others: { fields: fieldsOf('id:unsigned name:string') } });
    expect(await readRest()).toEqual(expected);
  });

  test('an export fails if the former versions of its exported rows are lost', async () => {
    const readRest = await beginExport(gateway().url, 'accounts.csv');
    await changeRows();
    await lua(`
      local moments = require('records.moments.moments')
      local resume = moments.resume
      moments.resume = function() moments.resume = resume error({status = 'rejected', code = 'MOMENT_LOST'}, 0) end`);
    await expect(readRest()).rejects.toThrow('terminated');
  });

  test('an export keeps its moment of two spaces through a failover', async () => {
    const expected = await exportAtOnce(gateway().url, byBalance);
    const readRest = await beginExport(gateway().url, byBalance);
    await changeRows();
    await cluster().kill(await cluster().waitForLeader());
    await changeRows();
    expect(await readRest()).toEqual(expected);
  });
});

describe('beside a rebuild', needs('Tarantool 3'), () => {
  const options = { names: ['a1'], settings: { rebuild_min_rows: 1 } };
  const { cluster, gateway, lua, release } = useProject({ accounts }, options);

  test('an export keeps its moment, and does not keep its space from being rebuilt', async () => {
    await insertRows(cluster(), {
      space: 'accounts',
      first: 1,
      last: rowCount,
      row: `{id, 100, ${padding}}`,
    });
    const expected = await exportAtOnce(gateway().url, 'accounts.csv');
    const readRest = await beginExport(gateway().url, 'accounts.csv');
    await lua(`box.space.accounts:update(${rowCount}, {{'+', 2, 7}})`);

    const fields = fieldsOf('id:unsigned balance:integer note:text rank:unsigned?', {
      balance: { index: true },
      rank: { index: true },
    });
    expect(await release({ accounts: { fields } })).toMatch(/rebuild the space +writes go on/);
    await lua(`box.space.accounts:update(${rowCount - 1}, {{'+', 2, 7}})`);
    expect(await readRest()).toEqual(expected);
  });
});

describe('on shards', () => {
  const cluster = useShardedCluster({ spaces: { accounts: { ...accounts, sharding_key: ['id'] } } });
  const gateway = useShardedGateway(cluster, { REQUEST_TIMEOUT_MS: '30000' });

  test('an export keeps the moment of each shard while a bucket moves', async () => {
    const fill = `box.atomic(function(last)
      for id = last - 249, last do
        local bucket = id % ${bucketCount} + 1
        if (box.space._bucket:get(bucket) or {}).status ~= nil then box.space.accounts:insert({id, 100, ${padding}, bucket}) end
      end
    end, ...)`;
    for (const shard of cluster().shards)
      for (let last = 250; last <= rowCount; last += 250) await cluster().evaluate(shard, fill, last);
    const expected = await exportAtOnce(gateway().url, 'accounts.csv');
    expect(expected).toHaveLength(rowCount);

    const readRest = await beginExport(gateway().url, 'accounts.csv');
    await cluster().moveBucket(7, 'shard-b');
    const raise = `box.atomic(function()
      for _, row in ipairs(box.space.accounts:select({}, {iterator = 'LE', limit = 200})) do box.space.accounts:update(row.id, {{'+', 2, 1}}) end
    end)`;
    for (const shard of cluster().shards) await cluster().evaluate(shard, raise);

    expect(await readRest()).toEqual(expected);
  });
});
