import type { Clock } from '../../clock.js';
import { NodeOutdatedError } from '../../replicaset/errors.js';
import { ScanUnfinishedError } from '../model/errors.js';
import { Row } from '../model/row.js';
import {
  pageRequestOf,
  requestAfter,
  type CountReply,
  type ListReply,
  type ListRequest,
  type PageReply,
  type PageRequest,
} from '../protocol/reads.js';
import type { ReadMode } from '../query/read-mode.js';
import type { Read, Results } from '../query/read.js';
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
export type Call<Request, Reply> = (shard: ShardReader, request: Request, mode: ReadMode) => Promise<Reply>;

/** The shards that have the rows of one list. */
export interface List {
  /** Resolves to parts that cover all of its rows. */
  start<Request extends ListRequest, Reply extends ListReply>(
    request: Request,
    call: Call<Request, Reply>,
  ): Promise<readonly Part<Request, Reply>[]>;
  page(read: Read<'page'>): Promise<Results['page']>;
}

export interface ListOptions {
  readonly mode: ReadMode;
  readonly operation: Operation;
  readonly clock: Clock;
}

/** Called before each further call. The replica set checks the deadline of the first. */
export function assertCanContinue({ mode, operation, clock }: ListOptions, last: ListReply): void {
  // Several calls are no consistent snapshot. Only an older node returns a part of a linearizable read.
  if (mode.assurance === 'linearizable') throw new NodeOutdatedError(last.answeredBy);
  if (clock.now() >= operation.deadlineAt) throw new ScanUnfinishedError();
}

/** A list of a space without a sharding key. */
export class HomeList implements List {
  readonly #shard: ShardReader;
  readonly #options: ListOptions;
  #answeredBy = '';

  constructor(shard: ShardReader, options: ListOptions) {
    this.#shard = shard;
    this.#options = options;
  }

  async start<Request, Reply extends ListReply>(
    request: Request,
    call: Call<Request, Reply>,
  ): Promise<readonly [Part<Request, Reply>]> {
    const result = await call(this.#shard, request, this.#options.mode);
    this.#answeredBy = result.answeredBy;
    const resume = async (next: Request) => {
      assertCanContinue(this.#options, result);
      return this.start(next, call);
    };
    return [{ request, result, resume }];
  }

  async page(read: Read<'page'>): Promise<Results['page']> {
    const parts = await this.start(pageRequestOf(read), (shard, request, mode) =>
      shard.page({ space: read.space, request }, mode, this.#options.operation),
    );
    const [{ result }] = parts;
    const rows =
      result.scannedTo === null
        ? result.rows
        : await mergePages(parts, read.limit, async (runs) => runs.flat());
    return { rows, answeredBy: this.#answeredBy, position: result.position };
  }
}

export async function sumCounts(parts: readonly Part<ListRequest, CountReply>[]): Promise<number> {
  const totals = parts.map(async ({ request, result, resume }) =>
    result.scannedTo === null
      ? result.count
      : result.count + (await sumCounts(await resume(requestAfter(request, result)))),
  );
  return (await Promise.all(totals)).reduce((sum, total) => sum + total, 0);
}

type PagePart = Part<PageRequest, PageReply>;

/** Rows in the order of a page. A part stands where it has stopped: it can have more rows behind `scannedTo`. */
export type Run = readonly (Row | PagePart)[];

function runOf(part: PagePart): Run {
  const { rows, scannedTo } = part.result;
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
