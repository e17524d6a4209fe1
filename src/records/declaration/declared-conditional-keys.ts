import type { Check, ConditionalKey, NonEmptyFields, Space, SpaceField } from '../model/space.js';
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
import { explainInvalidList, findAuthorProblem } from './declared-space.js';
import type { KeyDefinitions } from './key-definition.js';
import { findFieldPositions } from './space-outline.js';

/*
 * Parses the entries of `unique` that have a condition, such as `{ fields: [code], where: { deleted_at: { is_null: true } } }`. The nodes
 * enforce them in constraints/conditional_keys.lua, and rely on the validation of the condition here.
 */

const entryKeys = {
  fields: { type: 'any', description: 'The fields whose values must be unique.' },
  where: { type: 'any', description: 'The condition of the rows that are compared.' },
} satisfies KeyDefinitions;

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
  const fields = parseKeyFields(keys['fields'], context);
  const where = parseWhere(keys['where'], context);
  if (fields === null || where === null) return null;

  const testedFields = listCheckedFields(where).filter((field) => !fields.includes(field));
  const key: ConditionalKey = { fields, where, comparedFields: [...fields, ...testedFields] };
  const problems = [
    ...key.comparedFields.map(findIndexProblem),
    findAuthorProblem(key.comparedFields),
    findShardedKeyProblem(fields, space.shardingKey),
    findNullKeyProblem(where, fields),
    findCollatedSearchProblem(where),
    findLeak(key.comparedFields, listCheckedFields(where)),
  ];
  for (const problem of problems) report(path, problem);
  return problems.every((problem) => problem === null) ? key : null;
}

function parseKeyFields(names: unknown, { space, entry, path, report }: KeyContext): NonEmptyFields | null {
  const positions = findFieldPositions(names, entry);
  if (positions === null) report(`${path}.fields`, explainInvalidList(names, entry));
  const findField = (position: number): SpaceField | undefined =>
    space.fields.find(({ index }) => index === position);
  const [first, ...others] = (positions ?? []).flatMap((position) => findField(position) ?? []);
  return first === undefined ? null : [first, ...others];
}

function parseWhere(given: unknown, { space, entry, path, report }: KeyContext): Check | null {
  const wherePath = `${path}.where`;
  if (isNonEmptyMap(given))
    return parseCheck(given, { fields: space.fields, entry, path: wherePath, report });
  report(wherePath, 'must be a filter, such as { deleted_at: { is_null: true } }');
  return null;
}

/** Finds a key that would accept every duplicate, such as `[code, deleted_at]` among the rows without `deleted_at`. */
function findNullKeyProblem(where: Check, fields: NonEmptyFields): string | null {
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
