import type { ArchiveState, TopologyState } from '../graphql/operations.js';
import { formatUptime } from './format.js';

/* The messages about the archive: the continuous backup that the command `employee-gateway archive` keeps. */

/** The age from which the command `check` warns too. */
const warningAgeSeconds = 60;
/** The age from which the command `check` reports an error. */
const severeAgeSeconds = 600;

export const isArchiveBehind = ({ ageSeconds }: ArchiveState): boolean => ageSeconds > warningAgeSeconds;

export const isArchiveFarBehind = ({ ageSeconds }: ArchiveState): boolean => ageSeconds > severeAgeSeconds;

/** Returns a line such as `Archive: running, 1 s behind`. */
export const describeArchive = ({ ageSeconds, isRunning }: ArchiveState): string =>
  `Archive: ${isRunning ? 'running' : 'not running'}, ${formatUptime(ageSeconds)} behind`;

/** Returns the state of the shard whose archive is furthest behind; null if no shard reports an archive. */
export function findOldestArchive(topologies: readonly TopologyState[]): ArchiveState | null {
  const archives = topologies.flatMap(({ archive }) => archive ?? []);
  const oldestFirst = archives.toSorted((a, b) => b.ageSeconds - a.ageSeconds);
  return oldestFirst[0] ?? null;
}
