import { describe, expect, test } from 'vitest';
import { TestCluster, useCluster, withSettings } from '../support/cluster.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { write, writeRequest } from '../support/writes.js';

/** Replaces the default of ten minutes. */
const keepForSeconds = 2;
const addition = (index: number, deadline: number) =>
  writeRequest('add', { rows: [[null, `Worker ${index}`, 'Worker', 1]] }, { deadline });

describe('idempotency records', () => {
  const cluster = useCluster({ adjust: withSettings({ idempotency_ttl: keepForSeconds }) });
  const kept = async (node: string) =>
    Number(await cluster().evaluate(node, 'return box.space.requests:len()'));

  test('are kept until they expire, and are then removed from every node', async () => {
    const leader = await cluster().waitForLeader();
    const deadline = Date.now() + 1_000 * keepForSeconds;
    const short = Array.from({ length: 110 }, (_, index) => addition(index, deadline));
    const long = addition(110, Date.now() + 60_000);
    // The newest record is never removed, so `long` must not be the last. Sent together, all have the same age.
    const requests = [...short, long, addition(111, deadline)];
    const replies = await Promise.all(requests.map((one) => write(cluster(), leader, one)));
    expect(await kept(leader)).toBe(requests.length);

    // The record of a request whose deadline has not passed is kept.
    await waitFor('the others are removed', async () => (await kept(leader)) <= 2);
    expect(await write(cluster(), leader, long)).toEqual(replies.at(-2));
    for (const name of cluster().names) {
      await waitFor(`${name} has removed them`, async () => (await kept(name)) === 2);
    }
  });

  test('the role rejects unknown settings', async () => {
    // The gateway, which reads the file first, rejects them, too.
    const validate = `return select(2, pcall(require('roles.records').validate, {keep_outcomes = 5}))`;
    expect(await cluster().evaluate('instance001', validate)).toContain(
      'keep_outcomes: is unknown; use changes, idempotency_max_records, idempotency_ttl, isolation, spaces',
    );
  });
});

test('the role rejects invalid settings', async () => {
  const cluster = await TestCluster.prepare({
    names: ['instance001'],
    adjust: withSettings({ idempotency_ttl: 0 }),
  });
  try {
    await cluster.restart('instance001');
    expect(await cluster.process('instance001').exited).toMatchObject({ code: 1 });
    const logs = await cluster.readLogs();
    expect(logs).toContain('idempotency_ttl: must be an integer from 1 on, not 0');
  } finally {
    await cluster.stop();
  }
});
