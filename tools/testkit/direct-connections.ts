import { systemClock } from '../../src/base/clock.js';
import type { ClusterDefinition } from '../../src/config/cluster-config.js';
import { TarantoolNode } from '../../src/tarantool/node.js';
import { type NodeStatus, parseNodeStatus } from '../../src/tarantool/node-status.js';
import type { Reply } from '../../src/tarantool/reply.js';
import { waitFor } from './wait-for.js';

interface Request {
  readonly user: string;
  readonly fn: string;
  readonly args: readonly unknown[];
  readonly timeoutMs: number;
}

/** A healthy node replies within a millisecond; a frozen one must not delay the others. */
const statusTimeoutMs = 500;

/** Connections to the nodes of a cluster that bypass every gateway and every proxy. */
export class DirectConnections {
  #definition: Pick<ClusterDefinition, 'nodes' | 'users'>;
  readonly #connections = new Map<string, TarantoolNode>();

  constructor(definition: Pick<ClusterDefinition, 'nodes' | 'users'>) {
    this.#definition = definition;
  }

  /** The status of a node, as the gateway reads it. */
  async status(name: string, user = 'gateway'): Promise<NodeStatus> {
    const request = { user, fn: 'replicaset.status', args: [], timeoutMs: statusTimeoutMs };
    return parseNodeStatus(await this.call(name, request));
  }

  /** The statuses of the nodes that reply in time. */
  async statuses(names: readonly string[], user?: string): Promise<readonly NodeStatus[]> {
    const replies = await Promise.allSettled(names.map((name) => this.status(name, user)));
    return replies.flatMap((reply) => (reply.status === 'fulfilled' ? [reply.value] : []));
  }

  /** A separate connection to a node, as the gateway's user, ready for calls. The caller stops it. */
  async open(name: string): Promise<TarantoolNode> {
    const connection = this.#connect('gateway', name);
    await waitFor(`${name} accepts a connection`, () => connection.phase.phase === 'ready');
    return connection;
  }

  /** Waits for the connection and for the reply, `timeoutMs` each. */
  async call(name: string, { user, fn, args, timeoutMs }: Request): Promise<Reply> {
    const connection = this.#shared(user, name);
    const ready = () => {
      connection.wake();
      return connection.phase.phase === 'ready';
    };
    await waitFor(`${name} accepts ${user}`, ready, { timeoutMs });
    return connection.call(fn, args, systemClock.now() + timeoutMs);
  }

  /** Calls in progress go on. A changed address or password gets a new connection. */
  update(definition: Pick<ClusterDefinition, 'nodes' | 'users'>): void {
    this.#definition = definition;
  }

  stop(): void {
    for (const connection of this.#connections.values()) connection.stop();
  }

  #shared(user: string, name: string): TarantoolNode {
    const { nodes, users } = this.#definition;
    const key = [user, users.get(user), name, nodes.find((node) => node.name === name)?.port].join();
    return this.#connections.getOrInsertComputed(key, () => this.#connect(user, name));
  }

  #connect(user: string, name: string): TarantoolNode {
    const node = this.#definition.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) throw new Error(`There is no node ${name}`);
    const { host, port } = node;
    const password = this.#definition.users.get(user) ?? '';
    const address = { name, host, port, user, password };
    const connection = new TarantoolNode({ ...address, clock: systemClock, random: Math.random });
    connection.start();
    return connection;
  }
}

/** The writable leader with the highest term, once a majority of `nodeCount` nodes follows it; null otherwise. */
export function findLeader(statuses: readonly NodeStatus[], nodeCount: number): string | null {
  const term = Math.max(...statuses.map((status) => status.term));
  const leader = statuses.find(
    (status) => status.role === 'leader' && status.writable && status.term === term,
  );
  const followers = statuses.filter((status) => status.term === term && status.leader === leader?.name);
  return leader !== undefined && followers.length > nodeCount / 2 ? leader.name : null;
}
