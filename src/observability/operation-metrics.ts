import { OperationTypeNode } from 'graphql';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import { kindOf } from '../base/operation-kind.js';
import type { OperationObserver } from './operation-observer.js';
import { addCounter, Children, durationBuckets, prefix } from './prometheus.js';

/** `unknown` if the operation was rejected before its type was known. */
type Kind = OperationTypeNode | 'unknown';

export interface OperationMetrics extends OperationObserver {
  /** As `errorCodes`, for spaces that are declared later. */
  addErrorCodes(codes: readonly string[]): void;
}

/**
 * Counts operations. No label has a value that clients choose, or they could fill the memory of Prometheus.
 * The counters of `errorCodes` start at 0, so that an alert sees the first error.
 */
export function observeOperations(registry: Registry, errorCodes: readonly string[]): OperationMetrics {
  const operations = new Counter({
    name: `${prefix}operations_total`,
    help: 'Completed and rejected operations; kind is unknown if the document could not be read',
    labelNames: ['transport', 'kind'],
    registers: [registry],
  });
  const durations = new Histogram({
    name: `${prefix}operation_duration_seconds`,
    help: 'Time from receipt to response, of queries and mutations that were not rejected',
    labelNames: ['transport', 'kind'],
    buckets: durationBuckets,
    registers: [registry],
  });
  const subscriptions = new Gauge({
    name: `${prefix}subscriptions`,
    help: 'Open subscriptions',
    labelNames: ['transport'],
    registers: [registry],
  });
  const errors = new Counter({
    name: `${prefix}errors_total`,
    help: 'Errors in responses to clients, by code',
    labelNames: ['code'],
    registers: [registry],
  });
  const mutations = new Counter({
    name: `${prefix}mutations_total`,
    help: 'Executed mutations, by outcome',
    labelNames: ['outcome'],
    registers: [registry],
  });
  const repetitions = new Counter({
    name: `${prefix}mutation_repetitions_total`,
    help: 'Runs of serializable mutations that were repeated, because what they had read had changed',
    labelNames: ['operation'],
    registers: [registry],
  });
  const examined = new Map<string, number>();
  addCounter(
    registry,
    {
      name: 'rows_examined_total',
      help: 'Rows that the nodes have examined for lists, counts and groups',
      labelNames: ['space'],
    },
    () => [...examined].map(([space, rows]) => [rows, { space }]),
  );
  const addErrorCodes = (codes: readonly string[]) => {
    for (const code of codes) errors.inc({ code }, 0);
  };
  addErrorCodes(errorCodes);
  for (const outcome of mutationOutcomes) mutations.inc({ outcome }, 0);

  const operationsOf = new Children((transport: string, kind: Kind) =>
    operations.labels({ transport, kind }),
  );
  const durationsOf = new Children((transport: string, kind: Kind) => durations.labels({ transport, kind }));
  const countErrors = (codes: readonly string[]) => {
    for (const code of codes) errors.inc({ code });
  };

  return {
    addErrorCodes,
    started({ transport, definition }) {
      if (definition !== null && kindOf(definition) === OperationTypeNode.SUBSCRIPTION)
        subscriptions.inc({ transport });
    },
    eventSent: (_operation, codes) => countErrors(codes),
    examined: (space, rows) => void examined.set(space, (examined.get(space) ?? 0) + rows),
    repeated: (operation) => repetitions.inc({ operation }),
    requestRejected: (code) => errors.inc({ code }),
    completed({ transport, definition, isAdmitted }, { codes, durationMs }) {
      const kind = definition === null ? 'unknown' : kindOf(definition);
      operationsOf.get(transport, kind).inc();
      countErrors(codes);
      if (!isAdmitted) return;
      if (kind === OperationTypeNode.MUTATION) mutations.inc({ outcome: mutationOutcomeOf(codes) });
      if (kind === OperationTypeNode.SUBSCRIPTION) subscriptions.dec({ transport });
      else durationsOf.get(transport, kind).observe(durationMs / 1_000);
    },
  };
}

/**
 * | outcome | meaning |
 * | --- | --- |
 * | `applied` | all of it, even if the client may not read some fields of the response |
 * | `rejected` | the data or the input does not allow it; what was rejected changed nothing |
 * | `not_applied` | the cluster could not do it in time; what failed changed nothing |
 * | `unknown` | no node confirmed whether it took effect |
 * | `failed` | a defect |
 */
const mutationOutcomes = ['applied', 'rejected', 'not_applied', 'unknown', 'failed'] as const;

type MutationOutcome = (typeof mutationOutcomes)[number];

/** An operation can have several mutations: the worst outcome comes first. */
const outcomeByCode: readonly (readonly [code: string, outcome: MutationOutcome])[] = [
  ['OUTCOME_UNKNOWN', 'unknown'],
  ['INTERNAL_SERVER_ERROR', 'failed'],
  ['CLUSTER_UNAVAILABLE', 'not_applied'],
  ['OVERLOADED', 'not_applied'],
  ['DEADLINE_EXCEEDED', 'not_applied'],
  ['CONFLICT', 'not_applied'],
];

function mutationOutcomeOf(codes: readonly string[]): MutationOutcome {
  const [, outcome] = outcomeByCode.find(([code]) => codes.includes(code)) ?? [];
  if (outcome !== undefined) return outcome;
  // An executed mutation was permitted, so FORBIDDEN concerns fields of its response.
  return codes.every((code) => code === 'FORBIDDEN') ? 'applied' : 'rejected';
}
