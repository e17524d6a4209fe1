import type { NodeView } from '../replicaset/view.js';
import type {
  NodeHealth,
  Resignation,
  ResignationObstacle,
  Sickness,
  SicknessReason,
} from '../tarantool/node-health.js';
import type { ClusterNodeHealth, ResignationObstacleValue, SicknessReasonValue } from './health.type.js';

const reasons: Readonly<Record<SicknessReason, SicknessReasonValue>> = {
  'slow-disk': 'SLOW_DISK',
  starved: 'STARVED',
};

const obstacles: Readonly<Record<ResignationObstacle, ResignationObstacleValue>> = {
  'no-healthy-majority': 'NO_HEALTHY_MAJORITY',
  'asynchronous-writes': 'ASYNCHRONOUS_WRITES',
  cooldown: 'COOLDOWN',
};

export const toReasonValue = (reason: SicknessReason | undefined): SicknessReasonValue | null =>
  reason === undefined ? null : reasons[reason];

/** Converts the report of a node to its value in GraphQL. */
export function toClusterNodeHealth({ sickness, resignation, delays }: NodeHealth): ClusterNodeHealth {
  return {
    sickness: sickness && toSicknessValue(sickness),
    resignation: resignation && { ...resignation, reason: reasons[resignation.reason] },
    delays,
  };
}

function toSicknessValue({ reason, seconds, obstacle }: Sickness): ClusterNodeHealth['sickness'] {
  return { reason: reasons[reason], seconds, obstacle: obstacle && obstacles[obstacle] };
}

export interface SickNode {
  readonly name: string;
  readonly sickness: Sickness;
}

/** Leaves out unreachable nodes, whose status is outdated. */
export function findSickNodes(nodes: readonly NodeView[]): readonly SickNode[] {
  return nodes.flatMap(({ name, reach, status }) => {
    const sickness = status?.health?.sickness;
    return reach === 'reachable' && sickness != null ? [{ name, sickness }] : [];
  });
}

/** The newest resignation that a reachable node reports; null if there is none. */
export function findLastResignation(nodes: readonly NodeView[]): Resignation | null {
  const reachable = nodes.filter(({ reach }) => reach === 'reachable');
  const resignations = reachable.flatMap(({ status }) => status?.health?.resignation ?? []);
  return resignations.toSorted((a, b) => b.term - a.term)[0] ?? null;
}

/** A sick leader that an obstacle keeps from resigning. Writes are slow or fail meanwhile. */
export function findStayingLeader(nodes: readonly NodeView[]): SickNode | null {
  return findSickNodes(nodes).find(({ sickness }) => sickness.obstacle !== null) ?? null;
}
