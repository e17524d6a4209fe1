import type { Clock } from '../../clock.js';
import { NodeOutdatedError } from '../../replicaset/errors.js';
import { ScanUnfinishedError } from '../model/errors.js';
import { Row } from '../model/row.js';
import { requestAfter } from '../protocol/reads.js';
import type { CountReply, ListReply, ListRequest, PageReply, PageRequest } from '../protocol/reads.js';
import type { ReadMode } from '../query/read-mode.js';
import type { Operation } from './operation.js';
import type { ShardReader } from './shard-reader.js';

/* Puts pages and counts together from their replies. There are several if a node stops early, or if there are several shards. */

/** One reply. No two parts of a list cover the same rows. */
export interface Part<Request, Reply> {
  readonly request: Request;
  readonly result: Reply;
  /** Sends another request about the same rows, wherever they are now. */
  readonly resume: (request: Request) => Promise<readonly Part<Request, Reply>[]>;
}

/** Sends one request to one shard. */
export type Call<Request, Reply> = (
  shard: Pick<ShardReader<unknown>, 'page' | 'count'>,
  request: Request,
  mode: ReadMode,
) => Promise<Reply>;

/** Called before each further call. The replica set checks the deadline of the first. */
export function assertCanContinue(
  last: ListReply,
  { mode, operation, clock }: { mode: ReadMode; operation: Operation; clock: Clock },
): void {
  // Several calls are no consistent snapshot. Only an older node returns a part of a linearizable read.
  if (mode.assurance === 'linearizable') throw new NodeOutdatedError(last.answeredBy);
  if (clock.now() >= operation.deadlineAt) throw new ScanUnfinishedError();
}

export async function sumCounts(parts: readonly Part<ListRequest, CountReply>[]): Promise<number> {
  const totals = parts.map(async ({ request, result, resume }) =>
    result.scanned_to === null
      ? result.count
      : result.count + (await sumCounts(await resume(requestAfter(request, result)))),
  );
  return (await Promise.all(totals)).reduce((sum, total) => sum + total, 0);
}

export type PagePart = Part<PageRequest, PageReply>;

/** Rows in the order of a page. A part stands where it has stopped: it can have more rows behind `scanned_to`. */
export type Run = readonly (Row | PagePart)[];

function runOf(part: PagePart): Run {
  const { rows, scanned_to: scannedTo } = part.result;
  return scannedTo === null || rows.length >= part.request.limit ? rows : [...rows, part];
}

/** The first `limit` rows. It continues only the parts that have stopped before the last of them. */
export async function mergePages(
  parts: readonly PagePart[],
  limit: number,
  merge: (runs: readonly Run[]) => Promise<Run>,
): Promise<readonly Row[]> {
  let runs = parts.map(runOf);
  while (true) {
    const filled = runs.filter((run) => run.length > 0);
    const found: Row[] = [];
    const further: Promise<readonly PagePart[]>[] = [];
    for (const entry of filled.length > 1 ? await merge(filled) : filled.flat()) {
      if (found.length === limit) break;
      if (entry instanceof Row) found.push(entry);
      else further.push(resumePage(entry, limit - found.length));
    }
    if (further.length === 0) return found;
    runs = [found, ...(await Promise.all(further)).flat().map(runOf)];
  }
}

const resumePage = async ({ request, result, resume }: PagePart, limit: number) =>
  resume({ ...requestAfter(request, result), limit });
