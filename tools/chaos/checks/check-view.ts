import type { NodeStatus } from '../../../src/tarantool/node-status.js';

/** The replica set as a client of the gateway sees it. */
export interface SeenTopology {
  readonly term: number;
  readonly leader: string | null;
  readonly unreachable: readonly string[];
}

/** Compares the gateway's topology with the statuses of the nodes, and checks that all replicate. Returns the problems. */
export function checkView(
  seen: SeenTopology,
  statuses: readonly NodeStatus[],
  names: readonly string[],
): readonly string[] {
  const term = Math.max(...statuses.map((status) => status.term));
  const leaders = statuses
    .filter(({ role, writable }) => role === 'leader' && writable)
    .map(({ name }) => name);
  const silent = names.filter((name) => !statuses.some((status) => status.name === name));
  return [
    ...silent.map((name) => `${name} does not respond`),
    ...(leaders.length === 1 ? [] : [`${leaders.length} writable leaders: ${leaders.join(', ') || 'none'}`]),
    ...(leaders.includes(seen.leader ?? '')
      ? []
      : [`the leader is ${leaders.join(', ') || 'none'}, according to the gateway ${seen.leader}`]),
    ...(seen.term === term ? [] : [`the term is ${term}, according to the gateway ${seen.term}`]),
    ...seen.unreachable.map((name) => `the gateway cannot reach ${name}`),
    ...statuses.flatMap(checkReplication),
  ];
}

/** Streams of a node that do not follow, in words. */
export function checkReplication({ name, replication }: NodeStatus): readonly string[] {
  return replication.flatMap(({ peer, upstream, downstream }) => [
    ...(upstream?.status === 'follow'
      ? []
      : [`${name} receives from ${peer}: ${upstream?.status ?? 'none'}`]),
    ...(downstream?.status === 'follow' ? [] : [`${name} sends to ${peer}: ${downstream?.status ?? 'none'}`]),
  ]);
}
