import { fits, Row } from '../model/row.js';
import { findSpace, type Space, type SpaceField } from '../model/space.js';
import {
  endsOf,
  everyRow,
  matcherOf,
  noRow,
  relationsIn,
  type Related,
  type RowFilter,
} from '../query/filter.js';
import type { ReadMode } from '../query/read-mode.js';
import { firstRows, rowById, type Readable } from '../query/read.js';
import type { StoredValue } from '../values/stored-value.js';
import { findCollated, findDoubts, settleDoubts, type Collated } from './collated-conditions.js';
import type { TextJudge } from './text-judge.js';

/* Tests the filter of a rule on a row that the gateway has: for its fields, and for changes. */

export interface TestScope {
  readonly spaces: readonly Space[];
  /** Applies no rules of its own: inside a rule, no other applies. */
  readonly source: Readable;
  readonly mode: ReadMode;
  readonly judge: TextJudge;
}

/** A promise only if a node must be asked, such as for the rows of a relation, which are read now. */
export function testRow(
  space: Space,
  filter: RowFilter,
  row: Row,
  scope: TestScope,
): boolean | Promise<boolean> {
  if (filter === everyRow || filter === noRow) return filter === everyRow;
  const { relations } = compile(space, filter);
  if (relations.length === 0) return matchRow(row, { space, filter }, scope.judge);
  const solving = relations.map(async (related) =>
    (await isRelated(space, related, row, scope)) ? [related] : [],
  );
  return Promise.all(solving).then((holding) =>
    matchRow(row, { space, filter, holding: new Set(holding.flat()) }, scope.judge),
  );
}

interface Match {
  readonly space: Space;
  readonly filter: RowFilter;
  /** The relations of the filter that the row has. Required if the filter has any. */
  readonly holding?: ReadonlySet<Related>;
}

/** Tests a row with the result that a node would have. A promise only if a node must compare a text. */
export function matchRow(
  row: Row,
  { space, filter, holding }: Match,
  judge: TextJudge,
): boolean | Promise<boolean> {
  const { matches, collated } = compile(space, filter);
  const doubts = findDoubts(collated, row);
  if (doubts.length === 0) return matches(row, holding);
  return settleDoubts(filter, doubts, judge(space)).then((settled) =>
    matcherOf(space, settled)(row, holding),
  );
}

/** The value by which a row is related to others. Null relates to nothing, and so does a value of another type. */
export const linkOf = (row: Row, field: SpaceField): StoredValue =>
  fits(Row.readOrDefault(row, field), field) ? Row.idPart(row, field) : null;

/** Resolves to true if a related row matches now. */
export async function isRelated(
  space: Space,
  related: Related,
  row: Row,
  { spaces, source, mode }: TestScope,
) {
  const other = findSpace(related.space, spaces);
  const [near, far] = endsOf(space, related, other);
  const [value, rule] = [linkOf(row, near), related.filter];
  if (value === null) return false;
  if (!related.is_list) return (await source.read({ ...rowById(other, value, mode), rule })) !== null;
  const { rows } = await source.read(
    firstRows({ space: other, filter: { [far.name]: { eq: value } }, rule, mode }, 1),
  );
  return rows.length > 0;
}

interface Compiled {
  readonly matches: ReturnType<typeof matcherOf>;
  readonly relations: readonly Related[];
  readonly collated: readonly Collated[];
}

const compiled = new WeakMap<RowFilter, Compiled>();

/** Once for each filter, which belongs to one space. */
export function compile(space: Space, filter: RowFilter): Compiled {
  const known = compiled.get(filter) ?? {
    matches: matcherOf(space, filter),
    relations: relationsIn(filter),
    collated: findCollated(space, filter),
  };
  compiled.set(filter, known);
  return known;
}
