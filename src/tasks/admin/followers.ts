import { systemClock } from '../../base/clock.js';
import { formatQuantity } from '../../base/quantities.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { isNameOfSpace } from '../../records/model/former-names.js';
import type { AdminArguments, Follower } from '../../records/protocol/task-admin-calls.js';
import type { Shards } from '../../shards/shards.js';
import { TaskQueue } from '../queue.js';
import { describeCallFailure } from './call-failures.js';

/* A follower is a kind with `on` as the nodes know it, even if no gateway has it now. */

/** Resolves to the followers of all shards. Rejects like a call of the queue. */
export async function listFollowers(
  shards: Shards,
  request: AdminArguments['list_followers'],
): Promise<readonly Follower[]> {
  const queue = new TaskQueue(shards, systemClock);
  const replies = await Promise.all(
    shards.all.map((shard) => queue.callShard({ shard }, 'list_followers', request)),
  );
  return mergeFollowers(replies.flatMap(({ followers }) => followers));
}

function mergeFollowers(followers: readonly Follower[]): readonly Follower[] {
  const merged = new Map<string, Follower>();
  for (const follower of followers) {
    const key = `${follower.name} ${follower.space}`;
    const earlier = merged.get(key);
    merged.set(key, { ...earlier, ...follower, backlog: follower.backlog + (earlier?.backlog ?? 0) });
  }
  return [...merged.values()];
}

/** Warns of each of these kinds that no gateway runs now, and that would get tasks for the changes since it last ran. */
export async function warnOfReturningKinds(
  shards: Shards,
  kinds: readonly TaskKind[],
): Promise<readonly string[]> {
  const spacesByName = new Map(kinds.flatMap(({ name, on }) => (on ? [[name, on.space] as const] : [])));
  if (spacesByName.size === 0) return [];

  const awaited = Object.fromEntries([...spacesByName.keys()].map((name) => [name, true as const]));
  let followers: readonly Follower[];
  try {
    followers = await listFollowers(shards, { hash: null, awaited });
  } catch (error) {
    // The release can be the repair of what makes this call fail.
    const failure = describeCallFailure(error);
    if (failure === null) throw error;
    return [`The backlogs of tasks are unknown: ${failure}`];
  }

  const returning = followers.filter((follower) => {
    const space = spacesByName.get(follower.name);
    return space !== undefined && isNameOfSpace(follower.space, space) && follower.kinds === undefined;
  });
  return returning
    .filter(({ backlog }) => backlog > 0)
    .map(
      ({ name, space, backlog }) =>
        `The task ${name} returns with a backlog: it will run for up to ${formatQuantity(backlog, 'change')} of ${space} since a gateway last had it. To drop the backlog, first run employee-gateway tasks skip --kind ${name}`,
    );
}

/** Drops the backlog of a kind. Resolves to its size, or to null if no kind of this name has ever followed changes. */
export async function skipBacklog(queue: TaskQueue, kind: string): Promise<number | null> {
  const replies = await Promise.all(
    queue.shards.all.map((shard) => queue.callShard({ shard }, 'skip_backlog', { kind })),
  );
  if (!replies.some(({ is_follower }) => is_follower)) return null;
  return replies.reduce((sum, { skipped }) => sum + skipped, 0);
}
