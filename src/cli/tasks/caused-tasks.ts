import { formatQuantity } from '../../base/quantities.js';
import type { FileJob } from '../../import-export/file-job.js';
import { isNameOfSpace } from '../../records/model/former-names.js';
import type { Space } from '../../records/model/space.js';
import type { Follower } from '../../records/protocol/task-admin-calls.js';
import { listAllNodes } from '../../shards/observed-shards.js';
import type { Shards } from '../../shards/shards.js';
import { listFollowers } from '../../tasks/admin/followers.js';

/* Tells the operator which change tasks the writes of `undo` or `import` cause. */

export interface PlannedChanges {
  readonly space: Space;
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly count: number;
}

/** Resolves to a line for each kind that gets tasks. */
export async function describeCausedTasks(
  changes: readonly PlannedChanges[],
  { shards, job }: { readonly shards: Shards; readonly job: FileJob },
): Promise<readonly string[]> {
  if (!listAllNodes(shards).some(({ status }) => status?.tasks?.hasQueue === true)) return [];

  const skipsTasks = job.parameters.has('skip-tasks');
  const followers = await listFollowers(shards, { hash: job.space.declarationHash ?? null });
  return followers.flatMap((follower) => {
    const count = countTasks(follower, changes);
    if (count === 0) return [];
    const tasks = `up to ${formatQuantity(count, 'task')} of ${follower.name}`;
    if (skipsTasks) return [`Skips ${tasks}`];
    const condition = follower.kinds === undefined ? ', if a gateway runs it again' : '';
    return [`Causes ${tasks}${condition}. To cause none, add --skip-tasks`];
  });
}

function countTasks(follower: Follower, changes: readonly PlannedChanges[]): number {
  return changes
    .filter(({ space }) => isNameOfSpace(follower.space, space))
    .filter(({ kind }) => follower.kinds === undefined || follower.kinds[kind] === true)
    .reduce((sum, { count }) => sum + count, 0);
}

/** Like `describeCausedTasks`, for the rows that an import adds and updates. */
export function describeTasksOfImport(
  { added, updated }: { readonly added: number; readonly updated: number },
  destination: { readonly shards: Shards; readonly job: FileJob },
): Promise<readonly string[]> {
  const { space } = destination.job;
  return describeCausedTasks(
    [
      { space, kind: 'ADDED', count: added },
      { space, kind: 'UPDATED', count: updated },
    ],
    destination,
  );
}
