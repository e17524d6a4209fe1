import type { ListReply } from '../protocol/read-replies.js';
import {
  buildCountRequest,
  buildPageRequest,
  serializeListRequest,
  type CountRequest,
  type NodeListRequest,
  type NodePageRequest,
} from '../protocol/reads.js';
import { isBudgeted, type ReadMode } from '../query/read-mode.js';
import type { ExaminedRowsTally, MissingIndex, NodeMoment, Read } from '../query/read.js';

/**
 * A step is one request to one shard. This object has the parameters that the request needs besides those of its `Read`. A
 * list (a page, a count or an aggregation) takes several steps if a node stops it early.
 */
export interface ReadStep {
  /** Counts the rows that the nodes examine, for metrics and logs. */
  readonly tally?: ExaminedRowsTally | undefined;
  /** The buckets of a sharded space to read: ranges, or true for all buckets of the shard. */
  readonly buckets?: string | true;
  /** True if the buckets have moved. The shard can have lacked them at the moment of the query, so the step sees the present rows. */
  readonly followsBuckets?: boolean;
  /** True if the node evaluates the rule of a read by id. Otherwise the gateway must do so. */
  readonly sendsRule?: true;
  /** The key at which the previous step has stopped. */
  readonly after?: readonly unknown[] | null;
  /** The moment that the previous steps have seen. */
  readonly moment?: NodeMoment | undefined;
  /** Set if further lists will share the moment. */
  readonly holdSeconds?: number | undefined;
  /** Replaces the limit of a page. */
  readonly limit?: number;
  /** The number of rows that the previous steps have examined. */
  readonly examined?: number;
  /** In a first step: how often the list has begun before. */
  readonly restarts?: number;
  /** The index that a node has advised in the previous steps. */
  readonly missingIndex?: MissingIndex | undefined;
  /** True if the read has proved expensive. It then continues as a scan, whose calls have their own queue and may take longer. */
  readonly isScan?: boolean;
  /** True for a step that only merges keys or reads log positions, and so must not be refused as too expensive. */
  readonly omitsBudget?: true;
  /** The sort keys of the pages of several shards. The node then only returns the order of these keys. */
  readonly merge?: NonNullable<NodePageRequest['merge']>;
}

/** Returns the moment that a node keeps after a reply, if any. */
export const findMoment = ({ moment, answeredBy }: ListReply): NodeMoment | undefined =>
  moment === undefined ? undefined : { token: moment, node: answeredBy };

/** Creates the step for the rest of a list that the node has stopped early. */
export function createNextStep(step: ReadStep, reply: ListReply): ReadStep {
  const after = reply.scanned_to;
  // Without progress, a scan would loop until the deadline.
  const isAtSameKey = serializeListRequest({ after }) === serializeListRequest({ after: step.after ?? null });
  if (isAtSameKey) throw new TypeError('A scan that makes no progress');

  return {
    tally: step.tally,
    after,
    moment: findMoment(reply),
    holdSeconds: step.holdSeconds,
    examined: (step.examined ?? 0) + reply.examined,
    missingIndex: reply.missing_index ?? step.missingIndex,
    isScan: reply.isScan === true,
  };
}

type Editable<T> = { -readonly [Key in keyof T]: T[Key] };

export function buildPageStepRequest(read: Read<'page'>, step: ReadStep): NodePageRequest {
  const request: Editable<NodePageRequest> = buildPageRequest(read);
  applyStep(request, step, read.mode);
  if (step.limit !== undefined) request.limit = step.limit;
  if (step.merge !== undefined) request.merge = step.merge;
  // The first step has already skipped the rows of the offset.
  if (step.after !== undefined) delete request.offset;
  return request;
}

export function buildCountStepRequest(read: Read<'count' | 'groups'>, step: ReadStep): CountRequest {
  const request = buildCountRequest(read);
  applyStep(request, step, read.mode);
  return request;
}

function applyStep(request: Editable<NodeListRequest>, step: ReadStep, mode: ReadMode): void {
  if (step.omitsBudget || !isBudgeted(mode)) delete request.budget;
  if (step.after !== undefined) request.after = step.after;
  if (step.moment !== undefined) request.moment = step.moment.token;
  if (step.holdSeconds !== undefined) request.hold = step.holdSeconds;
  if (step.buckets !== undefined) request.buckets = step.buckets;
}
