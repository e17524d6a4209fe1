import { z } from 'zod';
import { asObject } from '../../base/json.js';
import type { Row } from '../model/row.js';
import type { ChangeLogPosition, LogEndStamp } from '../query/position.js';
import type { MissingIndex } from '../query/read.js';
import type { PartialGroup } from './groups.js';
import { columnsSchema, listSchema } from './replies.js';

/*
 * The reply to the operation `read`: its wire format, and what the store gets for one row or list.
 *
 * - A "budget" is the number of rows that a node may examine for a read.
 * - A "batch" is a call with several reads. Each of these reads can ask for many rows by id, or for the same list under many
 *   parent rows.
 * - A node normally stops a read after a few milliseconds. A "long call" is a batch with a timeout, in which the node may scan
 *   for longer.
 */

const indexAdvice = z.object({
  space: z.string(),
  fields: z.array(z.string()).default([]),
  is_order: z.boolean().default(false),
});

/** The keys that report how much work a read took. A rejection can have these keys too. */
export const workFields = z.object({
  /** The number of examined rows and index lookups. */
  examined: z.number().default(0),
  missing_index: indexAdvice.optional(),
  plan: z.string().optional(),
});

const answerFields = workFields.extend({
  /** One result for each id or parent of the read, in their order. The list is shorter if the node has stopped early. */
  results: listSchema,
  /** The key at which the node has stopped. Set if the last result is incomplete. */
  scanned_to: listSchema.nullish(),
  /** Names the moment of a list that is incomplete, or whose request has `hold`. */
  moment: z.string().optional(),
  /** Replaces the `positions` of the reply, for a page at an earlier mark. */
  positions: z.record(z.string(), z.unknown()).optional(),
  key_fields: z.string().optional(),
  /** True if the node has stopped because the next id or parent needs a long call. */
  is_deferred: z.boolean().nullish(),
  /** True if a long call has reached its timeout while it was working on the next id or parent. */
  is_timed_out: z.boolean().nullish(),
  /** Replaces the result if the budget is spent. */
  too_expensive: indexAdvice
    .extend({ can_index: z.boolean().default(false), words: z.enum(['common', 'unindexed']).optional() })
    .optional(),
  /** Replaces the result of a linearizable list that does not fit one call. `max` is the value of that limit. */
  exceeded: z.enum(['rows', 'bytes']).optional(),
  max: z.number().optional(),
  /** The examined rows that count against the budget. */
  spent: z.number().optional(),
  /** For each page: true if it begins at the `offset` of its request. */
  has_skipped: z.array(z.boolean()).nullish(),
  /** True if the order uses a collation, so that only a node can compare the keys of this page. */
  is_collated: z.boolean().nullish(),
  /** A hash of each row, if the call has asked for digests. */
  digests: z.array(z.string()).optional(),
  bytes: z.number().default(0),
  seconds: z.number().default(0),
  /** The ranges of buckets that the answer covers. Absent unless the read had `buckets`. */
  buckets: z.string().optional(),
  columns: columnsSchema,
});

export const batchFields = z.compile(
  z.object({
    answers: z.array(answerFields).min(1),
    /** The ends of the change logs, by space. */
    positions: z.unknown().optional().transform(asObject),
    /** The token for the reads that have asked for a mark. */
    mark: z.string().optional(),
    /** The ends of the requested change logs when the node began the reply (`first`) and finished it (`last`). */
    stamp: z.object({ first: z.array(z.number()), last: z.array(z.number()) }).optional(),
  }),
);

/** An answer as a node sends it. */
export type EncodedAnswer = z.input<typeof answerFields>;

/** The answer to one read of a batch. */
export type BatchAnswer = z.output<typeof answerFields>;

interface ShardReply {
  /** The ranges of buckets that the reply covers. */
  readonly buckets?: string | undefined;
  readonly stamp?: LogEndStamp | undefined;
}

/** The result of a read by id. A null `row` proves only that the row is not in the covered `buckets`. */
export interface RowReply extends ShardReply {
  readonly row: Row | null;
}

export interface ListReply extends ShardReply {
  readonly answeredBy: string;
  /** The key at which the node has stopped. Null if it has reached the end. */
  readonly scanned_to: readonly unknown[] | null;
  /** The token with which a further call sees the rows that this reply has seen. */
  readonly moment?: string | undefined;
  /** Names the order of a count or groups that take several calls. */
  readonly key_fields?: string | undefined;
  readonly examined: number;
  readonly missing_index?: MissingIndex | undefined;
  /** True if the list has proved expensive, so that the gateway reads the rest of the list with long calls. */
  readonly isScan?: boolean;
}

export interface PageReply extends ListReply {
  readonly rows: readonly Row[];
  readonly is_collated?: boolean | null | undefined;
  readonly has_skipped?: boolean | null | undefined;
  /**
   * Replaces `rows` for the kind `merge`. Has the position of each key in the concatenated lists, in the sorted order of the keys.
   */
  readonly merged?: readonly number[] | undefined;
  /** The end of the change log of this page's space. */
  readonly position: ChangeLogPosition | null;
  /** The unparsed ends of all reported logs, by space. */
  readonly positions: Readonly<Record<string, unknown>>;
}

/** The reply for each kind of read. */
export interface RepliesByKind {
  row: RowReply;
  page: PageReply;
  count: ListReply & { readonly count: number };
  groups: ListReply & { readonly groups: readonly PartialGroup[] };
}

export type ListKind = Exclude<keyof RepliesByKind, 'row'>;
