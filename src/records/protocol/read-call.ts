import { BadInputError } from '../../errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet } from '../../replicaset/replica-set.js';
import { replyTooLarge } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import type { Operation, ReadCall } from '../store/batcher.js';
import { BytesExceededError, ScanTooLongError } from '../model/errors.js';
import { needsBudget, type RowFilter } from '../query/filter.js';
import type { Space } from '../model/space.js';

/* One call of records/query.lua, and the limits of reads. */

export type OkReply = Extract<Reply, { status: 'ok' }>;
export type ReplyFields = Readonly<Record<string, unknown>>;

export const maxPagesPerCall = 50;

/** The rows that a list or count with a budget may examine, so that it is refused within 100 ms: docs/performance.md#filters. */
const fullBudget = 12_000;

export interface Budget {
  readonly budget?: number;
}

export const budgetOf = (space: Space, read: { filter: RowFilter; then_by?: unknown }): Budget =>
  read.then_by !== undefined || needsBudget(space, read.filter) ? { budget: fullBudget } : {};

export const budgetAfter = ({ budget }: Budget, { examined = 0 }: ReplyFields): Budget =>
  budget === undefined ? {} : { budget: Math.max(0, budget - Number(examined)) };

// 200 rows of 100 kB are 20 MB. An operation holds all of its rows until its response is sent.
export const maxResponseBytes = 32 * 2 ** 20;
// Smaller pages are not counted: the cost limit allows an operation only a few hundred.
const minCountedBytes = 16 * 2 ** 10;

/** The bytes that each operation has read. */
export class ByteCounter {
  readonly #sums = new WeakMap<Operation, number>();

  has(operation: Operation): boolean {
    return this.#sums.has(operation);
  }

  /** Returns the error if the operation has read too much. */
  add(operation: Operation, bytes: number): BytesExceededError | null {
    if (bytes < minCountedBytes) return null;
    const sum = (this.#sums.get(operation) ?? 0) + bytes;
    this.#sums.set(operation, sum);
    return sum > maxResponseBytes ? new BytesExceededError('responseBytes', maxResponseBytes) : null;
  }
}

/** JSON for a request or key, which can have the 64-bit integers of a reply. */
export const textOf = (value: unknown): string =>
  JSON.stringify([value], (_key, part: unknown) => (typeof part === 'bigint' ? String(part) : part));

/** Rejects like `ReplicaSet.read`, and with the error that a rejection stands for. */
export type ReadFunction = (
  fn: string,
  argument: unknown,
  call: ReadCall,
  onAnsweredBy?: (node: string) => void,
) => Promise<OkReply>;

export function readFrom(replicaSet: ReplicaSet): ReadFunction {
  return async (fn, argument, { mode, deadlineAt, signal = null }, onAnsweredBy = () => {}) => {
    const { target, assurance: consistency, bookmark } = mode;
    const freshness =
      bookmark === null
        ? { consistency }
        : { consistency, bookmark: { request_id: bookmark.requestId, applied_at: bookmark.appliedAt } };
    const options = { target, deadlineAt, signal, onAnsweredBy };
    const reply = await replicaSet.read(fn, [argument, freshness], options);
    if (reply.status === 'ok') return reply;
    if (reply.code === 'BOOKMARK_UNKNOWN')
      throw new BadInputError('read.bookmark', 'must be a bookmark of this cluster');
    if (reply.code === 'NOT_AVAILABLE') throw new NotAvailableError(reply);
    if (reply.code === 'TOO_MANY_EXAMINED') throw new ScanTooLongError(Number(reply['max']));
    if (reply.code === replyTooLarge) throw new BytesExceededError('replyBytes', Number(reply['max']));
    throw new Error(`${fn} rejected a read: ${reply.code}`);
  };
}
