import type { ReadObserver } from '../../observability/operation-observer.js';
import type { WriteOptions } from '../../replicaset/replica-set.js';
import { BytesExceededError } from '../model/errors.js';
import type { Stamp } from '../query/position.js';
import type { ReadLog } from '../query/read.js';
import { GroupBudget } from './group-budget.js';

/** The operation that a read belongs to. All reads of one operation share this object. */
export interface Operation extends WriteOptions {
  /** Of the large pages and rows that it has read. */
  bytes?: number;
  /** Copies of an operation share it, if it was set before they were made. */
  groupBudget?: GroupBudget;
  readonly observer?: ReadObserver | undefined;
  /** Gets all of its reads, which then go to the leader. */
  readonly log?: ReadLog;
  /** Called for each reply to a read whose mode has `logs`. */
  readonly onStamp?: (shard: string, stamp: Stamp) => void;
}

// 200 rows of 100 kB are 20 MB. An operation holds all of its rows until its response is sent.
export const maxResponseBytes = 32 * 2 ** 20;
// Smaller pages are not counted: the cost limit allows an operation only a few hundred.
const minCountedBytes = 16 * 2 ** 10;

/** Returns the error if the operation has read too much. */
export function countBytes(operation: Operation, bytes: number): BytesExceededError | null {
  if (bytes < minCountedBytes) return null;
  operation.bytes = (operation.bytes ?? 0) + bytes;
  return operation.bytes > maxResponseBytes
    ? new BytesExceededError('responseBytes', maxResponseBytes)
    : null;
}

/** Returns the budget for a read of groups. Aliases can repeat their texts, so the response must then be measured. */
export function beginGroups(operation: Operation): GroupBudget {
  operation.bytes ??= 0;
  operation.groupBudget ??= new GroupBudget();
  return operation.groupBudget;
}
