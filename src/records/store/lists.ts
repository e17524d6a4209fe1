import { ClusterUnavailableError, NodeOutdatedError } from '../../replicaset/errors.js';
import { ScanUnfinishedError } from '../model/errors.js';
import { Row } from '../model/row.js';
import { requestAfter, type ListReply, type Lists, type PageReply } from '../protocol/reads.js';
import type { ReadMode } from '../query/read-mode.js';

/* Puts pages and counts together from their replies. There are several if a node stops early, or if there are several shards. */

/** One reply. No two parts of a list cover the same rows. */
export interface Part<Kind extends keyof Lists> {
  readonly request: Lists[Kind]['request'];
  readonly result: Lists[Kind]['reply'];
  /** Sends another request about the same rows, wherever they are now. */
  readonly resume: (request: Lists[Kind]['request']) => Promise<readonly Part<Kind>[]>;
}

/** Called before each further call. The replica set checks the deadline of the first. */
export function assertCanContinue(last: ListReply, mode: ReadMode, timeLeftMs: number): void {
  // Several calls are no consistent snapshot. Only an older node returns a part of a linearizable read.
  if (mode.assurance === 'linearizable') throw new NodeOutdatedError(last.answeredBy);
  if (timeLeftMs <= 0) throw new ScanUnfinishedError();
}

/** A step of a scan takes milliseconds. If the deadline has ended one within this time, the earlier steps have used it up. */
const maxStepMs = 100;

/** Sends the next request of a part. */
async function continued<Kind extends keyof Lists>({ resume }: Part<Kind>, request: Lists[Kind]['request']) {
  try {
    return await resume(request);
  } catch (error) {
    throw error instanceof ClusterUnavailableError && error.waitedMs < maxStepMs
      ? new ScanUnfinishedError()
      : error;
  }
}

/** Visits the replies for all rows of a list, in no order. After a failure, no part is continued. */
export async function eachReply<Kind extends 'count' | 'groups'>(
  first: readonly Part<Kind>[],
  visit: (reply: Lists[Kind]['reply']) => void,
): Promise<void> {
  for (let parts = first; parts.length > 0;) {
    for (const { result } of parts) visit(result);
    const stopped = parts.filter(({ result }) => result.scanned_to !== null);
    parts = concat(
      await Promise.all(stopped.map((part) => continued(part, requestAfter(part.request, part.result)))),
    );
  }
}

export async function sumCounts(parts: readonly Part<'count'>[]): Promise<number> {
  let sum = 0;
  await eachReply(parts, ({ count }) => (sum += count));
  return sum;
}

/** Rows in the order of a page. A part stands where it has stopped: it can have more rows behind `scanned_to`. */
export type Run = readonly (Row | Part<'page'>)[];

export const hasStopped = ({ request, result }: Omit<Part<'page'>, 'resume'>): boolean =>
  result.scanned_to !== null && result.rows.length < request.limit;

const runOf = (part: Part<'page'>): Run =>
  hasStopped(part) ? [...part.result.rows, part] : part.result.rows;

/** Unlike `flat`, it does not visit each item. */
export const concat = <T>(lists: readonly (readonly T[])[]): T[] => new Array<T>().concat(...lists);

/** The first `limit` rows, and the last reply. It continues only the parts that have stopped before the last of these rows. */
export async function mergePages(
  first: readonly [Part<'page'>, ...Part<'page'>[]],
  limit: number,
  merge: (runs: readonly Run[]) => Promise<Run>,
): Promise<{ readonly rows: readonly Row[]; readonly last: PageReply }> {
  let [runs, last] = [first.map(runOf), first[0].result];
  while (true) {
    const filled = runs.filter((run) => run.length > 0);
    const rows: Row[] = [];
    const further: Promise<readonly Part<'page'>[]>[] = [];
    for (const entry of filled.length > 1 ? await merge(filled) : concat(filled)) {
      if (rows.length === limit) break;
      if (entry instanceof Row) rows.push(entry);
      else further.push(resumePage(entry, limit - rows.length));
    }
    if (further.length === 0) return { rows, last };
    const parts = concat(await Promise.all(further));
    [runs, last] = [[rows, ...parts.map(runOf)], parts.at(-1)?.result ?? last];
  }
}

async function resumePage(part: Part<'page'>, limit: number) {
  const { offset: _, ...request } = part.request;
  return continued(part, { ...requestAfter(request, part.result), limit });
}
