import type { ObservedRead, ReadDescription, ReadObserver } from '../../observability/operation-observer.js';
import { declarationOfIndex } from '../model/errors.js';
import type { Space } from '../model/space.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import type { MissingIndex, Read, Tally } from '../query/read.js';

/** Adds up the work of the nodes for one list, over all of its calls, shards and joined spaces. */
export class ReadTally implements Tally, ObservedRead {
  rowsExamined = 0;
  readonly #read: Read;
  readonly #observer: ReadObserver;
  #missingIndex: MissingIndex | undefined;

  constructor(read: Read, observer: ReadObserver) {
    this.#read = read;
    this.#observer = observer;
  }

  add({ name }: Space, rows: number, missingIndex: MissingIndex | undefined): void {
    this.rowsExamined += rows;
    this.#missingIndex ??= missingIndex;
    this.#observer.reportExamined(name, rows);
  }

  describe(): ReadDescription {
    const [read, index] = [this.#read, this.#missingIndex];
    const order = read.kind === 'page' ? [read.order, ...(read.order.thenBy ?? [])] : [];
    return {
      space: read.space.name,
      read: read.kind,
      filter: [...new Set([read.filter, read.rule ?? everyRow].flatMap(conditionsOf))].toSorted(),
      order: order.map(({ field }) => field.name),
      rowsExamined: this.rowsExamined,
      missingIndex: index
        ? { space: index.space, fields: index.fields, declare: declarationOfIndex(index) }
        : null,
    };
  }
}

/** Fields and operators, without operands: `salary gte`, `authors.name eq`. */
function conditionsOf(filter: RowFilter): readonly string[] {
  const { $and = [], $or = [], $not = everyRow, $related = [], $search, ...fields } = filter;
  return [
    ...Object.entries(fields).flatMap(([name, operands]) =>
      Object.keys(operands).map((each) => `${name} ${each}`),
    ),
    ...($search?.fields.map((name) => `${name} search`) ?? []),
    ...[...$and, ...$or].flatMap(conditionsOf),
    ...($not === everyRow ? [] : conditionsOf($not).map((each) => `${each} (not)`)),
    ...$related.flatMap(({ space, filter: inner }) => {
      const conditions = conditionsOf(inner);
      return conditions.length === 0 ? space : conditions.map((each) => `${space}.${each}`);
    }),
  ];
}
