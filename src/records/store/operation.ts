import type { StoreObserver } from '../../observability/operation-observer.js';
import type { ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { ReplicaSetView } from '../../replicaset/view.js';
import { BytesExceededError } from '../model/errors.js';
import type { LogEndStamp } from '../query/position.js';
import type { ExaminedRowsTally, Read, ReadKind, ReadResults } from '../query/read.js';
import type { RowTotals } from '../query/row-totals.js';
import type { WriteStep } from '../query/write.js';
import type { TemplateCache } from './batches/templates.js';
import { GroupBudget } from './group-budget.js';
import type { QueryMoment } from './query-moment.js';

/** Counts the rows that nodes examine for some reads, and can stop those reads. */
export interface ReadMeter {
  /** False while the reads are too few to be limited. */
  readonly isEnforced: boolean;
  /** Once set, no further request is sent, not even for the rest of a scan. */
  readonly error: Error | null;
  /** `read` has examined the rows, alone or together with reads that differ only in their parent or id. */
  addExamined(rows: number, read?: Read): void;
}

/** The deadline, limits and observers of one GraphQL operation. All reads of the operation share this object. */
export interface StoreOperation extends ReplicaSetRequestOptions {
  /** The caller (`Identity.subject`), set by the `Store`. Each caller has its own queue of reads, so that callers share the nodes fairly. */
  subject?: string;
  /** The latest counters of examined rows. A further read of the operation shares a counter if it differs only in its id or parent. */
  recentTallies?: ExaminedRowsTally[];
  /** The total size of the large pages and rows read so far. If defined, the size of the response must be checked. */
  bytes?: number | undefined;
  /**
   * The memory budget for aggregations. Copies of an operation share the budget only if it was set before they
   * were made.
   */
  groupBudget?: GroupBudget;
  /** When the operation began its first read, on the monotonic clock. */
  firstReadAt?: number;
  /** The long waits for the cluster so far, and when and with which view the last one ended: late-reads.ts. */
  longWaits?: { readonly totalMs: number; readonly endedAt: number; readonly view: ReplicaSetView };
  readonly observer?: StoreObserver | undefined;
  readonly meter?: Omit<ReadMeter, 'isEnforced'>;
  rowTotals?: RowTotals;
  /** Set for a query, whose reads see one moment. Other reads see the latest rows. */
  readonly moment?: QueryMoment | undefined;
  /** Serves all reads of custom code that can write. */
  readonly transaction?: {
    readonly steps: readonly WriteStep[];
    read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
    readUnchecked<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  };
  /** True for the reads of serializable code whose results may change before its end. */
  readonly isUnchecked?: boolean;
  /** Receives the ends of the change logs from each reply to a read whose mode has `logs`. Set by live queries. */
  readonly onStamp?: (shard: string, stamp: LogEndStamp) => void;
  /** Takes the place of the shared cache of requests. Set by live queries, which repeat theirs in each run. */
  readonly templates?: TemplateCache;
  /** Called when a read has proved expensive, and continues as a long scan. Set by live queries. */
  readonly onScan?: () => void;
}

/** Returns the operation for reads that must see the latest rows. */
export const withoutMoment = (operation: StoreOperation): StoreOperation =>
  operation.moment === undefined ? operation : { ...operation, moment: undefined };

// 200 rows of 100 kB are 20 MB. An operation holds all of its rows until its response is sent.
export const maxResponseBytes = 32 * 2 ** 20;
// Smaller pages are not counted. The cost limit allows an operation only a few hundred pages, so they cannot add up to much.
export const minCountedBytes = 16 * 2 ** 10;

/** Adds the size of a result to `operation.bytes`. Returns an error if the total exceeds the limit, otherwise null. */
export function chargeResponseBytes(operation: StoreOperation, bytes: number): BytesExceededError | null {
  if (bytes < minCountedBytes) return null;

  operation.bytes = (operation.bytes ?? 0) + bytes;
  return operation.bytes > maxResponseBytes
    ? new BytesExceededError('responseBytes', maxResponseBytes)
    : null;
}

/** Prepares an operation for an aggregation, and returns its memory budget for groups. */
export function beginAggregation(operation: StoreOperation): GroupBudget {
  // Turns on the size check of the response, in which aliases can repeat the strings of a group.
  operation.bytes ??= 0;
  operation.groupBudget ??= new GroupBudget();
  return operation.groupBudget;
}
