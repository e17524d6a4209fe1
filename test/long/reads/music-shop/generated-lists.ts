import type { SeededRandom } from '../../../../tools/testkit/random.js';
import type { Column, Item, Table, Value } from './shop.js';

/* Random lists of the music shop, each with its rows, which are computed here without code of the gateway. */

type Test = (row: Item) => boolean;
type Filter = readonly [filter: object, matches: Test];

export interface List {
  readonly table: Table;
  readonly filter: object;
  readonly orderBy: object;
  readonly rows: readonly Item[];
}

export const camel = (name: string): string =>
  name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase());

/** Null is the smallest value. All texts are ASCII. */
const compare = (a: Value = null, b: Value = null): number =>
  a === b ? 0 : a === null || (b !== null && a < b) ? -1 : 1;

const isOrdered = ({ name, index, references }: Column) =>
  index === true || references !== undefined || name === 'id';

/** At most: conditions on fields, and relations. */
interface Size {
  readonly conditions: number;
  readonly relations: number;
}

export class ListGenerator {
  readonly #random: SeededRandom;
  readonly #tables: readonly Table[];
  readonly #operatorsOfText: readonly string[];

  /** `tables` have the rows that the caller sees. No index serves `contains`, so it is only for a small shop. */
  constructor(random: SeededRandom, tables: readonly Table[], { hasContains }: { hasContains: boolean }) {
    [this.#random, this.#tables] = [random, tables];
    this.#operatorsOfText = hasContains ? ['startsWith', 'contains'] : ['startsWith'];
  }

  next(): List {
    const table = this.#pick(this.#tables);
    const size = { conditions: this.#pick([0, 1, 1, 2, 2]), relations: this.#pick([0, 1, 1, 2, 2]) };
    const [filter, matches] = this.#filter(table, size);
    const { orderBy, compareRows } = this.#order(table);
    return { table, filter, orderBy, rows: table.rows.filter(matches).toSorted(compareRows) };
  }

  #pick<T>(choices: readonly T[]): T {
    const [first, ...others] = choices;
    if (first === undefined) throw new Error('There is no choice');
    return this.#random.pick([first, ...others]);
  }

  #filter(table: Table, size: Size): Filter {
    const parts: Filter[] = [];
    let { conditions, relations } = size;
    while (relations > 0) {
      const inner = {
        conditions: this.#random.between(Math.min(1, conditions), conditions),
        relations: this.#random.between(0, relations - 1),
      };
      parts.push(this.#relation(table, inner));
      [conditions, relations] = [conditions - inner.conditions, relations - inner.relations - 1];
    }
    while (conditions-- > 0) parts.push(this.#condition(table));
    const all = parts.map(([not, matches]): Filter =>
      this.#random.next() < 0.2 ? [{ not }, (row) => !matches(row)] : [not, matches],
    );
    const [filters, tests] = [all.map(([filter]) => filter), all.map(([, matches]) => matches)];
    if (all.length < 2) return all[0] ?? [{}, () => true];
    return this.#random.next() < 0.35
      ? [{ or: filters }, (row) => tests.some((matches) => matches(row))]
      : [{ and: filters }, (row) => tests.every((matches) => matches(row))];
  }

  #relation(table: Table, size: Size): Filter {
    const links = this.#tables.flatMap((other) => [
      ...table.columns
        .filter(({ references }) => references === other.name)
        .map(({ name }) => ({ other, name: name.slice(0, -'_id'.length), near: name, far: 'id' })),
      ...other.columns
        .filter(({ references }) => references === table.name)
        .map(({ name }) => ({ other, name: other.name, near: 'id', far: name })),
    ]);
    const { other, name, near, far } = this.#pick(links);
    const [filter, matches] = this.#filter(other, size);
    const values = new Set(other.rows.filter(matches).map((row) => row[far]));
    return [{ [camel(name)]: filter }, (row) => row[near] !== null && values.has(row[near])];
  }

  #condition({ columns, rows }: Table): Filter {
    const column = this.#pick(columns);
    const { name, type, is_nullable: isNullable } = column;
    const present = rows.filter((row) => row[name] !== null);
    const draw = () => present[this.#random.between(0, present.length - 1)]?.[name] ?? null;
    const operators = [
      'eq',
      'eq',
      'ne',
      'in',
      'gt',
      'lte',
      ...(type === 'string' ? this.#operatorsOfText : []),
      ...(isNullable ? ['isNull'] : []),
    ];
    const operator = this.#pick(operators);
    const [value, other] = [draw(), draw()];
    const [start, part] = [String(value).slice(0, 3), String(value).slice(1, 4)];
    const tests: Readonly<Record<string, readonly [operand: unknown, holds: (stored: Value) => boolean]>> = {
      eq: [value, (stored) => stored === value],
      ne: [value, (stored) => stored !== value],
      in: [[value, other], (stored) => stored === value || stored === other],
      gt: [value, (stored) => compare(stored, value) > 0],
      lte: [value, (stored) => stored !== null && compare(stored, value) <= 0],
      startsWith: [start, (stored) => typeof stored === 'string' && stored.startsWith(start)],
      contains: [part, (stored) => typeof stored === 'string' && stored.includes(part)],
      isNull: [true, (stored) => stored === null],
    };
    const [operand, holds] = tests[operator] ?? [];
    return [{ [camel(name)]: { [operator]: operand } }, (row) => holds?.(row[name] ?? null) === true];
  }

  #order({ columns, key }: Table) {
    const names = [this.#pick(columns.filter(isOrdered)).name];
    const others = columns.filter((column) => isOrdered(column) && column.name !== names[0]);
    if (this.#random.next() < 0.4) names.push(this.#pick(others).name);
    const steps = names.map((name) => ({ name, sign: this.#pick([1, -1]) }));
    const all = [...steps, ...key.map((name) => ({ name, sign: steps[0]?.sign ?? 1 }))];
    return {
      orderBy: Object(
        steps.reduceRight<object | null>(
          (thenBy, { name, sign }) => ({
            field: name.toUpperCase(),
            direction: sign > 0 ? 'ASC' : 'DESC',
            thenBy,
          }),
          null,
        ),
      ),
      compareRows: (a: Item, b: Item) =>
        all.reduce((found, { name, sign }) => found || sign * compare(a[name], b[name]), 0),
    };
  }
}
