import type { ObservedRead, ReadDescription, ReadObserver } from '../../observability/operation-observer.js';
import { formatIndexDeclaration } from '../model/errors.js';
import type { Space } from '../model/space.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import type { MissingIndex, Read, ExaminedRowsTally } from '../query/read.js';

/**
 * Counts the rows that the nodes examine for one read, over all of its calls, shards and joined spaces, for
 * metrics and logs.
 */
export class ReadTally implements ExaminedRowsTally, ObservedRead {
  rowsExamined = 0;
  readonly #read: Read;
  readonly #observer: ReadObserver;
  /** The first index that a node has advised to add. */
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
    const read = this.#read;
    const index = this.#missingIndex;
    const conditions = [read.filter, read.rule ?? everyRow].flatMap(describeConditions);
    const order = read.kind === 'page' ? [read.order, ...(read.order.thenBy ?? [])] : [];

    return {
      space: read.space.name,
      read: read.kind,
      filter: [...new Set(conditions)].toSorted(),
      order: order.map(({ field }) => field.name),
      rowsExamined: this.rowsExamined,
      missingIndex: index
        ? { space: index.space, fields: index.fields, declare: formatIndexDeclaration(index) }
        : null,
    };
  }
}

/** Lists the fields and operators of a filter without their operands, such as `salary gte` or `authors.name eq`. */
function describeConditions(filter: RowFilter): readonly string[] {
  const { $and = [], $or = [], $not = everyRow, $related = [], $search, ...fields } = filter;
  const descriptions: string[] = [];

  for (const [name, conditions] of Object.entries(fields)) {
    for (const operator of Object.keys(conditions)) descriptions.push(`${name} ${operator}`);
  }
  for (const name of $search?.fields ?? []) descriptions.push(`${name} search`);
  for (const nested of [...$and, ...$or]) descriptions.push(...describeConditions(nested));

  if ($not !== everyRow) {
    for (const condition of describeConditions($not)) descriptions.push(`${condition} (not)`);
  }

  for (const related of $related) {
    const conditions = describeConditions(related.filter);
    if (conditions.length === 0) descriptions.push(related.space);
    for (const condition of conditions) descriptions.push(`${related.space}.${condition}`);
  }
  return descriptions;
}
