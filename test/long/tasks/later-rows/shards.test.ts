import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { useShardedCluster } from '../../../support/sharded-cluster.js';
import { TaskProbe } from '../../../support/task-probe.js';
import {
  countRows,
  createRow,
  operations,
  pause,
  removeAllRows,
  resume,
  type SpaceName,
  spaces,
  waitForVisits,
  waitUntilIdle,
  waitUntilMarksAreFreed,
  write,
} from './project.js';

const sharded = { sharding_key: ['id'] };
const cluster = useShardedCluster({
  spaces: {
    ...spaces,
    serials: { ...spaces.serials, ...sharded },
    slugs: { ...spaces.slugs, ...sharded },
    uuids: { ...spaces.uuids, ...sharded },
  },
});
let gateway: TestGateway;
let probe = TaskProbe.install();

type Evaluate = (chunk: string) => Promise<unknown>;
const onEachShard = (action: (lua: Evaluate) => Promise<unknown>) =>
  Promise.all(cluster().shards.map((shard) => action((chunk) => cluster().evaluate(shard, chunk))));

/** Each row has a write of its own, because the rows belong to different shards. */
const addRows = (space: SpaceName, label: string, count: number) =>
  Promise.all(
    Array.from({ length: count }, () => write(gateway, space, { rows: [createRow(space, label)] })),
  );

beforeAll(async () => {
  await writeOperations(cluster().nodes.definition.path, operations);
  gateway = await startGateway(cluster().nodes, { RATE_LIMIT: '0' });
});
beforeEach(() => {
  probe = TaskProbe.install();
});
afterEach(async () => {
  await onEachShard(waitUntilIdle);
  await onEachShard((lua) => lua(removeAllRows));
});
afterAll(() => gateway?.stop());

test('a task does not copy the copies that it has added on any shard', async () => {
  for (let count = 0; count < 9; count += 1) await addRows('slugs', 'old', 50);
  probe.behave = () => ({ add: createRow('slugs', 'copy') });
  await write(gateway, 'slugs', { kind: 'AsTask' });

  expect(await waitForVisits(probe)).toEqual({ old: 450 });
  expect(await countRows(gateway, 'slugs', 'copy')).toBe(450);
  await onEachShard(waitUntilMarksAreFreed);
});

test.each(['serials', 'uuids', 'slugs', 'pairs'] as const)(
  'removing a selection of %s keeps the later rows of all shards, also after their buckets have moved',
  async (space) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    await addRows(space, 'old', 40);
    await onEachShard((lua) => lua(pause));
    await write(gateway, space, { kind: 'AsCaller', rows: [createRow(space, 'own')] });
    await addRows(space, 'later', 40);
    const moves = [2, 3, 4, 28, 29, 30].map(async (bucket) => {
      const owner = await cluster().ownerOf(bucket);
      await cluster().moveBucket(bucket, owner === 'shard-a' ? 'shard-b' : 'shard-a');
    });
    await Promise.all(moves);
    await onEachShard((lua) => lua(resume));

    expect(await waitForVisits(probe)).toEqual({ old: 40, own: 1 });
    expect(warn).not.toHaveBeenCalled();
  },
);
