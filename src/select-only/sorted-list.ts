/* Pages in an order that no index has. The gateway keeps the first rows of all candidates. */
import type { SpaceField } from '../records/model/space.js';
import type { Scan } from '../records/protocol/reads.js';
import { nil, type Tuple } from '../tarantool/msgpack.js';
import type { Ranges } from './choices.js';
import { readFew, scanAll, scanEach } from './many-ranges.js';
import { comparatorOf, compareFields } from './order.js';
import type { RangeScan } from './range-scan.js';
import { narrownessOf, rangesOf } from './ranges.js';
import type { TableReader } from './table-reader.js';
import type { Table } from './table.js';
import { canUseIndex, partOf, thenByComparatorOf } from './then-by.js';

/** With more candidates, an index of the first field is likely to fill a page sooner. */
const maxCandidates = 8_000;

export interface SortedList {
  readonly scan: Scan;
  /** Those of `order`, and of `then` or `then_by`. */
  readonly fields: readonly SpaceField[];
  readonly narrowest: Ranges;
  readonly after: Tuple | null;
  readonly before: Tuple | null;
  readonly matches: (tuple: Tuple) => boolean;
}

/** Rejects like the reader. */
export async function readSorted(reader: TableReader, list: SortedList): Promise<readonly Tuple[]> {
  const [{ table }, { scan, fields, narrowest, after, before, matches }] = [reader, list];
  const byFirst = scansByFirstField(table, list);
  if (byFirst === null) reader.limitFor(scan.filter, canUseIndex(table, scan) ? fields : fields.slice(0, 1));
  const few =
    byFirst !== null && narrownessOf(narrowest) > 0 ? await readFew(reader, narrowest, maxCandidates) : null;
  const isGrouped = few === null && byFirst !== null;
  const compare = thenByComparatorOf(table, scan, fields);
  const compareFirst = comparatorOf(
    fields.slice(0, 1).map((field) => partOf(table, field)),
    scan,
  );
  let [kept, end]: [Tuple[], Tuple | null] = [[], before];
  for await (const tuple of few ?? (isGrouped ? scanEach(reader, byFirst) : scanAll(reader, narrowest))) {
    if (isGrouped && end !== null && compareFirst(tuple, end) > 0) break;
    if ((end !== null && compare(tuple, end) >= 0) || (after !== null && compare(tuple, after) <= 0))
      continue;
    if (!matches(tuple) || kept.push(tuple) % scan.limit !== 0) continue;
    kept = kept.toSorted(compare).slice(0, scan.limit);
    end = kept.at(-1) ?? end;
  }
  return kept.toSorted(compare).slice(0, scan.limit);
}

/** The rows in the order of the first field, from its value in `after` on. Null if no index begins with it. */
function scansByFirstField(
  table: Table,
  { scan, fields: [first], after }: SortedList,
): readonly RangeScan[] | null {
  const { descending, filter, limit: wanted } = scan;
  const part = first && partOf(table, first);
  const index = table.indexes.find(
    ({ kind, parts: [leading] }) =>
      kind === 'tree' && leading?.field === part?.field && leading?.collation === part?.collation,
  );
  if (part === undefined || index === undefined) return null;
  const ranges = rangesOf(index, { space: table.space, filter });
  const scans = (descending ? ranges.toReversed() : ranges).map((range) => ({
    ...range,
    descending,
    after: null,
    wanted,
  }));
  if (after === null) return scans;
  const start = { value: after[part.field] ?? nil, isExclusive: false };
  return scans.flatMap((each) => {
    const [value] = each.prefix;
    if (value === undefined) return { ...each, [descending ? 'high' : 'low']: start };
    return (descending ? -1 : 1) * compareFields(value, start.value, part) < 0 ? [] : each;
  });
}
