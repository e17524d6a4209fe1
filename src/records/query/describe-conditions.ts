import { everyRow, type RowFilter } from './filter.js';

/** Lists the fields and operators of a filter without their operands, such as `salary gte` or `authors.name eq`. */
export function describeConditions(filter: RowFilter): readonly string[] {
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
