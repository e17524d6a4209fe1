import type {
  Check,
  ConditionalKey,
  Constraint,
  KeyRange,
  NonEmptyFields,
  Space,
  SpaceField,
} from '../model/space.js';
import { filterOperators } from '../values/filter-operators.js';
import { listCheckedFields, parseCheck } from './declared-checks.js';
import { findLeak, getSpaceEntry } from './declared-constraints.js';
import {
  asDeclaredList,
  checkDeclaredKeys,
  isNonEmptyMap,
  type DeclaredMap,
  type ReportProblem,
} from './declared-entries.js';
import { findIndexProblem } from './declared-field.js';
import { findShardedKeyProblem } from './declared-sharding.js';
import { explainInvalidList, findAuthorProblem, hasFields } from './declared-space.js';
import type { KeyDefinitions } from './key-definition.js';
import { findFieldPositions } from './space-outline.js';

/*
 * Parses the entries of `unique` that have a condition, such as `{ fields: [code], where: { deleted_at: { is_null: true } } }`, or a
 * range, such as `{ fields: [room_id], without_overlaps: [starts_at, ends_at] }`. The nodes enforce them in
 * constraints/conditional_keys.lua, and rely on the validation here.
 */

const entryKeys = {
  fields: { type: 'any', description: 'The fields whose values must be unique.' },
  where: { type: 'any', description: 'The condition of the rows that are compared.' },
  without_overlaps: { type: 'any', description: 'The start and the end of a range.' },
} satisfies KeyDefinitions;

const rangeTypes: readonly SpaceField['type'][] = [
  'unsigned',
  'integer',
  'number',
  'double',
  'decimal',
  'date',
  'datetime',
];

const matchesAllRows: Check = { kind: 'and', checks: [] };

interface KeyContext {
  readonly space: Space;
  /** The YAML of the space. */
  readonly entry: DeclaredMap;
  readonly path: string;
  readonly report: ReportProblem;
}

/** Returns the valid keys of a space, and reports the others. `declaration` has the YAML of all spaces, by name. */
export function parseConditionalKeys(
  space: Space,
  declaration: DeclaredMap,
  report: ReportProblem,
): readonly ConditionalKey[] {
  const entry = getSpaceEntry(space, declaration);
  return asDeclaredList(entry['unique']).flatMap((given, index) => {
    const path = `spaces.${space.name}.unique[${index}]`;
    return isNonEmptyMap(given) ? (parseKey(given, { space, entry, path, report }) ?? []) : [];
  });
}

function parseKey(given: DeclaredMap, context: KeyContext): ConditionalKey | null {
  const { space, path, report } = context;
  const keys = checkDeclaredKeys(given, entryKeys, path, report);
  const hasRange = keys['without_overlaps'] !== undefined;
  const equalFields =
    hasRange && isOmitted(keys['fields']) ? [] : parseFieldList(keys['fields'], 'fields', context);
  const bounds = hasRange ? parseBounds(keys['without_overlaps'], context) : undefined;
  const where = hasRange && keys['where'] === undefined ? matchesAllRows : parseWhere(keys['where'], context);
  if (equalFields === null || bounds === null || where === null) return null;

  const range = bounds === undefined ? null : { ...bounds, equalFields };
  const fields = range === null ? equalFields : [...equalFields, range.start, range.end];
  if (!hasFields(fields)) return null;
  const testedFields = listCheckedFields(where).filter((field) => !fields.includes(field));
  const key: ConditionalKey = { fields, range, where, comparedFields: [...fields, ...testedFields] };
  const problems = [
    ...key.comparedFields.map(findIndexProblem),
    findAuthorProblem(key.comparedFields),
    range === null ? null : findRangeProblem(range, space),
    findShardedKeyProblem(equalFields, space.shardingKey),
    findNullKeyProblem(where, equalFields),
    findCollatedSearchProblem(where),
    findLeak(key.comparedFields, listCheckedFields(where)),
  ];
  for (const problem of problems) report(path, problem);
  return problems.every((problem) => problem === null) ? key : null;
}

const isOmitted = (names: unknown): boolean =>
  names === undefined || (Array.isArray(names) && names.length === 0);

function parseFieldList(
  names: unknown,
  key: string,
  { space, entry, path, report }: KeyContext,
): NonEmptyFields | null {
  const positions = findFieldPositions(names, entry);
  if (positions === null) report(`${path}.${key}`, explainInvalidList(names, entry));
  const findField = (position: number): SpaceField | undefined =>
    space.fields.find(({ index }) => index === position);
  const fields = (positions ?? []).flatMap((position) => findField(position) ?? []);
  return hasFields(fields) ? fields : null;
}

function parseBounds(names: unknown, context: KeyContext): Pick<KeyRange, 'start' | 'end'> | null {
  if (asDeclaredList(names).length !== 2) {
    context.report(
      `${context.path}.without_overlaps`,
      'must be the fields of a start and an end, such as [starts_at, ends_at]',
    );
    return null;
  }
  const [start, end] = parseFieldList(names, 'without_overlaps', context) ?? [];
  return start === undefined || end === undefined ? null : { start, end };
}

function findRangeProblem({ start, end, equalFields }: KeyRange, space: Space): string | null {
  if (space.isExisting)
    return 'cannot have without_overlaps in an existing space: another program could store an overlap, which would hide further ones from the leader';
  if (start.type !== end.type || !rangeTypes.includes(start.type))
    return `needs the same type for ${start.name} and ${end.name}: a number, date or datetime`;

  for (const bound of [start, end]) {
    if (equalFields.includes(bound)) return `has ${bound.name} in without_overlaps; remove it from fields`;
    // A generated id is not known before the row is stored, and the other values change without being given.
    if (bound.isSerial || bound.references !== null || bound.isSetOnUpdate)
      return `cannot have ${bound.name} in without_overlaps, because it is a generated id, a reference, or has on_update`;
  }
  return null;
}

/** Returns the checks that refuse an empty or reversed range in the rows that a key compares, one for each field that ends a range. */
export function listRangeChecks(keys: readonly ConditionalKey[]): readonly Constraint[] {
  const checksByEnd = new Map<SpaceField, Check[]>();
  for (const { range, where } of keys) {
    if (range === null) continue;
    const isAfterStart: Check = {
      kind: 'comparison',
      field: range.end,
      operator: 'gt',
      operand: { field: range.start },
    };
    const check: Check =
      where === matchesAllRows
        ? isAfterStart
        : { kind: 'or', checks: [isAfterStart, { kind: 'not', check: where }] };
    checksByEnd.getOrInsertComputed(range.end, () => []).push(check);
  }

  return Array.from(checksByEnd, ([end, checks]) => {
    const [first] = checks;
    const check: Check = first !== undefined && checks.length === 1 ? first : { kind: 'and', checks };
    const otherFields = listCheckedFields(check).filter((field) => field !== end);
    return { kind: 'check', name: `${end.name}.after_start`, fields: [end, ...otherFields], check };
  });
}

function parseWhere(given: unknown, { space, entry, path, report }: KeyContext): Check | null {
  const wherePath = `${path}.where`;
  if (isNonEmptyMap(given))
    return parseCheck(given, { fields: space.fields, entry, path: wherePath, report });
  report(wherePath, 'must be a filter, such as { deleted_at: { is_null: true } }');
  return null;
}

/** Finds a key that would accept every duplicate, such as `[code, deleted_at]` among the rows without `deleted_at`. */
function findNullKeyProblem(where: Check, fields: readonly SpaceField[]): string | null {
  for (const check of where.kind === 'and' ? where.checks : [where]) {
    if (check.kind !== 'comparison' || check.operator !== 'is_null' || !fields.includes(check.field))
      continue;
    const requiresNull = 'values' in check.operand && check.operand.values[0] === true;
    if (requiresNull)
      return `would accept all duplicates, because null equals nothing; remove ${check.field.name} from fields`;
  }
  return null;
}

/** A node tests one row for all rows that its index takes as equal. But of "ß" and "ss", only one contains "s". */
function findCollatedSearchProblem(check: Check): string | null {
  if (check.kind === 'not') return findCollatedSearchProblem(check.check);
  if (check.kind !== 'comparison')
    return check.checks.map(findCollatedSearchProblem).find((problem) => problem !== null) ?? null;

  const { field, operator } = check;
  const searchesText = filterOperators.some(({ name, group }) => name === operator && group === 'text');
  if (!searchesText || field.collation === null) return null;
  return `cannot test ${field.name} with ${operator}, because the field has a collation; use eq or in`;
}
