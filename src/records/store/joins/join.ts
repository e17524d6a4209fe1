import { TooManyRelatedRowsError } from '../../model/errors.js';
import type { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { combined, type Related, type RowFilter } from '../../query/filter.js';
import type { ReadMode } from '../../query/read-mode.js';
import { firstRows, type Read, type ReadKind, type Results, type Selection } from '../../query/read.js';
import { groupRows } from '../groups.js';
import type { TextJudge } from '../text-judge.js';
import { beginGroups, countBytes, type Operation } from '../operation.js';
import type { Reach } from './reach.js';
import { Relation } from './relation.js';
import { batchRows, Scan, type Batch } from './scan.js';
import { Search, type Plan, type SearchScope } from './split-list.js';
import { withForeignCursor } from './substitution.js';

/** The rows of all spaces that the gateway reads for one list: docs/filters.md#relations-that-the-gateway-tests. */
const maxRows = 250_000;

export interface JoinScope {
  readonly reach: Reach;
  readonly judge: TextJudge;
  /** For a read that the nodes can answer alone. */
  readonly read: <Kind extends ReadKind>(read: Read<Kind>, operation: Operation) => Promise<Results[Kind]>;
  readonly operation: Operation;
  readonly mode: ReadMode;
}

/** With a combination, a filter has a budget, as it had with its relations. */
const withBudget = (filter: RowFilter): RowFilter => combined({ $and: filter.$and ?? [] }, { ...filter });

/** Answers one read whose filter or rule has relations that the nodes cannot test. Methods reject like a read. */
export class Join {
  readonly #scope: JoinScope;
  readonly #searchScope: SearchScope;
  readonly #relations = new Map<Related, Relation>();
  /** Of the first page of each space. */
  readonly #firstPages = new Map<Space, Results['page']>();
  readonly #bytesPerRow = new Map<Space, number>();
  #rowsRead = 0;

  constructor(scope: JoinScope) {
    this.#scope = scope;
    this.#searchScope = {
      reach: scope.reach,
      judge: scope.judge,
      readPage: (read) => this.#readPage(read),
      relationOf: (...link) => this.relationOf(...link),
    };
  }

  async page(read: Read<'page'>): Promise<Results['page']> {
    const rows = await this.#find(read);
    const error = countBytes(this.#scope.operation, rows.length * (this.#bytesPerRow.get(read.space) ?? 0));
    if (error !== null) throw error;
    // A subscription from the earliest position misses nothing.
    return { answeredBy: null, position: null, ...this.#firstPages.get(read.space), rows };
  }

  async count(selection: Selection): Promise<number> {
    const search = this.#search(selection);
    for (let count = 0; ;) {
      const next = await search.next();
      // A count has no cursor, so the nodes begin again.
      if ('parts' in next) return this.#countParts(next);
      count += next.rows.length;
      if (next.isLast) return count;
    }
  }

  async groups(read: Read<'groups'>): Promise<Results['groups']> {
    const [search, batchesOf] = [this.#search(read), (plan: Plan) => this.#batchesOfParts(plan)];
    let whole: Selection | undefined;
    async function* rows() {
      for (let isLast = false; !isLast;) {
        const next = await search.next();
        isLast = 'parts' in next || next.isLast;
        if (!('parts' in next)) yield next.rows;
        else if (next.parts.length === 1) whole = next.readOf(next.parts.flat());
        else for await (const batch of batchesOf(next)) yield batch.rows;
      }
    }
    const groups = await groupRows(read, rows(), beginGroups(this.#scope.operation));
    // As for a count, the nodes begin again.
    if (whole === undefined) return groups;
    return this.#scope.read(
      { ...read, filter: withBudget(whole.filter), rule: whole.rule },
      this.#scope.operation,
    );
  }

  /** The same object each time, so no value is probed twice. */
  relationOf(space: Space, related: Related, place: 'filter' | 'rule'): Relation {
    const { reach, mode } = this.#scope;
    const relation =
      this.#relations.get(related) ??
      new Relation(reach.linkOf(space, related, place), {
        mode,
        page: (read) => this.#find(read),
        batches: (selection) => this.#batches(selection),
      });
    this.#relations.set(related, relation);
    return relation;
  }

  #search(selection: Selection): Search {
    return new Search(firstRows(selection, batchRows.first), this.#searchScope);
  }

  /** All matching rows, in any order. A batch can be empty: none takes long. */
  async *#batches(selection: Selection): AsyncGenerator<Batch, void> {
    const search = this.#search(selection);
    for (let isLast = false; !isLast;) {
      const next = await search.next();
      isLast = 'parts' in next || next.isLast;
      yield* 'parts' in next ? this.#batchesOfParts(next) : [next];
    }
  }

  async *#batchesOfParts({ parts, readOf }: Plan): AsyncGenerator<Batch, void> {
    for (const [at, part] of parts.entries()) {
      const read = readOf(part);
      const limit = parts.length > 1 ? batchRows.max : read.limit;
      const scan = new Scan({ ...read, limit }, this.#searchScope.readPage);
      for (let isLast = false; !isLast;) {
        const batch = await scan.peek(read);
        scan.pass(batch);
        ({ isLast } = batch);
        yield { rows: batch.rows, isLast: isLast && at === parts.length - 1 };
      }
    }
  }

  async #find(read: Read<'page'>): Promise<readonly Row[]> {
    if (this.#scope.reach.covers(read)) return (await this.#readPage(read)).rows;
    const size = Math.min(Math.max(read.limit, batchRows.first), batchRows.max);
    const search = new Search({ ...read, limit: size }, this.#searchScope);
    const found: Row[] = [];
    while (found.length < read.limit) {
      const [next, limit] = [await search.next(), read.limit - found.length];
      if ('parts' in next) return [...found, ...(await this.#firstOfParts(next, limit))];
      found.push(...next.rows.slice(0, limit));
      if (next.isLast) break;
    }
    return found;
  }

  /** Each part is read together with the first rows so far, so only the nodes compare keys. */
  async #firstOfParts({ parts, readOf }: Plan, limit: number): Promise<readonly Row[]> {
    let rows: readonly Row[] = [];
    for (const part of parts) ({ rows } = await this.#readPage({ ...readOf(part, rows), limit }));
    return rows;
  }

  async #countParts({ parts, readOf }: Plan): Promise<number> {
    const { read, operation } = this.#scope;
    let count = 0;
    for (const part of parts) {
      const { space, filter, rule, mode } = readOf(part);
      count += await read({ kind: 'count', space, filter: withBudget(filter), rule, mode }, operation);
    }
    return count;
  }

  async #readPage(given: Read<'page'>): Promise<Results['page']> {
    const read = withForeignCursor(given);
    const { space } = read;
    if (this.#rowsRead > maxRows) throw new TooManyRelatedRowsError(maxRows);
    // The rows of a batch are not kept, so they do not count for the response.
    const operation: Operation = { ...this.#scope.operation, bytes: 0 };
    const page = await this.#scope.read({ ...read, filter: withBudget(read.filter) }, operation);
    this.#rowsRead += page.rows.length;
    if (page.rows.length > 0) this.#bytesPerRow.set(space, (operation.bytes ?? 0) / page.rows.length);
    if (!this.#firstPages.has(space)) this.#firstPages.set(space, { ...page, rows: [] });
    return page;
  }
}
