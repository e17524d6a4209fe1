import { burstKinds, type FaultKind, type PlannedFault } from './schedule.js';

const faultsOfMajority: readonly FaultKind[] = ['killall', 'throttle-all', ...burstKinds];

/** For each check that examines only certain faults: true for a fault that it is sure to examine, if all nodes were healthy. */
export const isExaminedBy = {
  // A leader can outlast a freeze or a partition.
  leadership: ({ kind, victim }) => victim === 'leader' && (kind === 'kill' || kind === 'stop'),
  progress: ({ kind }) => !faultsOfMajority.includes(kind),
  backups: ({ kind }) => kind === 'burst-backup',
} satisfies Record<string, (fault: PlannedFault) => boolean>;

/** Returns the first fault for each of these checks. A run injects them into healthy nodes, even after its planned end. */
export function listNeededFaults(faults: readonly PlannedFault[]): readonly PlannedFault[] {
  return Object.values(isExaminedBy).flatMap((isExamined) => faults.find(isExamined) ?? []);
}
