import type { EmployeesApi } from '../testkit/employees-api.js';
import type { GraphQLClient } from '../testkit/graphql-client.js';
import { waitFor } from '../testkit/wait-for.js';
import type { ReceivedEvent } from './checks/check-subscribers.js';
import { SubscriptionRecorder } from './clients/subscription-recorder.js';
import type { BurstFaults } from './faults/burst-faults.js';
import { Injector } from './faults/injector.js';
import type { Target } from './open-cluster.js';
import type { SeparateGateway } from './processes/separate-gateway.js';
import { TimedWriter } from './processes/timed-writer.js';
import type { RunContext, TimelineEvent } from './run-context.js';

/** What runs beside the timed writer: nothing, updates at half of the gateway's capacity, or the clients of all checks. */
export type Load = 'light' | 'half' | 'clients';

const phasePrefixes = { light: 'one light writer: ', half: 'half of the capacity: ', clients: '' };

export interface FaultSite {
  readonly target: Target;
  readonly gateway: SeparateGateway;
  readonly client: GraphQLClient;
  /** For rows and requests that do not count as those of the clients. */
  readonly api: EmployeesApi;
  readonly releases: AsyncDisposableStack;
  /** Ends the faults early. */
  readonly signal: AbortSignal;
  /** Gets a function that returns the progress in one line. */
  readonly showProgress: (describe: () => string) => void;
}

export type TimedFaults = Awaited<ReturnType<FaultSeries['finish']>>;

/** Ends the subscription, and resolves to its events. Idempotent. */
type Unsubscribe = () => Promise<readonly ReceivedEvent[]>;

/** Resolves when the subscription has its first event, so that no later change of the leader is missed. */
async function subscribeToLeadership({ client, releases }: FaultSite): Promise<Unsubscribe> {
  const subscriber = new SubscriptionRecorder('subscriber of the faults', client);
  const ended = new AbortController();
  const running = subscriber.run(ended.signal, null);
  const unsubscribe = async () => {
    ended.abort();
    await running;
    return subscriber.subscriptions.flat();
  };
  releases.defer(async () => void (await unsubscribe()));
  await waitFor('the subscriber has its first event', () => subscriber.subscriptions.flat().length > 0);
  return unsubscribe;
}

interface SeriesParts extends Pick<RunContext, 'writer' | 'injector'> {
  readonly unsubscribe: Unsubscribe;
}

/** Faults under one load, with a writer that times them, and a subscriber that records the changes of the leader. */
export class FaultSeries {
  readonly #load: Load;
  readonly #events: TimelineEvent[] = [];
  readonly #unsubscribe: Unsubscribe;
  readonly context: RunContext;

  private constructor(load: Load, site: FaultSite, { unsubscribe, ...parts }: SeriesParts) {
    const { target, gateway, signal, showProgress } = site;
    this.#load = load;
    this.#unsubscribe = unsubscribe;
    this.context = {
      ...parts,
      cluster: target.cluster,
      gateway,
      signal,
      problems: [],
      degradedView: null,
      record: (what, severity = 'neutral') =>
        void this.#events.push({ at: performance.now(), what, severity }),
      setPhase: (phase) =>
        showProgress(() => phasePrefixes[load] + (typeof phase === 'string' ? phase : phase())),
    };
  }

  /** `bursts` is null if the run has no large writes. */
  static async start(load: Load, site: FaultSite, bursts: BurstFaults | null = null): Promise<FaultSeries> {
    const { cluster, configuration } = site.target;
    const { requestTimeoutMs } = configuration.settings;
    const writer = await TimedWriter.start({ ...site, url: site.gateway.url, requestTimeoutMs });
    const unsubscribe = await subscribeToLeadership(site);
    return new FaultSeries(load, site, { writer, injector: new Injector(cluster, bursts), unsubscribe });
  }

  /** Runs a schedule until its end, or until the signal. */
  async inject(schedule: (context: RunContext) => Promise<unknown>): Promise<void> {
    try {
      await schedule(this.context);
    } catch (error) {
      if (!this.context.signal.aborted) throw error;
    }
  }

  /** For when the cluster has recovered. */
  async finish() {
    const { writer, injector, problems, degradedView } = this.context;
    const events: readonly TimelineEvent[] = this.#events;
    return {
      load: this.#load,
      faults: injector.injected,
      writer: await writer.finish(),
      leadershipEvents: await this.#unsubscribe(),
      events,
      problems,
      degradedView,
    };
  }
}
