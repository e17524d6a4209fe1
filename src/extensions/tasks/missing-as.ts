import type { Space } from '../../records/model/space.js';
import type { TaskKind } from './task-kind.js';

const restrictsAccess = (space: Space): boolean =>
  space.isRestricted || space.fields.some(({ permission, preset }) => permission !== null || preset !== null);

/** Changes and schedules make their tasks without a caller. */
const canBeEnqueued = ({ on, times }: TaskKind): boolean => on === undefined && times === undefined;

/**
 * Returns a problem for each task that does not say whose rules apply to it. Its arguments can come from a client, so it could
 * reach another user's rows, or a private field.
 */
export function findTasksWithoutAs(kinds: readonly TaskKind[], spaces: readonly Space[]): readonly string[] {
  if (!spaces.some(restrictsAccess)) return [];
  return kinds
    .filter((kind) => canBeEnqueued(kind) && kind.as === undefined)
    .map(
      ({ place, name }) =>
        `${place}: ${name}.as: is missing, although config.yaml has rules, presets or private fields; add \`as: 'caller'\` to keep the rules of the user who enqueues the task, or \`as: 'task'\` to bypass all rules; with 'caller', tasks that are already stored fail, so let them finish first`,
    );
}
