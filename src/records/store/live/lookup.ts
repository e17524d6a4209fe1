import type { Id } from '../../model/ids.js';
import { Row } from '../../model/row.js';
import type { ReadKind, ReadResults } from '../../query/read.js';
import type { Change } from '../watches/journal.js';
import type { LogStamps } from '../watches/log-stamps.js';
import { unknownExtent } from './page-bounds.js';

export type ReadResult = ReadResults[ReadKind];

/** What is known about the lookups of one read that a run has sent together. */
export interface LookupGroup {
  readonly stamps: LogStamps;
  lookupCount: number;
  /** Exceeds `lookupCount` if lookups have needed several replies. */
  replyCount: number;
  /** The total size of the large results. */
  bytes: number;
  examinedRows: number;
}

/** The read of one row, or of the list of one parent. Later runs reuse its result until a change concerns it. */
export class Lookup {
  /** The id of the row or of the parent. Null for a list without a parent. */
  readonly key: Id;
  readonly group: LookupGroup;
  /** Undefined until it has arrived, after an error, and if it is not kept. */
  result: ReadResult | undefined;
  /** Known once the result has arrived, if that is a page. */
  extent = unknownExtent;
  /** True if a change that the result does not include can have altered it. */
  isOutdated = false;
  /** The id of the last run that may use the kept result, whatever changes arrive during its execution. */
  offeredTo: symbol | null = null;

  constructor(key: Id, group: LookupGroup) {
    this.key = key;
    this.group = group;
  }

  /** This lookup's share of the bytes of its group. */
  get bytes(): number {
    return this.group.bytes / this.group.lookupCount;
  }

  get examinedRows(): number {
    return this.group.examinedRows / this.group.lookupCount;
  }

  /** True if the result is known to include a change. With several shards, the row can have moved from one to another in between. */
  includes(change: Change): boolean {
    const { stamps } = this.group;
    return stamps.include(change) && stamps.shards.length === 1;
  }

  /** True if the next run can use the result, as far as the changes so far tell. */
  get isReusable(): boolean {
    return this.result !== undefined && !this.isOutdated;
  }
}

export const isPage = (result: ReadResult): result is ReadResults['page'] =>
  result !== null && typeof result === 'object' && !(result instanceof Row) && 'rows' in result;

/** Returns the number of rows or groups in a result, at least 1. */
export function countRows(result: ReadResult): number {
  if (isPage(result)) return Math.max(1, result.rows.length);
  return Array.isArray(result) ? Math.max(1, result.length) : 1;
}
