import type { ObservedTaskQueue, TaskSource } from '../observability/task-source.js';
import { findLeaderStatus } from '../shards/observed-shards.js';
import type { Shard, Shards } from '../shards/shards.js';
import { summarizeShard } from './admin/summary.js';
import { isPausable } from './pause.js';
import type { TaskRunner } from './runner.js';

/** Far below the 10 s after which Prometheus gives up a scrape, so that a frozen leader does not hide all other metrics. */
const timeoutMs = 2_000;

/** Lets the metrics count the tasks at each scrape. A shard that has never had tasks gets no call. */
export function createTaskSource(
  shards: Shards,
  getRunner: () => Pick<TaskRunner, 'project' | 'queue'>,
): TaskSource {
  async function readQueue(shard: Shard): Promise<readonly ObservedTaskQueue[]> {
    const runner = getRunner();
    const status = findLeaderStatus(shard.replicaSet.view);
    if (status === null) return [];

    const { hasQueue = false, isPaused = false } = status.tasks ?? {};
    const summary = hasQueue
      ? await summarizeShard(runner.queue, { shard, timeoutMs }).catch(() => null)
      : { isPaused, kinds: [] };
    if (summary === null) return [];

    const isConcerned = summary.kinds.length > 0 || isPausable(runner.project);
    const label = shards.bucketCount === null ? {} : { shard: shard.name };
    return isConcerned ? [{ label, ...summary }] : [];
  }

  return {
    listNames: () => getRunner().project.tasks.map(({ name }) => name),
    readQueues: async () => (await Promise.all(shards.all.map(readQueue))).flat(),
  };
}
