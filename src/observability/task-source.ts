/* What metrics and traces read about tasks. These types repeat parts of types in src/tasks, which this folder must not import. */
import type { AttemptTally } from './attempt-tally.js';
import type { ShardLabel } from './cluster-source.js';

export const attemptOutcomes = ['succeeded', 'retried', 'failed', 'abandoned'] as const;

export interface BegunAttempt {
  /** The name under which the project exports the task. */
  readonly name: string;
  readonly id: string;
  readonly attempt: number;
}

export interface EndedAttempt {
  readonly durationMs: number;
  readonly tally: AttemptTally;
  readonly result: {
    readonly outcome: (typeof attemptOutcomes)[number];
    readonly failure?: { readonly code: string };
  };
}

/** See `TaskObserver` in src/tasks/running-attempts.ts. */
export interface AttemptObserver {
  began(attempt: BegunAttempt): (ended: EndedAttempt) => void;
}

/** See `KindSummary` in src/tasks/admin/model.ts. */
export interface ObservedTaskKind {
  readonly name: string;
  readonly waiting: number;
  readonly running: number;
  readonly failed: number;
  readonly oldestDueSeconds: number;
  readonly isFull: boolean;
  readonly backlog: number | null;
  readonly backlogShare: number;
}

/** The stored tasks of one shard. */
export interface ObservedTaskQueue {
  readonly label: ShardLabel;
  readonly isPaused: boolean;
  readonly kinds: readonly ObservedTaskKind[];
}

export interface TaskSource {
  /** Returns the names of the tasks that the gateway runs. */
  listNames(): readonly string[];
  /** Resolves within seconds, without the shards that do not reply. Never rejects. */
  readQueues(): Promise<readonly ObservedTaskQueue[]>;
}
