import { type Address, formatAddress } from '../../base/address.js';
import type { Clock } from '../../base/clock.js';
import type { Login } from '../../config/cluster-config.js';
import type { Configuration } from '../../config/configuration.js';
import { messageOf } from '../../base/errors.js';
import { nodeOpenerOf } from '../../select-only/plain-node.js';
import { type Leadership, decideLeadership } from '../../replicaset/leadership.js';
import type { NodeView } from '../../replicaset/view.js';
import { NodeError } from '../../tarantool/errors.js';
import { TarantoolNode } from '../../tarantool/node.js';
import { type NodeDiagnosis, parseNodeDiagnosis } from '../../tarantool/node-diagnosis.js';
import { type NodeStatus, parseNodeStatus } from '../../tarantool/node-status.js';

/** What the nodes return, and the settings. */
export interface ClusterFacts extends Pick<Configuration, 'settings' | 'cluster' | 'login'> {
  readonly nodes: readonly NodeFacts[];
}

export interface NodeFacts {
  readonly name: string;
  readonly uri: string;
  readonly isAnonymous?: boolean | undefined;
  readonly result: NodeReply | ConnectionFailure;
}

export interface NodeReply {
  readonly kind: 'reply';
  readonly roundTripMs: number;
  readonly status: NodeStatus;
  readonly diagnosis: NodeDiagnosis | NodeError;
  /** How far its clock is ahead of this machine's, and the error of that; null without a diagnosis. */
  readonly skew: { readonly aheadMs: number; readonly withinMs: number } | null;
}

export interface ConnectionFailure {
  readonly kind: 'failure';
  readonly afterMs: number;
  readonly reason: NodeError;
}

export interface ReachableNode extends NodeReply {
  readonly name: string;
}

export interface DiagnosedNode extends ReachableNode {
  readonly diagnosis: NodeDiagnosis;
}

/** Queries all nodes at once. Always resolves, within seconds. */
export async function gatherClusterFacts(configuration: Configuration, clock: Clock): Promise<ClusterFacts> {
  const { settings, cluster, login } = configuration;
  const queries = cluster.replicaSets.flatMap(({ nodes }) => {
    const access = { login, clock, openNode: nodeOpenerOf(cluster) };
    return nodes.map(async (node) => ({ ...(await queryNode(node, access)), isAnonymous: node.isAnonymous }));
  });
  return { settings, cluster, login, nodes: await Promise.all(queries) };
}

/** By the name of each replica set, the facts with its nodes only. */
export const factsByShard = (facts: ClusterFacts): ReadonlyMap<string, ClusterFacts> =>
  new Map(
    facts.cluster.replicaSets.map(({ name, nodes: members }) => {
      const nodes = facts.nodes.filter((node) => members.some((member) => member.name === node.name));
      return [name, { ...facts, nodes }];
    }),
  );

export const reachableNodes = ({ nodes }: ClusterFacts): readonly ReachableNode[] =>
  nodes.flatMap(({ name, result }) => (result.kind === 'reply' ? [{ name, ...result }] : []));

export const diagnosedNodes = (facts: ClusterFacts): readonly DiagnosedNode[] =>
  reachableNodes(facts).flatMap(({ diagnosis, ...node }) =>
    diagnosis instanceof NodeError ? [] : [{ ...node, diagnosis }],
  );

/** The leader that a gateway would use. */
export function leadershipOf({ nodes }: ClusterFacts): Leadership & { readonly views: readonly NodeView[] } {
  const views = nodes.map(({ name, uri, isAnonymous, result }): NodeView => ({
    name,
    uri,
    isAnonymous,
    reach: result.kind === 'reply' ? 'reachable' : 'unreachable',
    status: result.kind === 'reply' ? result.status : null,
    problem: null,
    refusesPassword: result.kind === 'failure' && result.reason.code === 'ACCESS_DENIED',
    lastSeenAt: null,
    clocksAhead: null,
  }));
  return { ...decideLeadership(views, { term: 0, leaderOfTerm: null, claimBackoff: null }, 0), views };
}

export const namesOf = (nodes: readonly { readonly name: string }[]): string =>
  nodes.map(({ name }) => name).join(', ');

export function groupBy<Node>(
  nodes: readonly Node[],
  keyOf: (node: Node) => string,
): ReadonlyMap<string, readonly Node[]> {
  const groups = new Map<string, Node[]>();
  for (const node of nodes) groups.set(keyOf(node), [...(groups.get(keyOf(node)) ?? []), node]);
  return groups;
}

/** A healthy node replies in milliseconds, over a slow network in some hundreds. */
const timeoutMs = 3_000;
/** The fastest of several calls measures the clock best. */
const calls = 3;

interface Access {
  readonly login: Login;
  readonly clock: Clock;
  readonly openNode?: ReturnType<typeof nodeOpenerOf>;
}

async function queryNode(node: Address & { name: string }, access: Access): Promise<NodeFacts> {
  const { clock } = access;
  const { name, host, port } = node;
  const startedAt = clock.now();
  const connection = await connect({ name, host, port }, access);
  const uri = formatAddress(node);
  try {
    if (connection.failure !== null) throw connection.failure;
    return { name, uri, result: await callNode(connection.node, clock) };
  } catch (cause) {
    const result = {
      kind: 'failure',
      afterMs: clock.now() - startedAt,
      reason: asNodeError(cause, name),
    } as const;
    return { name, uri, result };
  } finally {
    connection.node.stop();
  }
}

/** Resolves after the first attempt, successful or not. */
export function connect(
  node: Address & { name: string },
  { login, clock, openNode = (options) => new TarantoolNode(options) }: Access,
): Promise<{ readonly node: TarantoolNode; readonly failure: NodeError | null }> {
  return new Promise((resolve) => {
    const connection: TarantoolNode = openNode({
      ...node,
      ...login,
      clock,
      random: Math.random,
      connectTimeoutMs: timeoutMs,
      onPhase: (phase) => {
        if (phase.phase === 'ready') resolve({ node: connection, failure: null });
        if (phase.phase === 'waiting') resolve({ node: connection, failure: phase.reason });
      },
    });
    connection.start();
  });
}

async function callNode(node: TarantoolNode, clock: Clock): Promise<NodeReply> {
  const call = async (fn: string) => {
    const sentAt = clock.now();
    const sentWallMs = clock.date().getTime();
    const reply = await node.call(fn, [], sentAt + timeoutMs);
    return { reply, sentWallMs, roundTripMs: clock.now() - sentAt };
  };
  const first = await call('replicaset.status');
  const status = parseNodeStatus(first.reply);
  try {
    const samples = [];
    for (let index = 0; index < calls; index++) samples.push(await call('records.diagnosis'));
    const [fastest = first] = samples.toSorted((a, b) => a.roundTripMs - b.roundTripMs);
    const diagnosis = parseNodeDiagnosis(fastest.reply);
    const aheadMs = diagnosis.wallTimeMs - (fastest.sentWallMs + fastest.roundTripMs / 2);
    // One more, because `Date` has whole milliseconds.
    const skew = { aheadMs, withinMs: fastest.roundTripMs / 2 + 1 };
    return { kind: 'reply', roundTripMs: fastest.roundTripMs, status, diagnosis, skew };
  } catch (cause) {
    const diagnosis = asNodeError(cause, node.name);
    return { kind: 'reply', roundTripMs: first.roundTripMs, status, diagnosis, skew: null };
  }
}

/** A reply that cannot be parsed is a failure, too. */
function asNodeError(cause: unknown, node: string): NodeError {
  if (cause instanceof NodeError) return cause;
  return new NodeError('BAD_REPLY', { outcome: 'unknown', node, message: messageOf(cause), cause });
}
