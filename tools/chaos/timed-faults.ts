import type { DisposeStack } from '../../src/base/dispose-stack.js';
import type { EmployeesApi } from '../testkit/employees-api.js';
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
  /** For rows and requests that do not count as those of the clients. */
  readonly api: EmployeesApi;
  readonly releases: DisposeStack;
  /** Ends the faults early. */
  readonly signal: AbortSignal;
  /** Gets a function that returns the progress in one line. */
  readonly showProgress: (describe: () => string) => void;
}

export type TimedFaults = Awaited<ReturnType<FaultSeries['finish']>>;

/** Faults under one load, with a writer that times them. */
export class FaultSeries {
  readonly #load: Load;
  readonly #events: TimelineEvent[] = [];
  readonly context: RunContext;

  private constructor(load: Load, site: FaultSite, parts: Pick<RunContext, 'writer' | 'injector'>) {
    const { target, gateway, signal, showProgress } = site;
    this.#load = load;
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
    return new FaultSeries(load, site, { writer, injector: new Injector(cluster, bursts) });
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
      events,
      problems,
      degradedView,
    };
  }
}
