import type { Row } from '../../model/row.js';
import { combined, everyRow, noRow, relationsIn, type Related, type RowFilter } from '../../query/filter.js';
import type { Read, Selection } from '../../query/read.js';
import type { StoredValue } from '../../values/stored-value.js';
import { linkOf, matchRow } from '../row-tests.js';
import type { TextJudge } from '../text-judge.js';
import type { Reach } from './reach.js';
import type { Relation } from './relation.js';
import { isRefusal, Scan, type Batch, type ReadPage } from './scan.js';
import { clausesOf, oneOf, slicesOf, substitute, type Replace } from './substitution.js';

/** In the place of one relation. It is the number of values that a client can put in a filter itself. */
const maxValues = 1_000;

export interface SearchScope {
  readonly reach: Reach;
  readonly judge: TextJudge;
  /** For a read that the nodes can answer alone. */
  readonly readPage: ReadPage;
  readonly relationOf: (...link: Parameters<Reach['linkOf']>) => Relation;
}

/** A part of the filter or of the rule that the gateway tests. */
interface Clause {
  readonly filter: RowFilter;
  readonly relations: ReadonlyMap<Related, Relation>;
}

/** The rest of a list as reads that the nodes can answer alone. No two parts have the same row. */
export interface Plan {
  readonly parts: readonly (readonly StoredValue[])[];
  /** The read of a part, together with some `rows` of other parts. */
  readonly readOf: (part: readonly StoredValue[], rows?: readonly Row[]) => Read<'page'>;
}

/**
 * Finds the rows of a list from the side with fewer rows, which is not known in advance. So it reads both in turn: a batch of the
 * rows that match the other conditions, and a batch of the matching rows of each relation. If the list ends first, its rows have
 * been tested by probes. If the relations end first, their values take their place, and the nodes do the rest.
 */
export class Search {
  readonly #list: Read<'page'>;
  readonly #scan: Scan;
  readonly #judge: TextJudge;
  readonly #clauses: readonly Clause[];
  /** Those that the nodes cannot test. */
  readonly #relations: ReadonlyMap<Related, Relation>;
  #isRefused = false;

  /** The limit of the list is the size of its first batch. */
  constructor(list: Read<'page'>, { reach, judge, readPage, relationOf }: SearchScope) {
    const { space } = list;
    this.#judge = judge;
    [this.#list, this.#scan] = [list, new Scan(list, readPage)];
    this.#clauses = (['rule', 'filter'] as const).flatMap((place) =>
      clausesOf(list[place] ?? everyRow)
        .filter((filter) => !reach.coversFilter(space, filter))
        .map((filter) => ({
          filter,
          relations: new Map(relationsIn(filter).map((each) => [each, relationOf(space, each, place)])),
        })),
    );
    const all = this.#clauses.flatMap(({ relations }) => [...relations]);
    this.#relations = new Map(all.filter(([related]) => !reach.coversRelation(space, related)));
  }

  /** The next matching rows, which can be none; or the plan for all that follow. Rejects like a read. */
  async next(): Promise<Batch | Plan> {
    const known = this.#plan();
    if (known !== null) return known;
    let batch: Batch;
    try {
      batch = await this.#scan.peek(this.#select());
    } catch (error) {
      if (!isRefusal(error) || this.#isRefused) throw error;
      // Only the values of the relations can narrow this list enough.
      this.#isRefused = true;
      while (this.#plan() === null && [...this.#relations.values()].some(({ canList }) => canList))
        await this.#listMore();
      return this.next();
    }
    if (!batch.isLast) await this.#listMore();
    // A probe costs more than a listed row, so the relations get ahead.
    if (!batch.isLast && this.#scan.passed > 0) await this.#listMore();
    const plan = batch.isLast ? null : this.#plan();
    if (plan !== null) return plan;
    this.#scan.pass(batch);
    let { rows } = batch;
    for (const clause of this.#clauses) rows = await this.#test(clause, rows);
    return { rows, isLast: batch.isLast };
  }

  #listMore(): Promise<unknown> {
    return Promise.all([...this.#relations.values()].map((relation) => relation.list()));
  }

  async #test({ filter, relations }: Clause, rows: readonly Row[]): Promise<readonly Row[]> {
    const { space } = this.#list;
    const all = [...relations];
    await Promise.all(
      all.map(([, relation]) => relation.probe(rows.map((row) => linkOf(row, relation.link.near)))),
    );
    const results = await Promise.all(
      rows.map(async (row) => {
        const held = all.filter(([, relation]) => relation.holdsFor(linkOf(row, relation.link.near)));
        const holding = new Set(held.map(([related]) => related));
        return matchRow(row, { space, filter, holding }, this.#judge);
      }),
    );
    return rows.filter((_, at) => results[at]);
  }

  /** One relation can have any number of values if all rows must have it: each part of them then has its own rows. */
  #plan(): Plan | null {
    const [large, ...others] = [...this.#relations].filter(([, { size }]) => size > maxValues);
    const rest = { ...this.#list, after: this.#scan.after };
    if (large === undefined) return { parts: [[]], readOf: () => ({ ...rest, ...this.#select() }) };
    const [related, relation] = large;
    const isRequired = this.#clauses.some(({ filter }) => filter.$related?.[0] === related);
    const isFewer = this.#isRefused ? relation.size < Infinity : 2 * relation.size <= this.#scan.passed;
    if (others.length > 0 || !isRequired || !isFewer) return null;
    const { near } = relation.link;
    return {
      parts: slicesOf(relation.values, maxValues),
      readOf: (part, rows = []) => {
        const values = new Set([...part, ...rows.map((row) => linkOf(row, near))]);
        return { ...rest, ...this.#select(new Map([[related, [...values]]])) };
      },
    };
  }

  /** For the nodes. It has more rows than the list while the values of a relation are neither few nor `given`. */
  #select(given?: ReadonlyMap<Related, readonly StoredValue[]>): Pick<Selection, 'filter' | 'rule'> {
    const replace: Replace = (related, { isNegated }) => {
      const relation = this.#relations.get(related);
      if (relation === undefined) return combined({ $related: [related] });
      const values = given?.get(related) ?? (relation.size > maxValues ? null : relation.values);
      if (values !== null) return oneOf(relation.link.near, values);
      return isNegated ? noRow : everyRow;
    };
    const { filter, rule } = this.#list;
    return { filter: substitute(filter, replace), rule: rule && substitute(rule, replace) };
  }
}
