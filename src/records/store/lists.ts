import { ClusterUnavailableError, NodeOutdatedError } from '../../replicaset/errors.js';
import { Row } from '../model/row.js';
import type { ListKind, ListReply, PageReply, RepliesByKind } from '../protocol/read-replies.js';
import { createLateReadError } from './late-reads.js';
import type { StoreOperation } from './operation.js';
import { createNextStep, type ReadStep } from './read-step.js';

/*
 * Assembles a list (a page, a count or an aggregation) from its replies. A list has several replies if it spans
 * several shards, or if a node stops its scan early and reports the key that it has reached as `scanned_to`. The further
 * calls of a shard see the moment of its first call.
 */

/** One reply, with the parameters of its request (`step`). No two parts of a list cover the same rows. */
export interface ListPart<Kind extends ListKind> {
  readonly step: ReadStep;
  readonly operation: StoreOperation;
  readonly result: RepliesByKind[Kind];
  /**
   * Sends another request for the rows of this part. Returns several parts if the rows have moved to several
   * shards.
   */
  readonly resume: (step: ReadStep) => Promise<readonly ListPart<Kind>[]>;
}

/**
 * Throws if a list that a node has stopped early must not be continued with another call. The first call of a list needs
 * no such check, because `ReplicaSet` checks its deadline.
 */
export function assertCanContinue(
  last: ListReply,
  { operation, now }: { readonly operation: StoreOperation; readonly now: number },
): void {
  if (now >= operation.deadlineAt) throw createLateReadError(operation, last.missing_index);
}

/**
 * The time that one call of a scan can need on a healthy cluster. If a call times out after less than this, the earlier
 * calls have used up the deadline. The error then names where their time went.
 */
const maxScanCallMs = 100;

/** Sends the next request of a part. */
async function continuePart<Kind extends ListKind>(
  { resume, result, operation }: ListPart<Kind>,
  step: ReadStep,
) {
  try {
    return await resume(step);
  } catch (error) {
    throw error instanceof ClusterUnavailableError && error.waitedMs < maxScanCallMs
      ? createLateReadError(operation, result.missing_index)
      : error;
  }
}

/**
 * A count or groups cannot be continued, and must begin again. Nodes read them in the order of an index, so a release that builds or
 * drops an index can change their order between two calls.
 */
export class ContinuationRefusedError extends NodeOutdatedError {}

/** Sends the next request of a count or groups. */
async function continueInOrder<Kind extends 'count' | 'groups'>(part: ListPart<Kind>) {
  const { key_fields: order, answeredBy } = part.result;
  const nextParts = await continuePart(part, createNextStep(part.step, part.result)).catch(
    (error: unknown) => {
      throw error instanceof NodeOutdatedError
        ? new ContinuationRefusedError(error.node, { cause: error })
        : error;
    },
  );
  const hasOtherOrder =
    order !== undefined && nextParts.some(({ result }) => (result.key_fields ?? order) !== order);
  if (hasOtherOrder) throw new ContinuationRefusedError(answeredBy);
  return nextParts;
}

/**
 * Visits the replies for all rows of a list, in no order, while the nodes already compute the next replies. After a failure, no further
 * request is sent.
 */
export async function forEachReply<Kind extends 'count' | 'groups'>(
  first: readonly ListPart<Kind>[],
  visit: (reply: RepliesByKind[Kind]) => Promise<void> | void,
): Promise<void> {
  for (let parts = first; parts.length > 0;) {
    const stopped = parts.filter(({ result }) => result.scanned_to !== null);
    const continuing = Promise.all(stopped.map(continueInOrder));
    // A failure is thrown below, once no visit is running.
    continuing.catch(() => {});
    for (const { result } of parts) await visit(result);
    parts = concatLists(await continuing);
  }
}

export async function sumCounts(parts: readonly ListPart<'count'>[]): Promise<number> {
  let sum = 0;
  await forEachReply(parts, ({ count }) => {
    sum += count;
  });
  return sum;
}

/**
 * Rows in the order of a page. A `ListPart` among the rows is a marker: it stands at the key where its scan has stopped,
 * and unread rows can follow that key.
 */
export type SortedRun = readonly (Row | ListPart<'page'>)[];

/** True if the node has stopped its scan before the page was full. */
export const hasStoppedEarly = (reply: PageReply, limit: number): boolean =>
  reply.scanned_to !== null && reply.rows.length < limit;

/** Concatenates lists. Faster than `flat`, which visits each item. */
export const concatLists = <T>(lists: readonly (readonly T[])[]): T[] => new Array<T>().concat(...lists);

/**
 * Merges the parts of a page, and returns its first `limit` rows and the last reply. A stopped part is
 * continued only if its remaining rows can still belong to the page.
 */
export async function mergePages(
  first: readonly [ListPart<'page'>, ...ListPart<'page'>[]],
  limit: number,
  merge: (runs: readonly SortedRun[]) => Promise<SortedRun>,
): Promise<{ readonly rows: readonly Row[]; readonly last: PageReply }> {
  const toSortedRun = (part: ListPart<'page'>): SortedRun =>
    hasStoppedEarly(part.result, part.step.limit ?? limit) ? [...part.result.rows, part] : part.result.rows;
  let runs = first.map(toSortedRun);
  let last = first[0].result;
  while (true) {
    const nonEmptyRuns = runs.filter((run) => run.length > 0);
    const rows: Row[] = [];
    const continuations: Promise<readonly ListPart<'page'>[]>[] = [];
    const mergedRun = nonEmptyRuns.length > 1 ? await merge(nonEmptyRuns) : concatLists(nonEmptyRuns);
    for (const entry of mergedRun) {
      if (rows.length === limit) break;
      if (entry instanceof Row) rows.push(entry);
      else continuations.push(resumePage(entry, limit - rows.length));
    }
    if (continuations.length === 0) return { rows, last };
    const parts = concatLists(await Promise.all(continuations));
    // The new rows can sort before rows that were already taken, so all rows are merged again.
    runs = [rows, ...parts.map(toSortedRun)];
    last = parts.at(-1)?.result ?? last;
  }
}

async function resumePage(part: ListPart<'page'>, limit: number) {
  return continuePart(part, { ...createNextStep(part.step, part.result), limit });
}
