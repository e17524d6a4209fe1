import { GraphQLError } from 'graphql';
import { withClientMessage } from '../../base/errors.js';
import { formatIndexDeclaration } from '../model/errors.js';
import type { Space, SpaceField } from '../model/space.js';
import { everyRow, flattenAnd } from '../query/filter.js';
import type { Read, ReadResults } from '../query/read.js';

/** The largest offset that the gateway applies itself. It equals the number of rows that a linearizable list may examine. */
export const maxSkippedRows = 10_000;

/**
 * Serves a page whose offset no index can apply: reads the skipped rows too, and drops them. Rejects like
 * `readPage`, or with LIMIT_EXCEEDED if the offset is too large.
 */
export async function skipRows(
  { offset = 0, ...read }: Read<'page'>,
  readPage: (read: Read<'page'>) => Promise<ReadResults['page']>,
  { isSelectOnly = false }: { readonly isSelectOnly?: boolean | undefined },
): Promise<ReadResults['page']> {
  if (offset > maxSkippedRows) {
    const canNodeSkip = !isSelectOnly && read.space.shardingKey === null;
    const { declaration, order } = canNodeSkip ? adviseOnIndex(read) : {};
    const message = `This list must read the rows that it skips, so its offset may be ${maxSkippedRows} at most: page with after, reverse the order, or narrow the filter`;
    const error = new GraphQLError(message + formatSteps([declaration, order]), {
      extensions: { code: 'LIMIT_EXCEEDED', limit: 'offset', max: maxSkippedRows },
    });
    throw declaration === undefined ? error : withClientMessage(error, message);
  }

  const page = await readPage({ ...read, limit: offset + read.limit });
  return { ...page, rows: page.rows.slice(offset) };
}

/** Returns a sentence to append to the message. Empty without steps. */
function formatSteps(steps: readonly (string | undefined)[]): string {
  const text = steps.filter((step) => step !== undefined).join(', and ');
  return text && `. From Tarantool 3.3 on, an index of memtx can skip the rows: ${text}`;
}

/** The steps that would let an index apply the offset. Both are absent if no further index or other order helps. */
interface IndexAdvice {
  /** What the operator must declare. */
  readonly declaration?: string | undefined;
  /** How the client must sort. */
  readonly order?: string | undefined;
}

function adviseOnIndex(read: Read<'page'>): IndexAdvice {
  const { space, order } = read;
  const tested = classifyTestedFields(read);
  const hasMixedDirections = order.thenBy?.some(({ isReversed }) => isReversed) === true;
  if (tested === null || hasMixedDirections) return {};

  const { fixed, ranged } = tested;
  const sorted = order.parts.filter((field) => !fixed.includes(field));
  const needsOtherOrder = ranged !== undefined && ranged !== sorted[0];
  const fields = withoutTrailingKey([...fixed, ...(needsOtherOrder ? [ranged] : sorted)], space);

  const index = { fields: fields.map(({ name }) => name), is_order: fields.length > 1 };
  const declaration = `declare ${formatIndexDeclaration(index)} in the space ${space.renamedTo ?? space.name} of config.yaml`;
  return {
    declaration: isDeclaredIndex(fields, fixed, space) ? undefined : declaration,
    order: needsOtherOrder ? `sort by ${ranged.graphqlName}` : undefined,
  };
}

/** The operators whose matches are ranges of an index: `is_interval` in read/conditions.lua. */
const intervalOperators = new Set(['eq', 'in', 'gt', 'gte', 'lt', 'lte', 'starts_with', 'is_null']);

/** Returns the fields that must have one value, and the field with a range. Null if no index can enforce the filter and the rule. */
function classifyTestedFields({ space, filter, rule = everyRow }: Read<'page'>) {
  const parts = [filter, rule].flatMap(flattenAnd);
  const hasClauses = parts.some(
    ({ $or, $not, $related, $search }) => ($or ?? $not ?? $related ?? $search) !== undefined,
  );
  if (hasClauses) return null;

  const fixed: SpaceField[] = [];
  let ranged: SpaceField | undefined;
  for (const field of space.fields) {
    const conditions = parts.flatMap((part) => Object.entries(part[field.name] ?? {}));
    if (conditions.length === 0) continue;
    if (conditions.some(([operator]) => !intervalOperators.has(operator))) return null;

    const hasOneValue = conditions.some(
      ([operator, operand]) => operator === 'eq' || (Array.isArray(operand) && operand.length === 1),
    );
    if (hasOneValue) fixed.push(field);
    else if (ranged === undefined && field.collation === null) ranged = field;
    else return null;
  }
  return { fixed, ranged };
}

/** Returns the fields that declare an index. Each index ends in the rest of the primary key by itself. */
function withoutTrailingKey(fields: readonly SpaceField[], { key }: Space): readonly SpaceField[] {
  const columns = [...new Set([...fields, ...key])];
  const impliesRest = (length: number): boolean => {
    const implied = [...new Set([...columns.slice(0, length), ...key])];
    return columns.every((field, index) => field === implied[index]);
  };
  return columns.slice(0, [...columns.keys()].find(impliesRest));
}

/** True if the space has an index of these fields. The `fixed` fields at its start can have any order. */
function isDeclaredIndex(fields: readonly SpaceField[], fixed: readonly SpaceField[], space: Space): boolean {
  if (fields.length <= 1) return fields.every(({ isIndexed }) => isIndexed);
  const fitsAt = (field: SpaceField, position: number): boolean =>
    position < fixed.length ? fixed.includes(field) : field === fields[position];
  return [...space.indexes, ...space.unique].some(
    (index) => index.length === fields.length && index.every(fitsAt),
  );
}
