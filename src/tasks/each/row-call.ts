import { createHash } from 'node:crypto';
import type { QueuedWork } from '../../extensions/database/database.js';
import { createRowConverter } from '../../extensions/database/plain-rows.js';
import { readRowId, Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import { digestReadResult } from '../../records/protocol/repeated-reads.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createFirstRowsRead, createRowRead, type Read, type ReadLog } from '../../records/query/read.js';
import type { Store } from '../../records/store/store.js';
import { type AttemptContext, callTask } from '../task-call.js';
import type { RowKey, RowSource } from './row-source.js';

interface RowCall {
  readonly source: RowSource;
  readonly row: Row;
  readonly run: { readonly id: string; readonly attempt: number };
  readonly beforeRead?: ReadLog['before'];
}

/** Returns the id that the function gets for a row, and that the task of this row has. It is a UUID of version 8 (RFC 9562). */
export function deriveRowTaskId(taskId: string, key: RowKey): string {
  const hex = createHash('sha256').update(`${taskId} ${key}`).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/** Creates a read that finds a row again. It includes the sharding key, so that one shard can answer it. */
export function createReadOfRow(space: Space, row: Row): Read {
  const otherFields = space.shardingKey?.filter(({ isKey }) => !isKey) ?? [];
  if (otherFields.length === 0) return createRowRead(space, readRowId(space, row), leaderMode);

  const conditions = [...space.key, ...otherFields].map((field) => [
    field.name,
    { eq: Row.idPart(row, field) },
  ]);
  return createFirstRowsRead({ space, filter: Object.fromEntries(conditions), mode: leaderMode }, 1);
}

/** Like `callTask`, for one row. In a serializable task, the row counts as the first read. */
export function callForRow(
  context: AttemptContext,
  { source, row, run, beforeRead = () => undefined }: RowCall,
): Promise<QueuedWork> {
  const { space, args, derived } = source;
  const log: ReadLog = { reads: [], before: beforeRead };
  if (context.kind.isolation === 'serializable') {
    const read = source.completeRead(createReadOfRow(space, row));
    log.reads.push({ read, stepCount: 0, result: digestReadResult(row) });
  }

  const buildInput = (store: Store) => {
    const convert = createRowConverter(space, { store, derived });
    return { row: convert(row), args };
  };
  return callTask(context, { buildInput, run, log });
}
