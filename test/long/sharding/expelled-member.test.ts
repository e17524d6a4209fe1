import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { needs } from '../../support/needs.js';
import { operate } from '../../support/processes/commands.js';
import { bucketCount, ShardedCluster } from '../../support/sharded-cluster.js';

/* Before a move, vshard waits for the followers only up to the first unused replica id. */

/** Three in each bucket. */
const ids = Array.from({ length: 3 * bucketCount }, (_, index) => index + 1);
const notes = {
  sharding_key: ['id'],
  fields: [{ name: 'id', type: 'unsigned' }],
  rows: ids.map((id) => [id]),
};

const bucketOf = (id: number) => (id % bucketCount) + 1;
const isKept = (bucket: number) => bucket <= bucketCount / 2 && bucket !== 2;

const listIds = `return box.space.notes:pairs():map(function(row) return row.id end):totable()`;
const listMembersById = `return box.space._cluster:pairs():map(function(row) return row.name end):totable()`;
/** The follower learns half a second late that a bucket is about to leave. */
const lagBehind = `
  box.space._bucket:before_replace(function(_, row)
    if row ~= nil and row[2] == 'readonly' then require('fiber').sleep(0.5) end
  end)`;

test(
  'after an expulsion, a bucket leaves at the first attempt, although a follower lags',
  needs('vshard'),
  async () => {
    const cluster = await ShardedCluster.prepare({ spaces: { notes } });
    const { nodes } = cluster;
    onTestFinished(() => nodes.stop());
    // Three members remain, so that a write needs no reply of the follower that lags.
    await nodes.addNodes(['a2', 'a3', 'a4']);
    await cluster.start();

    const leader = await cluster.leaderOf('shard-a');
    const members = z.array(z.string()).parse(await nodes.evaluate(leader, listMembersById));
    const [expelled = '', , follower = ''] = members.filter((name) => name !== leader);
    await nodes.kill(expelled, 'SIGTERM');
    await nodes.removeNodes([expelled]);
    expect(await operate(nodes, `expel ${expelled}`)).toContain('Expelled');
    await expect.poll(async () => (await nodes.status(leader)).buckets).toMatchObject({ preparing: null });

    await nodes.evaluate(follower, lagBehind);
    expect(await cluster.trySending(2, 'shard-b')).toBe('true');

    const kept = ids.filter((id) => isKept(bucketOf(id)));
    const moved = ids.filter((id) => !isKept(bucketOf(id)));
    expect(await cluster.evaluate('shard-b', listIds)).toEqual(moved);
    for (const name of [leader, follower])
      await expect.poll(() => nodes.evaluate(name, listIds), { timeout: 30_000 }).toEqual(kept);
  },
);
