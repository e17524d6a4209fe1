import type { NodeDelays } from '../tarantool/node-health.js';

export type SicknessReasonValue = 'SLOW_DISK' | 'STARVED';
export type ResignationObstacleValue = 'NO_HEALTHY_MAJORITY' | 'ASYNCHRONOUS_WRITES' | 'COOLDOWN';

/** The value of the field `ClusterNode.health`. */
export interface ClusterNodeHealth {
  readonly sickness: {
    readonly reason: SicknessReasonValue;
    readonly seconds: number;
    readonly obstacle: ResignationObstacleValue | null;
  } | null;
  readonly resignation: {
    readonly leader: string;
    readonly term: number;
    readonly reason: SicknessReasonValue;
    readonly ageSeconds: number;
  } | null;
  readonly delays: NodeDelays;
}

/**
 * Returns the GraphQL types for the health of nodes, in the schema language. A user's project can already have types with these
 * names, so the names cannot be fixed by decorators. The types are added once the rest of the schema is complete, and
 * `allocateName` returns a name that is still free.
 */
export function printHealthTypes(allocateName: (wanted: string) => string): string {
  const health = allocateName('NodeHealth');
  const sickness = allocateName('NodeSickness');
  const delays = allocateName('NodeDelays');
  const resignation = allocateName('LeaderResignation');
  const reason = allocateName('SicknessReason');
  const obstacle = allocateName('ResignationObstacle');
  return `
    "Why a node is sick. A heartbeat is \`replication.timeout\`, 0.25 s by default."
    enum ${reason} {
      "A write to the log of the node has waited for two heartbeats, or writes have waited for six of the last eight."
      SLOW_DISK
      "The process got too little CPU time, or was stopped, for six of the last eight heartbeats."
      STARVED
    }

    "Why a sick leader does not resign."
    enum ${obstacle} {
      "The other nodes that are healthy and replicate with each other are no majority."
      NO_HEALTHY_MAJORITY
      "Another program has an asynchronous write in flight. A resignation would cause a split brain."
      ASYNCHRONOUS_WRITES
      "The previous leader has just resigned too, so the cause is probably the load that comes with the role."
      COOLDOWN
    }

    "A node runs, but is too slow to lead. A sick leader resigns if that is safe."
    type ${sickness} {
      reason: ${reason}!
      "For how long the node has been sick."
      seconds: Float!
      "Null unless the node is the leader, and has tried to resign."
      obstacle: ${obstacle}
    }

    "A sick leader has given up its term."
    type ${resignation} {
      "Name of the node that has resigned."
      leader: String!
      "The term that the node led."
      term: Int!
      reason: ${reason}!
      "Time since the resignation."
      ageSeconds: Float!
    }

    "The delays that a node has had in the last hour."
    type ${delays} {
      "The longest time in which the node responded to nothing."
      pauseSeconds: Float!
      "The longest time that a write to the log waited for the disk."
      diskSeconds: Float!
      "Number of pauses of more than two heartbeats. Such a pause of the leader can cause an election."
      longPauses: Int!
    }

    "What a node reports about its own disk and CPU time."
    type ${health} {
      "Null while the node is healthy. Followers can be sick too."
      sickness: ${sickness}
      "The last resignation that this node has made, or that a leader has announced to it. Null if there was none."
      resignation: ${resignation}
      delays: ${delays}!
    }

    extend type ClusterNode {
      "Null while the node is unreachable, on Tarantool 2.6, and if the node runs an older package or lacks \`roles.failover\`."
      health: ${health}
    }

    extend type LeadershipChange {
      "Why \`previousLeader\` has resigned. Null if it was not sick. A LOST event can arrive before the reason is known."
      reason: ${reason}
    }
  `;
}
