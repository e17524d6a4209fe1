import { OperationTypeNode } from 'graphql';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import { getOperationKind } from '../base/operation-kind.js';
import { wideWatchReasons, type ObservedConflict, type OperationObserver } from './operation-observer.js';
import { addCounter, SeriesCache, durationBuckets, metricPrefix } from './prometheus.js';

/** `unknown` if the operation was rejected before its type was known. */
type KindLabel = OperationTypeNode | 'route' | 'unknown';

export interface OperationMetrics extends OperationObserver {
  /** Starts the counters of more error codes at 0. A reloaded configuration can bring new codes. */
  addErrorCodes(codes: readonly string[]): void;
  /** Counts conflicts that belong to no request. */
  countConflicts(conflict: ObservedConflict, count: number): void;
}

/**
 * Returns an observer that counts GraphQL operations.
 * No label has a value that clients choose, because clients could then create series until Prometheus runs out of memory.
 * The counters of `errorCodes` are exported as 0 from the start. Otherwise an alert on an increase would miss the first error.
 */
export function observeOperations(registry: Registry, errorCodes: readonly string[]): OperationMetrics {
  const { operations, durations, subscriptions, errors, mutations, repetitions, conflicts } =
    registerMetrics(registry);
  function countConflicts({ name: operation, space, outcome }: ObservedConflict, count: number): void {
    conflicts.inc({ operation, space, outcome }, count);
    if (outcome === 'repeated') repetitions.inc({ operation }, count);
  }
  const routeResponses = registerRouteResponses(registry);
  const { liveRuns, wideWatches } = registerLiveMetrics(registry);
  const countExaminedRows = registerExaminedRowsCounter(registry);
  const operationSeries = new SeriesCache((transport: string, kind: KindLabel) =>
    operations.labels({ transport, kind }),
  );
  const durationSeries = new SeriesCache((transport: string, kind: KindLabel) =>
    durations.labels({ transport, kind }),
  );

  function addErrorCodes(codes: readonly string[]): void {
    for (const code of codes) errors.inc({ code }, 0);
  }

  function countErrors(codes: readonly string[]): void {
    for (const code of codes) errors.inc({ code });
  }

  addErrorCodes(errorCodes);
  for (const outcome of mutationOutcomes) mutations.inc({ outcome }, 0);

  return {
    addErrorCodes,
    started({ transport, definition }) {
      const isSubscription =
        definition !== null && getOperationKind(definition) === OperationTypeNode.SUBSCRIPTION;
      if (isSubscription) subscriptions.inc({ transport });
    },
    eventSent: (_operation, codes) => countErrors(codes),
    examined: countExaminedRows,
    liveRunEnded: (_operation, { outcome }) => liveRuns[outcome].inc(),
    watchedWidely: (space, reason) => wideWatches.inc({ space, reason }),
    conflicted: (_operation, conflict) => countConflicts(conflict, 1),
    countConflicts,
    requestRejected: (code) => errors.inc({ code }),
    completed({ transport, definition, route, isAdmitted }, { codes, durationMs }) {
      let kind: KindLabel = definition === null ? 'unknown' : getOperationKind(definition);
      if (route != null) {
        kind = 'route';
        routeResponses.inc({ route: route.name, status: `${Math.floor(route.status / 100)}xx` });
      }
      operationSeries.get(transport, kind).inc();
      countErrors(codes);

      // The other metrics count only operations that have passed all checks and were executed.
      if (!isAdmitted) return;
      if (kind === OperationTypeNode.SUBSCRIPTION) {
        subscriptions.dec({ transport });
        return;
      }
      if (kind === OperationTypeNode.MUTATION) mutations.inc({ outcome: decideMutationOutcome(codes) });
      durationSeries.get(transport, kind).observe(durationMs / 1_000);
    },
  };
}

function registerMetrics(registry: Registry) {
  const operations = new Counter({
    name: `${metricPrefix}operations_total`,
    help: 'Completed and rejected operations; kind is unknown if the document could not be read',
    labelNames: ['transport', 'kind'],
    registers: [registry],
  });
  const durations = new Histogram({
    name: `${metricPrefix}operation_duration_seconds`,
    help: 'Time from receipt to response, of queries and mutations that were not rejected',
    labelNames: ['transport', 'kind'],
    buckets: durationBuckets,
    registers: [registry],
  });
  const subscriptions = new Gauge({
    name: `${metricPrefix}subscriptions`,
    help: 'Open subscriptions',
    labelNames: ['transport'],
    registers: [registry],
  });
  const errors = new Counter({
    name: `${metricPrefix}errors_total`,
    // With more than 50 spaces, the code of a space appears with its first error.
    help: 'Errors in responses to clients, by code',
    labelNames: ['code'],
    registers: [registry],
  });
  const mutations = new Counter({
    name: `${metricPrefix}mutations_total`,
    help: `Executed mutations, by outcome: ${mutationOutcomes.join(', ')}`,
    labelNames: ['outcome'],
    registers: [registry],
  });
  const repetitions = new Counter({
    name: `${metricPrefix}mutation_repetitions_total`,
    help: 'Retries of serializable custom code after a conflict',
    labelNames: ['operation'],
    registers: [registry],
  });
  const conflicts = new Counter({
    name: `${metricPrefix}conflicts_total`,
    help: 'Conflicts of a mutation, query, route or task, which has repeated its run or failed with CONFLICT',
    labelNames: ['operation', 'space', 'outcome'],
    registers: [registry],
  });
  return { operations, durations, subscriptions, errors, mutations, repetitions, conflicts };
}

function registerLiveMetrics(registry: Registry) {
  const runs = new Counter({
    name: `${metricPrefix}live_query_runs_total`,
    help: 'Runs of live queries, by result: changed; unchanged, so that nothing was sent; repeated without being published',
    labelNames: ['result'],
    registers: [registry],
  });
  const wideWatches = new Counter({
    name: `${metricPrefix}live_query_wide_watches_total`,
    help: `Changes that the gateway could not trace to the live queries or subscriptions that they concern, by reason: ${wideWatchReasons.join(', ')}`,
    labelNames: ['space', 'reason'],
    registers: [registry],
  });
  const liveRuns = {
    changed: runs.labels('changed'),
    unchanged: runs.labels('unchanged'),
    repeated: runs.labels('repeated'),
  };
  for (const series of Object.values(liveRuns)) series.inc(0);
  return { liveRuns, wideWatches };
}

function registerRouteResponses(registry: Registry): Counter<'route' | 'status'> {
  return new Counter({
    name: `${metricPrefix}route_responses_total`,
    help: 'Responses of the HTTP routes of the project, by the class of their status, such as 4xx',
    labelNames: ['route', 'status'],
    registers: [registry],
  });
}

/** Returns a function that adds to the number of examined rows of a space. */
function registerExaminedRowsCounter(registry: Registry): (space: string, rows: number) => void {
  const rowsBySpace = new Map<string, number>();
  const description = {
    name: 'rows_examined_total',
    help: 'Rows that the nodes have examined for lists, counts and groups',
    labelNames: ['space'],
  };
  const readSamples = () => [...rowsBySpace].map(([space, rows]) => ({ value: rows, labels: { space } }));
  addCounter(registry, description, readSamples);

  return (space, rows) => {
    // `start` reads every space once, which must not give each empty space a series.
    if (rows === 0) return;
    const earlierRows = rowsBySpace.get(space) ?? 0;
    rowsBySpace.set(space, earlierRows + rows);
  };
}

/**
 * | outcome | meaning |
 * | --- | --- |
 * | `applied` | the whole mutation took effect, even if the client may not read some fields of the response |
 * | `rejected` | the data or the input does not allow the mutation; what was rejected changed nothing |
 * | `not_applied` | the cluster could not apply the mutation in time; what failed changed nothing |
 * | `unknown` | no node confirmed whether the mutation took effect |
 * | `failed` | a defect |
 */
const mutationOutcomes = ['applied', 'rejected', 'not_applied', 'unknown', 'failed'] as const;

type MutationOutcome = (typeof mutationOutcomes)[number];

/** Ordered from the worst outcome: if an operation has several failed mutations, the first match counts. */
const failureOutcomes: readonly { readonly code: string; readonly outcome: MutationOutcome }[] = [
  { code: 'OUTCOME_UNKNOWN', outcome: 'unknown' },
  { code: 'INTERNAL_SERVER_ERROR', outcome: 'failed' },
  { code: 'CLUSTER_UNAVAILABLE', outcome: 'not_applied' },
  { code: 'OVERLOADED', outcome: 'not_applied' },
  { code: 'DEADLINE_EXCEEDED', outcome: 'not_applied' },
  { code: 'CONFLICT', outcome: 'not_applied' },
];

/** `codes` are the codes of all errors in the response; empty after a success. */
function decideMutationOutcome(codes: readonly string[]): MutationOutcome {
  const worstFailure = failureOutcomes.find(({ code }) => codes.includes(code));
  if (worstFailure !== undefined) return worstFailure.outcome;

  // A mutation is only executed if the client may call it. So FORBIDDEN can only be about a field of the response, and the
  // write itself has succeeded.
  return codes.every((code) => code === 'FORBIDDEN') ? 'applied' : 'rejected';
}
