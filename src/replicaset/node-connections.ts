import { formatAddress } from '../base/address.js';
import type { Address } from '../base/address.js';
import type { Clock } from '../base/clock.js';
import { TarantoolNode, type TarantoolNodeOptions } from '../tarantool/node.js';
import { Tunnel } from '../tarantool/tunnel.js';
import { ActivityTracker } from './activity-tracker.js';
import { Monitor, type PollArguments } from './monitor.js';
import { MemberRoutes } from './routes/member-routes.js';
import { Route, type NodeConnection } from './routes/route.js';
import type { ReplicaSetTracker } from './tracker.js';
import type { Member, ReplicaSetView } from './view.js';

export interface NodeAddress extends Address {
  readonly name: string;
  readonly isAnonymous?: boolean | undefined;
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

/**
 * A connected node that is silent for this long is unreachable. It is four times the `replication.timeout` of our
 * configuration, after which its peers elect another leader.
 */
const pollTimeoutMs = 1_000;
/** Without requests and listeners: polling three nodes then takes less than 1 % of a core. */
const idleIntervalMs = 1_000;

/** The connections to all members. */
export class NodeConnections {
  /** By name of the node: the connection of the route in use. */
  readonly forRequests = new Map<string, NodeConnection>();
  readonly monitor: Monitor;
  readonly activity: ActivityTracker;
  readonly #tracker: ReplicaSetTracker;
  readonly #options: NodeConnectionsOptions;
  readonly #routes = new Map<string, MemberRoutes>();
  /** Keeps removed members, because a detour through one lasts until it fails. */
  readonly #addresses = new Map<string, NodeAddress>();

  constructor(tracker: ReplicaSetTracker, options: NodeConnectionsOptions) {
    const { nodes, clock, pollIntervalMs } = options;
    this.#tracker = tracker;
    this.#options = options;
    this.activity = new ActivityTracker({ clock, onBegin: () => this.monitor.wakeAll() });
    this.monitor = new Monitor({
      clock,
      tracker,
      intervalMs: () => (this.activity.isActive ? pollIntervalMs : Math.max(pollIntervalMs, idleIntervalMs)),
      timeoutMs: pollTimeoutMs,
      pollArguments: options.pollArguments,
    });
    for (const address of nodes) this.#add(address);
    let last = tracker.view;
    tracker.onView((view) => {
      for (const name of newlyUnreachable(last, view))
        this.forRequests.get(name)?.renew('The node is unreachable');
      last = view;
    });
    tracker.onLeadership(() => this.monitor.wakeAll());
  }

  start(): void {
    for (const routes of this.#routes.values()) routes.start();
  }

  stop(): void {
    for (const routes of this.#routes.values()) routes.stop();
  }

  changeMembers(next: readonly NodeAddress[]): void {
    const uris = new Map(this.#tracker.view.nodes.map(({ name, uri }) => [name, uri]));
    for (const address of next.filter((each) => uris.get(each.name) !== memberAt(each).uri)) {
      this.#routes.get(address.name)?.stop();
      this.#add(address).start();
    }
    // Changes the view before the connections close, so that retries choose other nodes.
    this.#tracker.changeMembers(next.map(memberAt));
    for (const [name, routes] of this.#routes) {
      if (next.some((address) => address.name === name)) continue;
      routes.stop();
      this.#routes.delete(name);
      this.forRequests.delete(name);
    }
  }

  #add(address: NodeAddress): MemberRoutes {
    const { name } = address;
    const routes = new MemberRoutes({
      name,
      tracker: this.#tracker,
      createRoute: (options) => {
        const { via } = options;
        const openStream = via === undefined ? undefined : () => this.#openTunnel(name, via);
        return new Route({
          ...options,
          clock: this.#options.clock,
          monitor: this.monitor,
          connect: (connection) => this.#open({ ...address, ...connection, openStream }),
        });
      },
      onSwitch: (requests) => this.forRequests.set(name, requests),
      onObserved: () => {
        for (const each of this.#routes.values()) each.review();
      },
    });
    this.#addresses.set(name, address);
    this.#routes.set(name, routes);
    this.forRequests.set(name, routes.requests);
    return routes;
  }

  #openTunnel(to: string, via: string): Tunnel {
    const relay = this.#addresses.get(via);
    if (relay === undefined) throw new Error(`${via} was never a member`);
    const { clock } = this.#options;
    return Tunnel.open({ to, clock, connect: (onPhase) => this.#open({ ...relay, onPhase }) });
  }

  #open(
    node: NodeAddress & Pick<TarantoolNodeOptions, 'backoff' | 'onPhase' | 'openStream'>,
  ): NodeConnection {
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

export const memberAt = (node: NodeAddress): Member => ({
  name: node.name,
  uri: formatAddress(node),
  isAnonymous: node.isAnonymous,
});
