import { beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';

/* A follower learns the changes of a replicated transaction from the statements of its commit. */

const items = {
  fields: fieldsOf('id:unsigned size:unsigned'),
  rows: [
    [1, 10],
    [2, 20],
  ],
};

const open = `
  local moments = require('records.moments.moments')
  rawset(_G, 'moment', moments.open({items = true}))
  moments.lend(moment, 60)`;
const listFormerSizes = `
  local sizes, change = {}, moment.views[box.space.items.id].first
  while change.previous ~= nil do
    table.insert(sizes, change.previous.size)
    change = change.next
  end
  return moment.failure and moment.failure.code or sizes`;

describe('the moment of a follower', needs('Tarantool 3'), () => {
  const cluster = useCluster({ adjust: withSettings({ spaces: { items } }) });
  let leader: string;
  let follower: string;
  beforeAll(async () => {
    leader = await cluster().waitForLeader();
    follower = cluster().names.find((name) => name !== leader) ?? '';
    await waitForSchema(cluster());
    await cluster().evaluate(
      leader,
      `box.schema.space.create('skipped', {is_sync = true}):create_index('id')
       box.space.skipped:before_replace(function(previous) return previous end)`,
    );
    await waitFor('the follower has the spaces', () =>
      cluster().evaluate(follower, 'return box.space.skipped ~= nil'),
    );
  });

  const waitForSize = (size: number) =>
    waitFor('the follower shows the write', () =>
      cluster().evaluate(follower, 'return box.space.items:get(1).size == ...', size),
    );

  test('has the changes of a transaction with an empty statement', async () => {
    await cluster().evaluate(follower, open);
    await cluster().evaluate(
      leader,
      `box.space.skipped:insert({1})
       box.atomic(function()
         box.space.items:update(2, {{'+', 'size', 1}})
         box.space.skipped:insert({2})
         box.space.items:update(1, {{'+', 'size', 1}})
       end)`,
    );
    await waitForSize(11);
    expect(await cluster().evaluate(follower, listFormerSizes)).toEqual([20, 10]);
  });

  test('has the changes of a transaction that was waiting for its quorum when the first moment began', async () => {
    await cluster().evaluate(follower, 'moment.expires_at = 0');
    const hasNoJournal = `return not require('records.changes.journals').are_open()`;
    await waitFor('the journal has ended', () => cluster().evaluate(follower, hasNoJournal));

    const setQuorum = (quorum: number) =>
      cluster().evaluate(
        leader,
        'box.cfg({replication_synchro_quorum = ..., election_fencing_mode = "off"})',
        quorum,
      );
    await setQuorum(4);
    await cluster().evaluate(
      leader,
      `require('fiber').create(function() box.space.items:update(1, {{'+', 'size', 1}}) end)`,
    );
    await waitFor('the write waits', () =>
      cluster().evaluate(follower, 'return box.info.synchro.queue.len > 0'),
    );
    await cluster().evaluate(follower, open);
    await setQuorum(2);

    await waitForSize(12);
    expect(await cluster().evaluate(follower, listFormerSizes)).toEqual([11]);
  });
});
