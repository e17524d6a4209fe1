import type { LeadershipChangeCause } from '../observability/cluster-source.js';

/** The value of each cause in GraphQL. */
export const causeEnumValues = {
  died: 'DIED',
  silent: 'SILENT',
  'quorum-lost': 'QUORUM_LOST',
  resigned: 'RESIGNED',
  'shut-down': 'SHUT_DOWN',
  transferred: 'TRANSFERRED',
} as const satisfies Record<LeadershipChangeCause, string>;

export type CauseValue = (typeof causeEnumValues)[LeadershipChangeCause];

/**
 * Returns the GraphQL type for the cause of a change of leadership, in the schema language. A user's project can already have a type
 * with this name, so `allocateName` returns a name that is still free.
 */
export function printCauseTypes(allocateName: (wanted: string) => string): string {
  const cause = allocateName('LeadershipChangeCause');
  return `
    "Why a node has stopped leading."
    enum ${cause} {
      "Its process has ended without notice."
      DIED
      "It has stopped answering: it is frozen, or its host or network has failed."
      SILENT
      "It still answers the gateway, but has lost the majority of the nodes."
      QUORUM_LOST
      "It has stepped down, for example because its disk is slow or full. \`reason\` names a sickness."
      RESIGNED
      "An operator has stopped it, or has removed it from the cluster."
      SHUT_DOWN
      "An operator has transferred its leadership."
      TRANSFERRED
    }

    extend type LeadershipChange {
      "Why \`previousLeader\` has stopped leading. ELECTED can know more than the LOST before it. Null for the first leader, and if only \`via\` has changed."
      cause: ${cause}
    }
  `;
}
