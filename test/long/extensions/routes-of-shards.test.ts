import { expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { startGateway } from '../../support/gateway.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';
import { TaskProbe } from '../../support/task-probe.js';
import { operations, post, spaces } from './routes-project.js';

/* The bucket of an id is `id % 30 + 1`, and shard-a begins with the buckets 1 to 15. */

const cluster = useShardedCluster({
  spaces: { ...spaces, accounts: { ...spaces.accounts, sharding_key: ['id'] } },
});

test('a retry finds its response on either shard, also after the bucket has moved', async () => {
  const probe = TaskProbe.install();
  await writeOperations(cluster().nodes.definition.path, operations);
  const gateway = await startGateway(cluster().nodes, { RATE_LIMIT: '0', STOP_TIMEOUT_MS: '100' });
  onTestFinished(() => gateway.stop());
  const accounts = [1, 2, 3, 4, 21, 22, 23, 24];
  const depositToAll = () =>
    Promise.all(
      accounts.map((id) =>
        post(`${gateway.url}/routes/accounts/${id}`, '1', { 'idempotency-key': `k${id}` }),
      ),
    );
  const expectAll = (isReplayed: boolean) =>
    accounts.map(() => ({ status: 200, text: '{"balance":1}', isReplayed }));

  expect(await depositToAll()).toMatchObject(expectAll(false));
  await cluster().moveBucket(2, 'shard-b');
  expect(await depositToAll()).toMatchObject(expectAll(true));
  probe.behave = () => 503;
  expect(await depositToAll()).toMatchObject(expectAll(true));
});
