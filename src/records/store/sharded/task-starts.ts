import type { Clock } from '../../../base/clock.js';
import type { ReplicaSetRequestOptions } from '../../../replicaset/replica-set.js';
import type { Shard } from '../../../shards/shards.js';
import type { Space } from '../../model/space.js';
import { parseQueueReply, sendQueueRequest } from '../../protocol/task-calls.js';
import type { LogPositions, NewTask } from '../../query/tasks.js';

/** Longer than a failover. A shard that is down for longer must not fail a write that does not need it. */
const maxWaitMs = 1_000;

interface StartScope extends ReplicaSetRequestOptions {
  readonly shards: readonly Shard[];
  readonly clock: Clock;
}

/**
 * Adds to the start of each new task where the change logs of all shards end now. The leader that commits the tasks knows only its own
 * log. Leaves out a shard that cannot tell, of which the task warns.
 */
export async function completeTaskStarts(
  tasks: readonly NewTask[],
  scope: StartScope,
): Promise<readonly NewTask[]> {
  const readsBySpace = new Map<Space, Promise<LogPositions>>();
  async function complete(task: NewTask): Promise<NewTask> {
    if (task.start === undefined) return task;
    const { space } = task.start;
    const read = readsBySpace.getOrInsertComputed(space, () => readLogEnds(space, scope));
    return { ...task, start: { space, positions: await read } };
  }
  return Promise.all(tasks.map(complete));
}

async function readLogEnds(space: Space, scope: StartScope): Promise<LogPositions> {
  const { shards, clock, signal = null } = scope;
  const timeLeftMs = scope.deadlineAt - clock.now();
  const options = { deadlineAt: clock.now() + Math.min(maxWaitMs, timeLeftMs / 2), signal };
  const request = {
    queue: 'find_log_end',
    arguments: { hash: space.declarationHash ?? null, space: space.name },
  } as const;

  const positions: Record<string, LogPositions[string]> = {};
  async function readShard({ replicaSet }: Shard): Promise<void> {
    const reply = await sendQueueRequest(replicaSet, request, options);
    const { shard, position } = parseQueueReply('find_log_end', reply);
    if (position !== undefined) positions[shard] = position;
  }
  await Promise.allSettled(shards.map(readShard));
  return positions;
}
