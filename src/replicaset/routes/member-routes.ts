/**
 * Chooses the route to one member: docs/decisions/0033-detour.md.
 *
 * | the route in use | while | changes to |
 * | --- | --- | --- |
 * | any | it is overdue, and followers of the member can relay | a route that answers a later poll first |
 * | a detour | the direct route has been prompt for two seconds | the direct route |
 * | a detour | the member no longer leads | the direct route, although it does not work |
 *
 * Only the polls of the route in use reach the view. So a leader that is silent on all routes is unreachable as early as without
 * detours.
 */
import { timeoutAfterIo } from '../../tarantool/deadline-set.js';
import type { Observation } from '../reducer.js';
import type { ReplicaSetTracker } from '../tracker.js';
import { findRelays } from './relays.js';
import type { NodeConnection, Route, RouteOptions } from './route.js';

interface MemberRoutesOptions {
  readonly name: string;
  readonly tracker: ReplicaSetTracker;
  /** Creates a route without starting it. */
  readonly createRoute: (options: Pick<RouteOptions, 'via' | 'onObservation' | 'onOverdue'>) => Route;
  /** Called with the connection that requests must use from now on. */
  readonly onSwitch: (requests: NodeConnection) => void;
  /** Called after each observation that was passed to the tracker. */
  readonly onObserved: () => void;
}

/** A leader that was only busy answers on all routes at about the same time. The route in use gets this long to do so. */
const graceMs = 50;
/** A link that fails again and again would otherwise cost a pause each time. */
const promptForMs = 2_000;
/** For the calls in flight on a detour that works. Those that take longer are retried. */
const drainMs = 1_000;

export class MemberRoutes {
  readonly #options: MemberRoutesOptions;
  readonly #direct: Route;
  #current: Route;
  /** Detours that are being tried, by the name of their relay. */
  readonly #candidates = new Map<string, Route>();
  readonly #draining = new Map<Route, NodeJS.Timeout>();
  #cancelGrace: (() => void) | null = null;
  #isStopped = false;

  /** Does not connect. */
  constructor(options: MemberRoutesOptions) {
    this.#options = options;
    this.#direct = this.#createRoute(undefined);
    this.#current = this.#direct;
  }

  get requests(): NodeConnection {
    return this.#current.requests;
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

  /** Must be called after each observation of any member, but not by a listener of the tracker. */
  review(): void {
    if (this.#isStopped) return;
    const isOnDetour = this.#current !== this.#direct;
    if (isOnDetour && this.#direct.isPromptFor(promptForMs)) this.#switchTo(this.#direct);
    else if (isOnDetour && !this.#mayLead()) this.#abandonDetour();
    else if (this.#current.overdueSince === null) this.#endSearch();
    else this.#search();
  }

  #createRoute(via: string | undefined): Route {
    return this.#options.createRoute({
      via,
      onObservation: (route, observation) => this.#observe(route, observation),
      onOverdue: () => this.review(),
    });
  }

  #observe(route: Route, observation: Observation): void {
    const { tracker, onObserved } = this.#options;
    if (route !== this.#current) {
      this.review();
      return;
    }
    tracker.observe(observation.kind === 'answered' ? { ...observation, via: route.via } : observation);
    onObserved();
  }

  #mayLead(): boolean {
    const { name, tracker } = this.#options;
    const { view } = tracker;
    if (view.leader === name || findRelays(view, name).length > 0) return true;
    return view.leader === null && this.#current.overdueSince === null;
  }

  /** Tries all relays at once, because some can be cut off, too. */
  #search(): void {
    const { name, tracker } = this.#options;
    const relays = findRelays(tracker.view, name).filter((relay) => relay !== this.#current.via);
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
    if (this.#cancelGrace === null && this.#findBetterRoute() !== undefined) this.#beginGrace();
  }

  #findBetterRoute(): Route | undefined {
    const { overdueSince } = this.#current;
    if (overdueSince === null) return undefined;
    return [this.#direct, ...this.#candidates.values()].find((route) => route.hasAnsweredSince(overdueSince));
  }

  #beginGrace(): void {
    this.#cancelGrace = timeoutAfterIo(graceMs, () => {
      this.#cancelGrace = null;
      const better = this.#findBetterRoute();
      if (better !== undefined) this.#switchTo(better);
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
    const last = this.#current;
    this.#current = route;
    if (route.via !== undefined) this.#candidates.delete(route.via);
    this.#endSearch();
    // Before calls in flight fail, so that they are retried on the new route.
    this.#options.onSwitch(route.requests);
    if (last === this.#direct) last.requests.renew('The direct connection does not answer');
    else if (last.overdueSince === null) this.#drain(last);
    else last.stop();
    route.wake();
  }

  #abandonDetour(): void {
    const { name, tracker } = this.#options;
    const { problem, overdueSince } = this.#direct;
    this.#switchTo(this.#direct);
    if (problem === null && overdueSince === null) return;
    // The next failure of the direct route can take a second, in which the view would still name the relay.
    const asOf = tracker.revision;
    tracker.observe({ kind: 'unreachable', node: name, asOf, problem: problem ?? 'No reply to a poll' });
  }

  #drain(route: Route): void {
    route.stopPolling();
    const close = (): void => {
      this.#draining.delete(route);
      route.stop();
    };
    this.#draining.set(route, setTimeout(close, drainMs));
  }
}
