import type { Log } from '../observability/log.js';
import { findLeaderStatus, listReplicaSetViews, type ObservedShards } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import type { TaskProject } from './served-tasks.js';

/* A restore pauses tasks, schedules and expiry in every project. Only a project that has any of these is told so. */

export const pauseNotice = 'Tasks, schedules and expiry are paused, as after each restore';
export const resumeAdvice =
  'run employee-gateway tasks resume, unless this is a copy that must not reach customers';
export const pauseMessage = `${pauseNotice}: ${resumeAdvice}`;

/** True if a pause keeps the project from doing something. */
export const isPausable = ({ tasks, spaces }: Pick<TaskProject, 'tasks' | 'spaces'>): boolean =>
  tasks.length > 0 || spaces.some(({ expires }) => expires !== null);

/** True if the leader of any shard reports a pause. */
export const isAnyShardPaused = (shards: ObservedShards): boolean =>
  listReplicaSetViews(shards).some((view) => findLeaderStatus(view)?.tasks?.isPaused === true);

/** True if the leader of any shard has the spaces of tasks. They can hold tasks that the project no longer declares. */
export const hasAnyQueue = (shards: ObservedShards): boolean =>
  listReplicaSetViews(shards).some((view) => findLeaderStatus(view)?.tasks?.hasQueue === true);

/** Logs the beginning and the end of each pause that concerns the project. Returns a function that stops this. */
export function logPauses(
  shards: ObservedShards,
  { log, isConcerned }: { readonly log: Log; readonly isConcerned: () => boolean },
): () => void {
  let isLogged = false;
  function logChange(): void {
    if (!isLogged && isAnyShardPaused(shards) && isConcerned()) {
      isLogged = true;
      log.warn({}, pauseMessage);
    } else if (isLogged && hasEnded()) {
      isLogged = false;
      log.info({}, 'Tasks, schedules and expiry are resumed');
    }
  }

  // A shard without a leader does not tell whether it is paused.
  const hasEnded = () =>
    !isAnyShardPaused(shards) && listReplicaSetViews(shards).every(({ leader }) => leader !== null);
  return attachToShards(shards, ({ replicaSet }) => replicaSet.onView(logChange, { isBackground: true }));
}
