import type { Answer } from '../../../shards/scatter.js';
import { budgetAfter, budgetOf, textOf, type Budget } from '../../protocol/read-call.js';
import type { Scan } from '../reader.js';
import { parseRows, type Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import type { ListCalls } from './list-calls.js';
import { MergeOrder, type SortKey } from './merge-order.js';

type Request = Omit<Scan, 'after'> & Budget & { readonly after: unknown };

/** A row, or the place where a reply has stopped: its buckets can have more rows behind that key. */
type Entry =
  | { readonly key: SortKey; readonly row: Row }
  | { readonly key: SortKey; readonly row: null; readonly answer: Answer; readonly next: Request };

/** Entries in the order of the scan. */
type Run = readonly Entry[];

/** Merges the pages of the shards. It continues only those that have stopped before the last row of the merged page. */
export class MergedScan {
  readonly #space: Space;
  readonly #scan: Scan;
  readonly #calls: ListCalls;
  readonly #order: MergeOrder;
  #last: Answer | undefined;

  constructor(space: Space, scan: Scan, calls: ListCalls) {
    this.#space = space;
    this.#scan = scan;
    this.#calls = calls;
    this.#order = new MergeOrder(space, scan);
  }

  /** `first`: the first answer for each bucket. */
  async read(): Promise<{ rows: readonly Row[]; first: readonly Answer[] }> {
    const request = { ...this.#scan, ...budgetOf(this.#space, this.#scan) };
    const first = await this.#calls.start('page', request);
    let runs = first.map((answer) => this.#runOf(answer, request));
    while (true) {
      const found: Extract<Entry, { row: Row }>[] = [];
      const further: Promise<Run[]>[] = [];
      for (const entry of await this.#merge(runs.filter((run) => run.length > 0))) {
        const limit = this.#scan.limit - found.length;
        if (limit === 0) break;
        if (entry.row === null) further.push(this.#resume(entry.answer, { ...entry.next, limit }));
        else found.push(entry);
      }
      if (further.length === 0) return { rows: found.map(({ row }) => row), first };
      runs = [found, ...(await Promise.all(further)).flat()];
    }
  }

  async #resume(last: Answer, request: Request): Promise<Run[]> {
    const answers = await this.#calls.resume('page', request, last);
    return answers.map((answer) => this.#runOf(answer, request));
  }

  #runOf(answer: Answer, request: Request): Run {
    this.#last = answer;
    const { rows, scanned_to: scannedTo } = answer.result;
    const run = parseRows(this.#space, rows).map((row) => ({ key: this.#order.keyOf(row), row }));
    if (scannedTo == null || run.length >= request.limit) return run;
    const key = this.#order.parseKey(scannedTo);
    if (textOf(key) === textOf(request.after)) throw new TypeError('A scan that makes no progress');
    const next = { ...request, ...budgetAfter(request, answer.result), after: key };
    return [...run, { key, row: null, answer, next }];
  }

  async #merge(runs: readonly Run[]): Promise<Run> {
    const [entries, order, last] = [runs.flat(), this.#order, this.#last];
    if (runs.length <= 1 || last === undefined) return entries;
    if (last.result['is_collated'] !== true && entries.every(({ key }) => order.canCompare(key))) {
      return entries.toSorted((a, b) => order.compare(a.key, b.key));
    }
    // Each run has at most one entry that is no row.
    const limit = this.#scan.limit + runs.length;
    const merge = runs.map((run) => run.map(({ key }) => key));
    const { merged } = await this.#calls.pageFrom(last.shard, { ...this.#scan, limit, merge });
    if (!Array.isArray(merged)) throw new TypeError('A reply without an order');
    return merged.flatMap((place) => entries[Number(place)] ?? []);
  }
}
