/*
 * Gathers the facts that the command `check` judges. Each Tarantool node is asked for its status (election and
 * replication) and for its diagnosis (the configuration and the privileges that it runs with).
 */
import { type Address, formatAddress } from '../../base/address.js';
import type { Clock } from '../../base/clock.js';
import type { Login } from '../../config/cluster-config.js';
import type { Configuration } from '../../config/configuration.js';
import { getErrorMessage } from '../../base/errors.js';
import { createNodeOpener } from '../../select-only/select-only-node.js';
import { type Leadership, decideLeadership } from '../../replicaset/leadership.js';
import type { NodeView } from '../../replicaset/view.js';
import { NodeError } from '../../tarantool/errors.js';
import { TarantoolNode } from '../../tarantool/node.js';
import { sendRequest } from '../../tarantool/operations.js';
import { type NodeDiagnosis, parseNodeDiagnosis } from '../../tarantool/node-diagnosis.js';
import { type NodeStatus, parseNodeStatus } from '../../tarantool/node-status.js';

/** The configuration of the command, and what each node has returned. */
export interface ClusterFacts extends Pick<Configuration, 'settings' | 'cluster' | 'login'> {
  readonly nodes: readonly NodeFacts[];
}

export interface NodeFacts {
  readonly name: string;
  readonly uri: string;
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
  readonly result: NodeReply | ConnectionFailure;
}

export interface NodeReply {
  readonly kind: 'reply';
  readonly roundTripMs: number;
  readonly status: NodeStatus;
  readonly diagnosis: NodeDiagnosis | NodeError;
  /** How far the node's clock is ahead of this machine's: `aheadMs` ± `withinMs`. Null without a diagnosis. */
  readonly skew: { readonly aheadMs: number; readonly withinMs: number } | null;
}

export interface ConnectionFailure {
  readonly kind: 'failure';
  /** The time from the start of the attempt until it failed. */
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
    const connectOptions = { login, clock, openNode: createNodeOpener(cluster) };
    return nodes.map(async (node) => {
      const nodeFacts = await queryNode(node, connectOptions);
      return { ...nodeFacts, isAnonymous: node.isAnonymous };
    });
  });
  return { settings, cluster, login, nodes: await Promise.all(queries) };
}

/** Returns, for the name of each replica set, a copy of the facts that has only the nodes of that replica set. */
export function splitFactsByShard(facts: ClusterFacts): ReadonlyMap<string, ClusterFacts> {
  const shards = new Map<string, ClusterFacts>();
  for (const replicaSet of facts.cluster.replicaSets) {
    const memberNames = replicaSet.nodes.map(({ name }) => name);
    const nodes = facts.nodes.filter(({ name }) => memberNames.includes(name));
    shards.set(replicaSet.name, { ...facts, nodes });
  }
  return shards;
}

/** Returns the nodes that have returned their status. */
export const listReachableNodes = ({ nodes }: ClusterFacts): readonly ReachableNode[] =>
  nodes.flatMap(({ name, result }) => (result.kind === 'reply' ? [{ name, ...result }] : []));

/** Returns the nodes that have returned both their status and their configuration. */
export const listDiagnosedNodes = (facts: ClusterFacts): readonly DiagnosedNode[] =>
  listReachableNodes(facts).flatMap(({ diagnosis, ...node }) =>
    diagnosis instanceof NodeError ? [] : [{ ...node, diagnosis }],
  );

/** Decides which leader a newly started gateway would use. `views` are the nodes as that gateway would see them. */
export function deriveLeadership({
  nodes,
}: ClusterFacts): Leadership & { readonly views: readonly NodeView[] } {
  const views = nodes.map(toNodeView);
  const noEarlierElections = { term: 0, leaderOfTerm: null, claimBackoff: null };
  // `decideLeadership` compares the time only with earlier observations. A new gateway has no observations, so any value will do.
  const now = 0;
  const leadership = decideLeadership(views, noEarlierElections, now);
  return { ...leadership, views };
}

export function toNodeView({ name, uri, isAnonymous, result }: NodeFacts): NodeView {
  return {
    name,
    uri,
    isAnonymous,
    reach: result.kind === 'reply' ? 'reachable' : 'unreachable',
    status: result.kind === 'reply' ? result.status : null,
    problem: null,
    refusesPassword: result.kind === 'failure' && result.reason.code === 'ACCESS_DENIED',
    lastSeenAt: null,
    clocksAhead: null,
  };
}

/** A healthy node replies in milliseconds, over a slow network in some hundreds. */
const timeoutMs = 3_000;
/** How often the diagnosis is requested. The call with the shortest round trip measures the node's clock best. */
const clockSamples = 3;
/** `Date` has whole milliseconds. */
const dateResolutionMs = 1;

interface ConnectOptions {
  readonly login: Login;
  readonly clock: Clock;
  /** Creates the connection; by default a `TarantoolNode`. */
  readonly openNode?: ReturnType<typeof createNodeOpener>;
}

/** Connects to a node, asks it, and disconnects. A failure is returned as the result. */
async function queryNode(
  node: Address & { name: string },
  connectOptions: ConnectOptions,
): Promise<NodeFacts> {
  const { clock } = connectOptions;
  const { name, host, port } = node;
  const startedAt = clock.now();
  const connection = await connectToNodeOnce({ name, host, port }, connectOptions);
  const uri = formatAddress(node);
  try {
    if (connection.failure !== null) throw connection.failure;
    return { name, uri, result: await fetchStatusAndDiagnosis(connection.node, clock) };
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

/**
 * Opens a connection, and resolves after the first attempt. `failure` is null on success. The caller must
 * stop `node`.
 */
export function connectToNodeOnce(
  node: Address & { name: string },
  { login, clock, openNode = (options) => new TarantoolNode(options) }: ConnectOptions,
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
        // The attempt has failed, and the connection waits to retry.
        if (phase.phase === 'waiting') resolve({ node: connection, failure: phase.reason });
      },
    });
    connection.start();
  });
}

/** Rejects if the node does not return its status. A failure of the diagnosis is a part of the reply. */
async function fetchStatusAndDiagnosis(node: TarantoolNode, clock: Clock): Promise<NodeReply> {
  const callAndMeasure = async (op: 'status' | 'diagnose') => {
    const sentAt = clock.now();
    const sentWallMs = clock.date().getTime();
    const reply = await sendRequest(node, { op }, sentAt + timeoutMs);
    return { reply, sentWallMs, roundTripMs: clock.now() - sentAt };
  };

  const statusCall = await callAndMeasure('status');
  const status = parseNodeStatus(statusCall.reply);

  try {
    let fastest = await callAndMeasure('diagnose');
    for (let count = 1; count < clockSamples; count++) {
      const sample = await callAndMeasure('diagnose');
      if (sample.roundTripMs < fastest.roundTripMs) fastest = sample;
    }
    const diagnosis = parseNodeDiagnosis(fastest.reply);

    // The node has read its clock at some time during the round trip; the middle is the best estimate.
    const oneWayMs = fastest.roundTripMs / 2;
    const aheadMs = diagnosis.wallTimeMs - (fastest.sentWallMs + oneWayMs);
    const skew = { aheadMs, withinMs: oneWayMs + dateResolutionMs };
    return { kind: 'reply', roundTripMs: fastest.roundTripMs, status, diagnosis, skew };
  } catch (cause) {
    const diagnosis = asNodeError(cause, node.name);
    return { kind: 'reply', roundTripMs: statusCall.roundTripMs, status, diagnosis, skew: null };
  }
}

/** Returns a NodeError unchanged. Any other error comes from parsing a reply, and is wrapped as BAD_REPLY. */
function asNodeError(cause: unknown, node: string): NodeError {
  if (cause instanceof NodeError) return cause;
  return new NodeError('BAD_REPLY', { outcome: 'unknown', node, message: getErrorMessage(cause), cause });
}
