import type { SpaceField } from '../model/space.js';
import { intersectFilters, uniteFilters } from '../query/filter.js';
import { listGroupingFields } from '../query/grouping.js';
import { getPrimaryKeyOrder } from '../query/order.js';
import { needsSingleLists } from '../query/read-mode.js';
import type { Read, ReadResults, RowReadable, SharedMoment } from '../query/read.js';

/*
 * A masked field (model/derived.ts) is null in each row whose value a rule hides. Sorting or summing such a field would test that rule
 * on all rows. So the rows with a value get a read of their own, for which a node can start from the rule, or use the index of the
 * stored field. The sum of a team's salaries then takes the same time in a firm of any size.
 */

const findStoredField = ({ derivation }: SpaceField): SpaceField | undefined =>
  derivation?.kind === 'masked' ? derivation.operand : undefined;

interface SplitSource extends RowReadable {
  /** True if all reads of this source see one moment anyway, as those of a query do on one replica set. */
  readonly hasOneMoment: boolean;
}

/** The second read follows the first at once, unless it waits in a queue. */
const createMoment = (source: SplitSource): SharedMoment | undefined =>
  source.hasOneMoment ? undefined : { holdSeconds: 2 };

/** Serves a read as up to two reads of one moment. Returns null if it must stay one read, or would gain nothing. */
export function splitMaskedRead(
  read: Read,
  source: SplitSource,
): Promise<ReadResults['page' | 'groups']> | null {
  // The indexes of another program can have another order than the declaration.
  if (needsSingleLists(read.mode) || read.parent !== undefined || read.space.isExisting) return null;

  if (read.kind === 'groups') {
    const fields = listGroupingFields(read.grouping);
    const hasOnlyMaskedTotals =
      read.grouping.by.length === 0 && fields.length > 0 && fields.every(findStoredField);
    return hasOnlyMaskedTotals ? readTotals(read, source) : null;
  }
  if (read.kind !== 'page' || read.offset !== undefined || read.before !== null) return null;
  const stored = findStoredField(read.order.field);
  return stored === undefined || read.order.thenBy !== undefined ? null : readSections(read, stored, source);
}

async function readTotals(read: Read<'groups'>, source: SplitSource): Promise<ReadResults['groups']> {
  const { grouping, ...selection } = read;
  const fields = [...new Set(listGroupingFields(grouping))];
  const hasValue = uniteFilters(fields.map(({ name }) => ({ [name]: { is_null: false } })));
  // If there is only one field, that filter leaves no row with a hidden value.
  const unmask = (field: SpaceField) => (fields.length === 1 ? (findStoredField(field) ?? field) : field);
  const totals = {
    sum: grouping.sum.map(unmask),
    min: grouping.min.map(unmask),
    max: grouping.max.map(unmask),
  };
  const filter = intersectFilters([read.filter, hasValue]);
  const totalsRead = { ...read, filter, grouping: { ...grouping, ...totals } };
  if (grouping.ignoresCounts === true) return source.read(totalsRead);

  // The count includes the rows with hidden values.
  const sharedMoment = createMoment(source);
  const groups = await source.read({ ...totalsRead, sharedMoment });
  const count = await source.read({ ...selection, kind: 'count', sharedMoment });
  return groups.map((group) => {
    const { by, sum, average, min, max } = group;
    // A join in the gateway has no moment, so rows can be removed between its two reads.
    return { by, count: Math.max(count, group.count), sum, average, min, max };
  });
}

/** In ascending order, a list has the section of the nulls, sorted by id, and then the section of the values. */
async function readSections(
  read: Read<'page'>,
  stored: SpaceField,
  source: SplitSource,
): Promise<ReadResults['page']> {
  const { space, filter, order, after, limit } = read;
  const isAfterNull = after?.[0] === null;
  const nulls: Read<'page'> = {
    ...read,
    filter: intersectFilters([filter, { [order.field.name]: { is_null: true } }]),
    order: getPrimaryKeyOrder(space),
    after: isAfterNull ? after.slice(1) : null,
  };
  const values: Read<'page'> = {
    ...read,
    filter: intersectFilters([filter, { [order.field.name]: { is_null: false } }]),
    order: { ...order, field: stored, parts: [stored, ...space.key] },
    after: isAfterNull ? null : after,
  };

  const [first, second] = read.descending ? [values, nulls] : [nulls, values];
  const isCursorInSecond = second.after !== null;
  if (isCursorInSecond) return source.read(second);
  const { sharedMoment = createMoment(source) } = read;
  const page = await source.read({ ...first, sharedMoment });
  if (page.rows.length === limit) return page;

  // In a join in the gateway, a row can have changed its section between the two reads.
  const ids = new Set(page.rows.map(({ id }) => id));
  const { rows } = await source.read({ ...second, sharedMoment });
  return { ...page, rows: [...page.rows, ...rows.filter(({ id }) => !ids.has(id))].slice(0, limit) };
}
