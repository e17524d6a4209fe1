import { formatAddress } from '../address.js';
import type { Address } from '../address.js';
import type { Clock } from '../clock.js';
import { TarantoolNode, type NodePhase, type TarantoolNodeOptions } from '../tarantool/node.js';
import { ActivityTracker } from './activity-tracker.js';
import { Monitor, type MonitoredNode, type PollArguments, type PollConnection } from './monitor.js';
import type { ReplicaSetTracker } from './tracker.js';
import type { Member, ReplicaSetView } from './view.js';

export interface NodeAddress extends Address {
  readonly name: string;
}

export interface NodeConnectionsOptions extends Pick<
  TarantoolNodeOptions,
  'user' | 'password' | 'readPasswords'
> {
  readonly nodes: readonly NodeAddress[];
  readonly clock: Clock;
  /** Between two polls of a node while there is a leader. */
  readonly pollIntervalMs: number;
  readonly pollArguments?: PollArguments;
  /** Creates a connection without starting it. */
  readonly openNode?: (options: TarantoolNodeOptions) => NodeConnection;
}

export type NodeConnection = PollConnection & Pick<TarantoolNode, 'wake' | 'renew'>;

/**
 * A connected node that is silent for this long is unreachable. It is four times the `replication.timeout` of our
 * configuration, after which its peers elect another leader.
 */
const pollTimeoutMs = 1_000;
/** Without requests and listeners: polling three nodes then takes less than 1 % of a core. */
const idleIntervalMs = 1_000;
/** Short, so that a restarted node is connected before it can be elected. */
const pollBackoff = { minMs: 10, maxMs: 100 };

/** Two connections to each member, one for requests and one for polls. When one opens or breaks, the other reacts immediately. */
export class NodeConnections {
  /** By name of the node. */
  readonly forRequests = new Map<string, NodeConnection>();
  readonly monitor: Monitor;
  readonly activity: ActivityTracker;
  readonly #tracker: ReplicaSetTracker;
  readonly #options: NodeConnectionsOptions;

  constructor(tracker: ReplicaSetTracker, options: NodeConnectionsOptions) {
    const { nodes, clock, pollIntervalMs } = options;
    this.#tracker = tracker;
    this.#options = options;
    for (const address of nodes) this.#addForRequests(address);
    this.activity = new ActivityTracker({ clock, onBegin: () => this.monitor.wakeAll() });
    this.monitor = new Monitor({
      nodes: nodes.map((address) => this.#forPolls(address)),
      clock,
      tracker,
      intervalMs: () => (this.activity.isActive ? pollIntervalMs : Math.max(pollIntervalMs, idleIntervalMs)),
      timeoutMs: pollTimeoutMs,
      pollArguments: options.pollArguments,
    });
    let last = tracker.view;
    tracker.onView((view) => {
      for (const name of newlyUnreachable(last, view))
        this.forRequests.get(name)?.renew('The node is unreachable');
      last = view;
    });
    tracker.onLeadership(() => this.monitor.wakeAll());
  }

  start(): void {
    for (const connection of this.forRequests.values()) connection.start();
    this.monitor.start();
  }

  stop(): void {
    this.monitor.stop();
    for (const connection of this.forRequests.values()) connection.stop();
  }

  changeMembers(next: readonly NodeAddress[]): void {
    const uris = new Map(this.#tracker.view.nodes.map(({ name, uri }) => [name, uri]));
    for (const address of next.filter((each) => uris.get(each.name) !== memberAt(each).uri)) {
      this.forRequests.get(address.name)?.stop();
      this.#addForRequests(address).start();
      this.monitor.watch(this.#forPolls(address));
    }
    // Changes the view before the connections close, so that retries choose other nodes.
    this.#tracker.changeMembers(next.map(memberAt));
    for (const [name, connection] of this.forRequests) {
      if (next.some((address) => address.name === name)) continue;
      this.monitor.forget(name);
      connection.stop();
      this.forRequests.delete(name);
    }
  }

  #addForRequests(address: NodeAddress): NodeConnection {
    const onPhase = ({ phase }: NodePhase): void => {
      if (phase === 'waiting') this.monitor.wake(address.name);
    };
    const connection = this.#open({ ...address, onPhase });
    this.forRequests.set(address.name, connection);
    return connection;
  }

  #forPolls(address: NodeAddress): MonitoredNode {
    const connect: MonitoredNode['connect'] = (notifyMonitor) => {
      const onPhase = (phase: NodePhase): void => {
        if (phase.phase === 'ready') this.forRequests.get(address.name)?.wake();
        notifyMonitor(phase);
      };
      return this.#open({ ...address, backoff: pollBackoff, onPhase });
    };
    return { name: address.name, connect };
  }

  #open(node: NodeAddress & Pick<TarantoolNodeOptions, 'backoff' | 'onPhase'>): NodeConnection {
    const { user, password, readPasswords, clock, openNode } = this.#options;
    const options = { user, password, readPasswords, clock, random: Math.random, ...node };
    return openNode?.(options) ?? new TarantoolNode(options);
  }
}

/**
 * The connections to a silent node are still open, and a request can arrive over them much later than over new ones. So they
 * are replaced when the node becomes unreachable.
 */
function newlyUnreachable(before: ReplicaSetView, after: ReplicaSetView): string[] {
  const reachable = new Set(
    before.nodes.filter(({ reach }) => reach === 'reachable').map(({ name }) => name),
  );
  return after.nodes.flatMap(({ name, reach }) =>
    reach === 'unreachable' && reachable.has(name) ? [name] : [],
  );
}

export const memberAt = (node: NodeAddress): Member => ({ name: node.name, uri: formatAddress(node) });
