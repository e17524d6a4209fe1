import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import {
  callRoute,
  countOrders,
  operations,
  sendWithKey,
  spaces,
  writes,
} from '../../cluster/writes/key-owners.js';
import { callerOf, startWithTokens, type GatewayWithTokens } from '../../support/callers.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { buildOlderVersion, startOlderGateway } from '../../support/processes/older-gateway.js';
import { startShardNodes } from '../../../tools/testkit/sharded-nodes.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';

/* With shards, the outcome under a key can also be one that forwards the write to the shard of its rows. */

const settings = { ANONYMOUS_PERMISSIONS: 'orders:read,orders:write', STOP_TIMEOUT_MS: '100' };
const [addition] = writes;
const forwarded = [101, 102, 103, 104].map((id) => ({
  kind: `a forwarded write ${id}`,
  path: '/graphql',
  body: JSON.stringify({ query: `mutation { place(id: ${id}) }` }),
  result: `order ${id}`,
}));
const allWrites = [...writes, ...forwarded];

/** Sends each kind of write, with keys that begin with `prefix`. Resolves to the responses. */
async function sendAll(gateway: GatewayWithTokens, prefix: string, subject = 'ann'): Promise<string[]> {
  const user = await gateway.as({ sub: subject });
  const responses: string[] = [];
  for (const [index, write] of allWrites.entries())
    responses.push(await sendWithKey(user, write, `${prefix}-${index}`));
  return responses;
}

/** Like `sendAll`, with a visitor's write and a public route too. */
async function sendAsOwners(gateway: GatewayWithTokens, prefix: string): Promise<string[]> {
  const { url } = await gateway.as({});
  const ofVisitor = await sendWithKey(callerOf(new URL(url).origin), addition, `${prefix}-visitor`);
  const { text } = await callRoute({ url }, `${prefix}-route`, { authorization: 'Basic ann' });
  return [...(await sendAll(gateway, prefix)), ofVisitor, text];
}

test(
  'a retry gets its result in each phase of an upgrade from 0.10.0',
  needs('the Git history'),
  async () => {
    const cluster = await ShardedCluster.prepare({
      spaces: { orders: { ...spaces.orders, sharding_key: ['id'] } },
    });
    const { nodes } = cluster;
    onTestFinished(() => nodes.stop());
    nodes.setApplication(extractOlderApplication('0.10.0', nodes.directory));
    await cluster.start();
    await writeOperations(nodes.definition.path, operations);
    const older = await startOlderGateway(nodes, await buildOlderVersion('0.10.0'), settings);
    onTestFinished(() => older.stop());
    const current = await startWithTokens(nodes, settings);
    onTestFinished(() => current.stop());

    const before = await sendAsOwners(older, 'before');
    const results = [...allWrites.map(({ result }) => result), addition.result, 'receipt'];
    expect(before).toEqual(results.map((result) => expect.stringContaining(result)));

    nodes.setApplication(bundledApplicationDir);
    for (const name of nodes.names) {
      await nodes.kill(name, 'SIGTERM');
      await startShardNodes(nodes, [name]);
    }
    const responses = {
      before,
      older: await sendAsOwners(older, 'older'),
      current: await sendAsOwners(current, 'current'),
    };
    const count = await countOrders(await current.as({ sub: 'ann' }));

    const reused = allWrites.map(() => expect.stringContaining('IDEMPOTENCY_KEY_REUSED'));
    for (const [prefix, first] of Object.entries(responses)) {
      expect(await sendAsOwners(older, prefix), prefix).toEqual(first);
      expect(await sendAsOwners(current, prefix), prefix).toEqual(first);
      expect(await sendAll(current, prefix, 'bob'), prefix).toEqual(reused);
    }
    expect(await sendAll(older, 'current', 'bob')).toEqual(reused);
    expect(await countOrders(await current.as({ sub: 'ann' }))).toBe(count);
  },
);
