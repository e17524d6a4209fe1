import { BytesExceededError, FilterTooExpensiveError, ScanTooLongError } from '../../model/errors.js';
import { parseRows, type Row } from '../../model/row.js';
import { arePartialGroups } from '../../protocol/groups.js';
import type { BatchReply } from '../../protocol/read-calls.js';
import type { BatchAnswer, RepliesByKind } from '../../protocol/read-replies.js';
import { recordDigests } from '../../protocol/repeated-reads.js';
import { parsePosition } from '../../query/position.js';
import type { ReadKind } from '../../query/read.js';
import { chargeResponseBytes, minCountedBytes, type StoreOperation } from '../operation.js';
import type { Recipient, SharedRead } from './shared-reads.js';
import type { ReadTemplate } from './templates.js';

/*
 * Divides the node's answer to a shared read among the lookups that wait for it: the results, their bytes, and the work of the node.
 *
 * A shared read is one request for many keys, which are the ids of rows or of the parents of lists. A lookup waits for the result of
 * one key, and a job has the lookups of one GraphQL operation. A recipient is a lookup with its job and the position of its key.
 * The node answers the keys in order, and can stop before the last key.
 */

type KeyReply = RepliesByKind[ReadKind];

/**
 * A list that the node has stopped early continues as a scan (an expensive read) if it has taken this long, or has needed an earlier
 * call. A list that has taken less time may be cheap: other reads can have used up the time of the call.
 */
const minScanSeconds = 0.001;
/**
 * The least time that the gateway spends on a row, which is added to the cost of a job. A node reads hundreds of equal pages only once,
 * so by the node's time alone they would be almost free. They would all arrive together, and resolving the fields of their rows
 * would hold up all other callers.
 */
const costPerRowMs = 0.0015;

/**
 * Settles the lookups that have a result, and puts the lookups whose keys the node has not reached back into their jobs. Returns the
 * recipients of the interrupted key, if any: the key that needs a longer call (`is_deferred`), at which the call has timed out,
 * or that the node has refused (`findRefusal`).
 * @throws TypeError if the answer is malformed
 */
export function deliverAnswer(
  read: SharedRead,
  answer: BatchAnswer,
  batch: BatchReply,
): readonly Recipient[] {
  const resultCount = answer.results.length;
  const isInterrupted = answer.is_deferred === true || answer.is_timed_out === true || isRefused(answer);
  const reachedKeys = isInterrupted ? resultCount + 1 : resultCount;
  if (reachedKeys === 0 || reachedKeys > read.keys.length)
    throw new TypeError('An answer that does not fit its read');

  const replies =
    read.template.kind === 'row'
      ? parseRowReplies(read, answer, batch)
      : parseListReplies(read, answer, batch);
  const chargeBytes = answer.bytes < minCountedBytes ? null : createByteCharger(answer);
  const stoppedPosition = answer.scanned_to == null ? null : resultCount - 1;
  chargeWork(read, answer, reachedKeys);

  const interrupted: Recipient[] = [];
  for (const recipient of read.recipients) {
    const { job, lookup, position } = recipient;
    const reply = replies[position];
    if (reply === undefined) {
      if (position < reachedKeys) interrupted.push(recipient);
      else job.lookups.push(lookup);
      continue;
    }

    if ('rows' in reply) job.costMs = (job.costMs ?? 0) + reply.rows.length * costPerRowMs;
    if (position === stoppedPosition) job.hasStoppedEarly = true;
    const error = chargeBytes?.(job.operation, position);
    if (error == null) lookup.resolve(reply);
    else lookup.reject(error);
  }
  return interrupted;
}

const isRefused = (answer: BatchAnswer): boolean =>
  answer.too_expensive !== undefined || answer.exceeded !== undefined;

/** Returns the error for a list that has spent its budget, or that must fit one call and does not. Null for any other answer. */
export function findRefusal(answer: BatchAnswer): Error | null {
  const { too_expensive: advice, exceeded, max = 0 } = answer;
  if (advice !== undefined) return new FilterTooExpensiveError(advice);
  if (exceeded === 'rows') return new ScanTooLongError(max, answer.missing_index);
  return exceeded === 'bytes' ? new BytesExceededError('replyBytes', max) : null;
}

function parsePage(
  { space, selection }: ReadTemplate,
  values: unknown,
  { columns, digests }: BatchAnswer,
): readonly Row[] {
  const isPartial = selection !== null && Array.isArray(values);
  const rows = isPartial ? values.map(selection.parseRow) : parseRows(space, values, columns);
  recordDigests(rows, digests);
  return rows;
}

function parseRowReplies(
  { template }: SharedRead,
  answer: BatchAnswer,
  { fields: { stamp } }: BatchReply,
): readonly KeyReply[] {
  const { results, buckets } = answer;
  const found = results.filter((values) => values !== null);
  const rows = parsePage(template, found, answer).values();
  return results.map((values) => {
    const row = values === null ? null : (rows.next().value ?? null);
    return { row, buckets, stamp };
  });
}

const none: readonly never[] = [];

function parseListReplies(
  { template, recipients }: SharedRead,
  answer: BatchAnswer,
  { fields, answeredBy }: BatchReply,
): readonly KeyReply[] {
  const { kind, space, isMerge } = template;
  const { results } = answer;
  const positions = answer.positions ?? fields.positions;
  const logPosition = kind === 'page' ? parsePosition(positions[space.name]) : null;
  const job = recipients[0]?.job;
  const hadEarlierCall = job?.isContinued === true || job?.step.isScan === true;
  const isScan = hadEarlierCall || answer.seconds / results.length >= minScanSeconds;

  return results.map((result, index) => ({
    rows: kind === 'page' && !isMerge ? parsePage(template, result, answer) : none,
    merged: isMerge ? parseMerged(result) : undefined,
    count: kind === 'count' ? parseCount(result) : 0,
    groups: kind === 'groups' ? parseGroups(result) : none,
    scanned_to: index === results.length - 1 ? (answer.scanned_to ?? null) : null,
    moment: answer.moment,
    key_fields: answer.key_fields,
    has_skipped: answer.has_skipped?.[index],
    is_collated: answer.is_collated,
    examined: answer.spent ?? Math.ceil(answer.examined / results.length),
    missing_index: answer.missing_index ?? job?.step.missingIndex,
    isScan,
    buckets: answer.buckets,
    stamp: fields.stamp,
    positions,
    position: logPosition,
    answeredBy,
  }));
}

function parseCount(result: unknown): number {
  if (typeof result !== 'number') throw new TypeError('A reply without a count');
  return result;
}

function parseMerged(result: unknown): readonly number[] {
  const isValid = Array.isArray(result) && result.every((position) => typeof position === 'number');
  if (!isValid) throw new TypeError('A reply without the order of the keys');
  return result;
}

function parseGroups(result: unknown): RepliesByKind['groups']['groups'] {
  if (!arePartialGroups(result)) throw new TypeError('A reply without groups');
  return result;
}

/** Divides the node's time and the examined rows among the jobs, by their numbers of lookups that the node has reached. */
function chargeWork({ template, recipients }: SharedRead, answer: BatchAnswer, reachedKeys: number): void {
  const reached = recipients.filter(({ position }) => position < reachedKeys);
  const costPerLookupMs = (1_000 * answer.seconds) / reached.length;
  let chargedLookups = 0;
  let talliedRows = 0;
  for (const { job } of reached) {
    job.costMs = (job.costMs ?? 0) + costPerLookupMs;
    chargedLookups += 1;
    const nextJob = reached[chargedLookups]?.job;
    if (nextJob === job) continue;

    // This is the last lookup of its job. The running total is rounded, not each share, so that the shares add up to `answer.examined`.
    const rowsSoFar = Math.ceil((answer.examined * chargedLookups) / reached.length);
    job.step.tally?.add(template.space, rowsSoFar - talliedRows, answer);
    talliedRows = rowsSoFar;
  }
}

/**
 * Returns a function that charges the size of one result to an operation, once. That function returns an error if the operation
 * exceeds its limit of bytes. The node reports only the total size, which is divided in proportion to the estimated sizes of the
 * results: equal shares would charge one caller for the large rows of another caller.
 */
function createByteCharger({
  results,
  bytes,
}: BatchAnswer): (operation: StoreOperation, position: number) => Error | null {
  const sizes = results.length === 1 ? [bytes] : results.map(estimateSize);
  const totalSize = sizes.reduce((sum, size) => sum + size, 0);
  const lastCharged = new Map<number, StoreOperation>();
  return (operation, position) => {
    if (lastCharged.get(position) === operation) return null;
    lastCharged.set(position, operation);
    return chargeResponseBytes(operation, (bytes * (sizes[position] ?? 0)) / totalSize);
  };
}

/** The usual size of an encoded number, or of the header of a string or a list. */
const smallValueBytes = 3;

function estimateSize(value: unknown): number {
  let size = smallValueBytes;
  if (typeof value === 'string') size += value.length;
  if (Array.isArray(value)) for (const item of value) size += estimateSize(item);
  return size;
}
