import { formatAddress, type Address } from '../base/address.js';
import type { Clock } from '../base/clock.js';
import { TarantoolNode, type TarantoolNodeOptions } from '../tarantool/node.js';
import { Tunnel } from '../tarantool/tunnel.js';
import { ActivityTracker } from './activity-tracker.js';
import { hasLeaderChanged } from './leadership-events.js';
import { Monitor, type PollFields } from './monitor.js';
import { MemberRoutes } from './routes/member-routes.js';
import { Route, type NodeConnection, type RouteOptions } from './routes/route.js';
import type { ReplicaSetTracker } from './tracker.js';
import type { ReplicaSetMember, ReplicaSetView } from './view.js';

export interface NodeAddress extends Address {
  readonly name: string;
  /** True for an anonymous replica, which neither votes nor confirms writes. */
  readonly isAnonymous?: boolean | undefined;
}

export interface NodeConnectionsOptions extends Pick<
  TarantoolNodeOptions,
  'user' | 'password' | 'readPasswords'
> {
  readonly nodes: readonly NodeAddress[];
  readonly clock: Clock;
  /** The time between two polls of a node while there is a leader. */
  readonly pollIntervalMs: number;
  readonly pollFields?: PollFields;
  /** Creates a connection without starting it. */
  readonly openNode?: (options: TarantoolNodeOptions) => NodeConnection;
}

/**
 * A connected node that is silent for this long is unreachable. The value is four times the `replication.timeout` of our
 * configuration: after the same time of silence, the peers of a leader start an election.
 */
export const pollTimeoutMs = 1_000;
/** The poll interval while there are no requests and no listeners. Polling three nodes then takes less than 1 % of a core. */
export const idleIntervalMs = 1_000;

/**
 * Owns the connections to all members of a replica set. Their status polls feed the tracker, which holds the current view of the
 * nodes. Each member is reached over a route: directly, or by a detour, which is a tunnel through another member (the relay).
 */
export class NodeConnections {
  /** The connection that requests must use now, by node name. */
  readonly requestConnections = new Map<string, NodeConnection>();
  readonly monitor: Monitor;
  readonly activity: ActivityTracker;
  readonly #tracker: ReplicaSetTracker;
  readonly #options: NodeConnectionsOptions;
  readonly #routesByNode = new Map<string, MemberRoutes>();
  /** The addresses by node name. Keeps removed members, because a detour through a removed relay lasts until it fails. */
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
      pollFields: options.pollFields,
    });
    for (const address of nodes) this.#addMember(address);

    this.#renewConnectionsWhenUnreachable();
    this.#pollAllWhenLeaderChanges();
  }

  start(): void {
    for (const routes of this.#routesByNode.values()) routes.start();
  }

  stop(): void {
    for (const routes of this.#routesByNode.values()) routes.stop();
  }

  /** Connects to new members and changed addresses, and disconnects from the members that `addresses` lacks. */
  changeMembers(addresses: readonly NodeAddress[]): void {
    const currentUris = new Map(this.#tracker.view.nodes.map(({ name, uri }) => [name, uri]));
    for (const address of addresses) {
      if (currentUris.get(address.name) === formatAddress(address)) continue;
      this.#routesByNode.get(address.name)?.stop();
      this.#addMember(address).start();
    }

    // The view changes before the connections close, so that retries choose other nodes.
    this.#tracker.changeMembers(addresses.map(toReplicaSetMember));

    for (const [name, routes] of this.#routesByNode) {
      if (addresses.some((address) => address.name === name)) continue;
      routes.stop();
      this.#routesByNode.delete(name);
      this.requestConnections.delete(name);
    }
  }

  /**
   * Replaces the request connection of a node whenever the node becomes unreachable. The connection to a silent node stays open, but
   * once the node is back, a request can take much longer over that stalled connection than over a new connection.
   */
  #renewConnectionsWhenUnreachable(): void {
    let previousView = this.#tracker.view;
    this.#tracker.onView((view) => {
      for (const name of findNewlyUnreachable(previousView, view)) {
        this.requestConnections.get(name)?.renew('The node is unreachable');
      }
      previousView = view;
    });
  }

  /** Follows the view and not the events, because the event for a loss can wait for these polls. */
  #pollAllWhenLeaderChanges(): void {
    let previousView = this.#tracker.view;
    this.#tracker.onView((view) => {
      if (hasLeaderChanged(previousView, view)) this.monitor.wakeAll();
      previousView = view;
    });
  }

  /** Registers a member and returns its routes, which are not started yet. */
  #addMember(address: NodeAddress): MemberRoutes {
    const { name } = address;
    const routes = new MemberRoutes({
      name,
      tracker: this.#tracker,
      createRoute: (options) => this.#createRoute(address, options),
      onSwitch: (connection) => this.requestConnections.set(name, connection),
      onObserved: () => this.#reviewAllRoutes(),
    });

    this.#addresses.set(name, address);
    this.#routesByNode.set(name, routes);
    this.requestConnections.set(name, routes.requestConnection);
    return routes;
  }

  /** Lets each member reconsider its route, because the status of any node can change which relays are available. */
  #reviewAllRoutes(): void {
    for (const routes of this.#routesByNode.values()) routes.reviewRoute();
  }

  /** Creates a detour through the relay `options.via`, or the direct route if that is undefined. */
  #createRoute(
    address: NodeAddress,
    options: Pick<RouteOptions, 'via' | 'onObservation' | 'onOverdue'>,
  ): Route {
    const { via } = options;
    const openStream = via === undefined ? undefined : () => this.#openTunnel(address.name, via);
    return new Route({
      ...options,
      clock: this.#options.clock,
      monitor: this.monitor,
      connect: (connectionOptions) =>
        this.#createConnection({ ...address, ...connectionOptions, openStream }),
    });
  }

  #openTunnel(to: string, via: string): Tunnel {
    const relay = this.#addresses.get(via);
    if (relay === undefined) throw new Error(`${via} was never a member`);
    const { clock } = this.#options;
    return Tunnel.open({ to, clock, connect: (onPhase) => this.#createConnection({ ...relay, onPhase }) });
  }

  #createConnection(
    node: NodeAddress & Pick<TarantoolNodeOptions, 'backoff' | 'onPhase' | 'openStream'>,
  ): NodeConnection {
    const { user, password, readPasswords, clock, openNode } = this.#options;
    const options = { user, password, readPasswords, clock, random: Math.random, ...node };
    return openNode?.(options) ?? new TarantoolNode(options);
  }
}

/** Returns the names of the nodes that were reachable in `before`, and are unreachable in `after`. */
function findNewlyUnreachable(before: ReplicaSetView, after: ReplicaSetView): string[] {
  const wasReachable = (name: string) =>
    before.nodes.some((node) => node.name === name && node.reach === 'reachable');
  const unreachableNames = after.nodes.filter(({ reach }) => reach === 'unreachable').map(({ name }) => name);
  return unreachableNames.filter(wasReachable);
}

export const toReplicaSetMember = (node: NodeAddress): ReplicaSetMember => ({
  name: node.name,
  uri: formatAddress(node),
  isAnonymous: node.isAnonymous,
});
