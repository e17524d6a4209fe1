/**
 * Chooses how the gateway reaches one member of the replica set: by the direct route, or by a detour, which is a tunnel through a
 * follower (the relay). Only a leader gets a detour: see docs/decisions/0033-detour.md. Each route polls the status of the member.
 * A route is overdue while an answer is missing for too long, and prompt while all answers arrive in time.
 *
 * | the route in use | condition for a switch | the new route |
 * | --- | --- | --- |
 * | any | it is overdue, and followers of the member can relay | a route that answers a later poll first |
 * | a detour | the direct route has been prompt for two seconds | the direct route |
 * | a detour | the member no longer leads | the direct route, even if it does not work |
 *
 * Only the polls of the route in use reach the tracker, which holds the gateway's view of the nodes. So detours do not delay the
 * detection of a leader that is silent on all routes.
 */
import { setTimeoutAfterIo } from '../../tarantool/deadline-set.js';
import type { Observation } from '../observation.js';
import type { ReplicaSetTracker } from '../tracker.js';
import { findRelays } from './relays.js';
import type { NodeConnection, Route, RouteOptions } from './route.js';

interface MemberRoutesOptions {
  readonly name: string;
  readonly tracker: ReplicaSetTracker;
  /** Creates a route without starting it. */
  readonly createRoute: (options: Pick<RouteOptions, 'via' | 'onObservation' | 'onOverdue'>) => Route;
  /** Called with the connection that requests must use from now on. */
  readonly onSwitch: (connection: NodeConnection) => void;
  /** Called after each observation that was passed to the tracker. */
  readonly onObserved: () => void;
}

/**
 * The wait before a switch, after another route has answered first. If the leader was only busy, the route in use answers within this
 * time too, and no switch is needed.
 */
const graceMs = 50;
/** How long the direct route must be prompt before it is used again. A flapping link would otherwise stall requests each time. */
const promptForMs = 2_000;
/** How long a working detour stays open for its calls in flight after a switch. Calls that take longer are retried. */
const drainMs = 1_000;

export class MemberRoutes {
  readonly #options: MemberRoutesOptions;
  readonly #direct: Route;
  #current: Route;
  /** Detours that are being tried, by the name of their relay. */
  readonly #candidates = new Map<string, Route>();
  /** Former detours that finish their calls in flight, with the timers that close them. */
  readonly #draining = new Map<Route, NodeJS.Timeout>();
  /** Cancels the pending switch to a better route; null if no switch is pending. */
  #cancelGrace: (() => void) | null = null;
  #isStopped = false;

  /** Does not connect. */
  constructor(options: MemberRoutesOptions) {
    this.#options = options;
    this.#direct = this.#createRoute(undefined);
    this.#current = this.#direct;
  }

  get requestConnection(): NodeConnection {
    return this.#current.requestConnection;
  }

  start(): void {
    this.#direct.start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#endSearch();
    this.#current.stop();
    if (this.#current !== this.#direct) this.#direct.stop();
    for (const [route, timer] of this.#draining) {
      clearTimeout(timer);
      route.stop();
    }
  }

  /**
   * Switches the route, or starts or ends the search for a better route. Must be called after each observation (poll result) of any
   * member. A listener of the tracker must not call this method, because it can update the tracker.
   */
  reviewRoute(): void {
    if (this.#isStopped) return;
    const isOnDetour = this.#current !== this.#direct;
    if (isOnDetour && this.#direct.isPromptFor(promptForMs)) this.#switchTo(this.#direct);
    else if (isOnDetour && !this.#mayStillLead()) this.#abandonDetour();
    else if (this.#current.overdueSince === null) this.#endSearch();
    else this.#searchForRoute();
  }

  #createRoute(via: string | undefined): Route {
    return this.#options.createRoute({
      via,
      onObservation: (route, observation) => this.#observe(route, observation),
      onOverdue: () => this.reviewRoute(),
    });
  }

  #observe(route: Route, observation: Observation): void {
    const { tracker, onObserved } = this.#options;
    if (route !== this.#current) {
      this.reviewRoute();
      return;
    }

    if (observation.kind === 'answered') tracker.observe({ ...observation, via: route.via });
    else tracker.observe(observation);
    onObserved();
  }

  /** True if the member leads, or still has followers that can relay, or answers polls while no node leads. */
  #mayStillLead(): boolean {
    const { name, tracker } = this.#options;
    const { view } = tracker;
    if (view.leader === name || findRelays(view, name).length > 0) return true;
    return view.leader === null && this.#current.overdueSince === null;
  }

  /** Looks for a route that answers. Tries all relays at once, because some relays can be cut off, too. */
  #searchForRoute(): void {
    const { name, tracker } = this.#options;
    const relays = findRelays(tracker.view, name).filter((relay) => relay !== this.#current.via);
    this.#updateCandidates(relays);

    const isSwitchPending = this.#cancelGrace !== null;
    if (!isSwitchPending && this.#findBetterRoute() !== undefined) this.#switchAfterGrace();
  }

  /** Keeps one trial detour open through each of the relays, and closes all other trial detours. */
  #updateCandidates(relays: readonly string[]): void {
    for (const [relay, candidate] of this.#candidates) {
      if (relays.includes(relay)) continue;
      this.#candidates.delete(relay);
      candidate.stop();
    }

    for (const relay of relays) {
      if (this.#candidates.has(relay)) continue;
      const candidate = this.#createRoute(relay);
      this.#candidates.set(relay, candidate);
      candidate.start();
    }
  }

  /** Returns a route that has answered since the route in use became overdue. Prefers the direct route. */
  #findBetterRoute(): Route | undefined {
    const { overdueSince } = this.#current;
    if (overdueSince === null) return undefined;
    const routes = [this.#direct, ...this.#candidates.values()];
    return routes.find((route) => route.hasAnsweredSince(overdueSince));
  }

  /** Polls the route in use once more, and switches to a better route unless an answer arrives within `graceMs`. */
  #switchAfterGrace(): void {
    this.#cancelGrace = setTimeoutAfterIo(graceMs, () => {
      this.#cancelGrace = null;
      const betterRoute = this.#findBetterRoute();
      if (betterRoute !== undefined) this.#switchTo(betterRoute);
    });
    this.#current.wake();
  }

  #endSearch(): void {
    this.#cancelGrace?.();
    this.#cancelGrace = null;
    for (const candidate of this.#candidates.values()) candidate.stop();
    this.#candidates.clear();
  }

  #switchTo(route: Route): void {
    const oldRoute = this.#current;
    this.#current = route;
    // `#endSearch` closes all candidates, so the chosen detour is taken out first.
    if (route.via !== undefined) this.#candidates.delete(route.via);
    this.#endSearch();

    // The switch is announced before the calls in flight fail, so that they are retried on the new route.
    this.#options.onSwitch(route.requestConnection);
    // The direct route stays open, so that its polls show when it works again. A former detour is closed.
    if (oldRoute === this.#direct) oldRoute.requestConnection.renew('The direct connection does not answer');
    else if (oldRoute.overdueSince === null) this.#closeAfterDrain(oldRoute);
    else oldRoute.stop();
    route.wake();
  }

  /** Returns to the direct route even if that does not work, in which case the member is reported as unreachable. */
  #abandonDetour(): void {
    const { name, tracker } = this.#options;
    const { problem, overdueSince } = this.#direct;
    this.#switchTo(this.#direct);
    const isDirectRouteWorking = problem === null && overdueSince === null;
    if (isDirectRouteWorking) return;

    // The next poll of the direct route can take a second to fail. Until then, the view would still show the member behind the relay.
    const asOf = tracker.revision;
    tracker.observe({ kind: 'unreachable', node: name, asOf, problem: problem ?? 'No reply to a poll' });
  }

  #closeAfterDrain(route: Route): void {
    route.stopPolling();
    const close = (): void => {
      this.#draining.delete(route);
      route.stop();
    };
    this.#draining.set(route, setTimeout(close, drainMs));
  }
}
