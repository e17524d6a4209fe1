import type { ReplicaSetView } from '../../src/replicaset/view.js';
import type { EmployeesApi } from '../testkit/employees-api.js';
import type { ClientPool } from './client-pool.js';
import type { Injector } from './faults/injector.js';
import type { Target } from './open-cluster.js';
import type { SeparateGateway } from './processes/separate-gateway.js';
import type { TimedWriter } from './processes/timed-writer.js';

/** An observation for the timeline. */
export interface TimelineEvent {
  /** Monotonic milliseconds. */
  readonly at: number;
  readonly what: string;
  readonly severity: 'neutral' | 'bad' | 'good';
}

/** What a schedule of faults works with. */
export interface RunContext {
  readonly cluster: Target['cluster'];
  readonly gateway: SeparateGateway;
  readonly writer: TimedWriter;
  readonly injector: Injector;
  readonly signal: AbortSignal;
  /** Steps of the schedule that failed. */
  readonly problems: string[];
  /** The first view while a node was down. */
  degradedView: ReplicaSetView | null;
  readonly record: (what: string, severity?: TimelineEvent['severity']) => void;
  readonly setPhase: (phase: string | (() => string)) => void;
}

/** For the faults that meet all clients. */
export interface ClientsContext extends RunContext {
  readonly api: EmployeesApi;
  readonly clients: ClientPool;
}
