import { deriveUuid } from '../../base/derived-uuid.js';
import { createRowConverter } from '../../extensions/database/plain-rows.js';
import { readRowId, Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import { digestReadResult } from '../../records/protocol/repeated-reads.js';
import { FieldUse } from '../../records/query/field-use.js';
import type { RowFilter } from '../../records/query/filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createFirstRowsRead, createRowRead, type Read, type ReadLog } from '../../records/query/read.js';
import type { Store } from '../../records/store/store.js';
import { type AttemptContext, callTask, type TaskWork } from '../task-call.js';
import { createFilterCheck } from './filter-checks.js';
import type { RowKey, RowSource } from './row-source.js';

interface RowCall {
  readonly source: RowSource;
  readonly row: Row;
  readonly run: { readonly id: string; readonly attempt: number };
  readonly beforeRead?: ReadLog['before'];
}

/** Returns the id that the function gets for a row, and that the task of this row has. */
export const deriveRowTaskId = (taskId: string, key: RowKey): string => deriveUuid(`${taskId} ${key}`);

/** Creates a filter that finds a row again. It includes the sharding key, so that one shard can answer it. */
function createFilterOfRow({ key, shardingKey }: Space, row: Row): RowFilter {
  const fields = [...key, ...(shardingKey ?? [])];
  return Object.fromEntries(fields.map((field) => [field.name, { eq: Row.idPart(row, field) }]));
}

/** Creates a read that finds a row again on one shard. */
export function createReadOfRow(space: Space, row: Row): Read {
  const isIdEnough = space.shardingKey?.every(({ isKey }) => isKey) ?? true;
  if (isIdEnough) return createRowRead(space, readRowId(space, row), leaderMode);
  return createFirstRowsRead({ space, filter: createFilterOfRow(space, row), mode: leaderMode }, 1);
}

/** Like `callTask`, for one row. In a serializable task, the row counts as the first read. */
export async function callForRow(
  context: AttemptContext,
  { source, row, run, beforeRead = () => undefined }: RowCall,
): Promise<TaskWork> {
  const { space, args, derived, plannedCheck } = source;
  const log: ReadLog = { reads: [], before: beforeRead };
  let givenRow = row;
  if (context.kind.isolation === 'serializable') {
    const read = source.completeRead(createReadOfRow(space, row));
    const use = new FieldUse(space, [row]);
    for (const { index } of source.testedFields) use.add(index);
    log.reads.push({ read, stepCount: 0, result: digestReadResult(row), use });
    givenRow = use.observedRows[0] ?? row;
  }

  const buildInput = async (store: Store) => {
    const convert = createRowConverter(space, { store, derived });
    const shownRow = store.hasFieldRules(space)
      ? await store.reveal(space, store.mask(space, givenRow))
      : givenRow;
    return { row: convert(shownRow), args };
  };
  const work = await callTask(context, { buildInput, run, log });
  if (plannedCheck === null) return work;
  return { ...work, filterChecks: [createFilterCheck(plannedCheck, createFilterOfRow(space, row), 1)] };
}
