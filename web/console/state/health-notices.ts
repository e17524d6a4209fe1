import type { ArchiveState, SicknessState, TopologyState } from '../graphql/operations.js';
import { describeArchive, findOldestArchive, isArchiveBehind, isArchiveFarBehind } from './archive.js';
import { formatUptime } from './format.js';
import { sicknessLabels } from './messages.js';

/** The reasons why a sick leader does not resign. */
const obstacleLabels: Readonly<Record<NonNullable<SicknessState['obstacle']>, string>> = {
  NO_HEALTHY_MAJORITY: 'the other healthy nodes do not form a majority',
  ASYNCHRONOUS_WRITES: 'another program has an asynchronous write in flight',
  COOLDOWN: 'the previous leader has just resigned too',
};

/** A warning about a sick node, a node that the gateway reaches only through another node (a detour), or an archive that is behind. */
export interface HealthNotice {
  /** A few words for the header. */
  readonly label: string;
  /** One word, which replaces the label on a narrow screen. */
  readonly topic: 'Sick' | 'Detour' | 'Archive';
  readonly explanation: string;
  /** True if writes are held up, or have had no backup for long. */
  readonly isSevere: boolean;
}

export function listHealthNotices(topologies: readonly TopologyState[]): readonly HealthNotice[] {
  const notices: HealthNotice[] = [];
  for (const { name, via, health } of topologies.flatMap(({ nodes }) => nodes)) {
    if (health?.sickness != null) notices.push(describeSickness(name, health.sickness));
    if (via !== null)
      notices.push({
        label: `Detour to ${name} through ${via}`,
        topic: 'Detour',
        explanation: `This gateway has no direct connection to ${name}. Its requests go through ${via}.`,
        isSevere: false,
      });
  }

  // One process archives all shards, so one notice is enough.
  const archive = findOldestArchive(topologies);
  if (archive !== null && isArchiveBehind(archive)) notices.push(describeLateArchive(archive));
  return notices;
}

function describeLateArchive(archive: ArchiveState): HealthNotice {
  const label = describeArchive(archive);
  const advice = archive.isRunning
    ? 'If the age keeps growing, read the output of employee-gateway archive.'
    : 'Start employee-gateway archive.';
  return {
    label,
    topic: 'Archive',
    explanation: `${label}. Newer writes have no backup. ${advice}`,
    isSevere: isArchiveFarBehind(archive),
  };
}

/** Builds the warning about a sick node. `obstacle` is null unless the node is a leader that cannot resign. */
function describeSickness(name: string, { reason, seconds, obstacle }: SicknessState): HealthNotice {
  const label = `${name} is sick: ${sicknessLabels[reason]}`;
  const explanation = `${name} has been sick for ${formatUptime(seconds)}: ${sicknessLabels[reason]}.`;
  if (obstacle === null) return { label, topic: 'Sick', explanation, isSevere: false };
  return {
    label,
    topic: 'Sick',
    explanation: `${explanation} It stays the leader, because ${obstacleLabels[obstacle]}.`,
    isSevere: true,
  };
}
