import { matchesCondition } from '../../records/model/conditional-keys.js';
import { explainViolation } from '../../records/model/constraint-texts.js';
import { listFieldUpdateRulePaths } from '../../records/model/implied-rules.js';
import { toAllRowsPermissions } from '../../records/model/permissions.js';
import { isCombination, listSubrules, type Rule } from '../../records/model/rule.js';
import {
  findField,
  isRequired,
  type SpaceField,
  type Space,
  type Constraint,
} from '../../records/model/space.js';
import type { FileJob } from '../file-job.js';
import { UnreadableFileError, type FileProblem, type FileRow } from '../read/row-file.js';
import { indexFileBy, type FileLookup } from './file-lookup.js';
import type { ImportPlan } from './plan.js';
import { createKeyNormalizer } from './stored-rows.js';

/* The checks of references to rows that are only in a file so far. A trial on the nodes cannot see such rows. */

/** Returns a function that resolves to the problems of the rows that contradict their referenced lines in the fields of `same`. */
export function createSameCheck(plan: ImportPlan, constraint: Constraint) {
  const [reference, ...sharedFields] = constraint.fields;
  const target = plan.selfReferences.includes(reference) ? plan : plan.siblings.get(reference)?.getRows();
  const normalizers = sharedFields.map(createKeyNormalizer);
  const lookups = new Map<SpaceField, FileLookup<readonly (string | null | undefined)[]>>();

  /** A value that the file does not give is unknown if it can come from a stored row or from a token. */
  const readSharedValues = ({ values }: FileRow, space: Space) =>
    sharedFields.map(({ name }, position) => {
      const field = findField(name, space);
      const given = values[field.index];
      const value = given === undefined ? field.initial : given;
      const isUnknown =
        value === null && (plan.upsertKey !== null || field.preset !== null || isRequired(space, field));
      return isUnknown ? undefined : normalizers[position]?.([value ?? field.default]);
    });

  return async (row: FileRow): Promise<readonly FileProblem[]> => {
    const label = row.labels?.find((each) => each.target.reference === reference);
    const value = label?.value ?? plan.getValueOrFallback(row, reference);
    if (target === undefined || value === null || row.problems.length > 0) return [];

    const field = label?.target.field ?? target.space.key[0];
    const lookUp =
      lookups.get(field) ??
      (await indexFileBy(field, target.file.rows(), (other) => readSharedValues(other, target.space)));
    lookups.set(field, lookUp);

    const expected = lookUp(value) ?? [];
    const differs = readSharedValues(row, plan.space).some(
      (own, position) => own !== undefined && expected[position] !== undefined && own !== expected[position],
    );
    return differs
      ? [plan.createProblem(row, [reference], explainViolation(constraint, reference, 'new'))]
      : [];
  };
}

/**
 * Returns a function that resolves to the line of a row's parent in a tree, for a row whose reference is pending: it names that parent
 * by a label, and the file has no id for the parent.
 */
export function createPendingParentLookup(plan: ImportPlan) {
  const lookups = new Map<SpaceField, FileLookup<number>>();
  return async ({ labels }: FileRow): Promise<number | undefined> => {
    const label = labels?.find(({ target }) => target.reference.isTree);
    if (label === undefined) return undefined;

    const { field } = label.target;
    const lookUp = lookups.get(field) ?? (await indexFileBy(field, plan.file.rows(), ({ line }) => line));
    lookups.set(field, lookUp);
    return lookUp(label.value);
  };
}

/** True if a rule can allow more for the placeholder of a reference than for its value. A null that is only followed allows less. */
function canPlaceholderGrant(reference: SpaceField, { space, context }: FileJob): boolean {
  function canGrant(rule: Rule, spaceName: string, isNegated: boolean): boolean {
    if (typeof rule === 'boolean' || rule.kind === 'permission') return false;
    if (isCombination(rule))
      return listSubrules(rule).some((part) => canGrant(part, spaceName, isNegated || rule.kind === 'not'));
    if (rule.kind === 'relation' && canGrant(rule.rule, rule.space, isNegated)) return true;

    const owner = rule.kind === 'relation' && rule.isList ? rule.space : spaceName;
    const fieldName = rule.kind === 'relation' ? rule.by : rule.field;
    if (owner !== (space.renamedTo ?? space.name) || fieldName !== reference.name) return false;
    return rule.kind === 'condition' || isNegated || !reference.isNullable;
  }
  return context.spaces.some(({ name, rules }) =>
    [...rules.values()].some((rule) => canGrant(rule, name, false)),
  );
}

/** True if a rule for the updates of a reference can refuse the last pass of this caller, which replaces the placeholder by an update. */
const canPlaceholderRemain = (reference: SpaceField, { context }: FileJob): boolean =>
  listFieldUpdateRulePaths(reference)
    .filter((path) => path !== reference.writeRule)
    .flatMap(toAllRowsPermissions)
    .some((name) => !context.identity.permissions.has(name));

/** A placeholder can put a new row into a unique key with a condition, such as "among the rows without this reference". */
function assertUniqueMeanwhile(plan: ImportPlan, row: FileRow): void {
  const placeholders = plan.listPlaceholders(row);
  if (placeholders.length === 0) return;

  const meanwhile = { ...row, values: plan.buildAddOrUpsert(row).values };
  for (const [key, index] of plan.conditionalIndexes) {
    const field = placeholders.find((placeholder) => key.comparedFields.includes(placeholder));
    const keyParts = plan.getKeyParts(meanwhile, index.key);
    if (field === undefined || keyParts === null || !matchesCondition(key, meanwhile.values)) continue;

    const firstLine = index.add(keyParts, row.line);
    if (firstLine === row.line) continue;
    const names = index.key.map((keyField) => plan.getColumnName(keyField)).join(' and ');
    const reason = `can only be set after the row is added, and until then its ${names} would be a duplicate of line ${firstLine}: import the rows before you declare this unique key`;
    throw new UnreadableFileError([plan.createProblem(row, [field], reason)]);
  }
}

/**
 * @throws UnreadableFileError if a new row needs a placeholder, and a row-level rule could show the row to other users meanwhile, or
 * could keep the import from replacing the placeholder; or if it would be a duplicate meanwhile
 */
export function assertSafePlaceholders(plan: ImportPlan, row: FileRow, job: FileJob): void {
  assertUniqueMeanwhile(plan, row);
  const isUnsafe = (reference: SpaceField) =>
    canPlaceholderGrant(reference, job) || canPlaceholderRemain(reference, job);
  const field = plan.listPlaceholders(row).find(isUnsafe);
  if (field === undefined) return;

  const advice = row.pendingReferences?.includes(field)
    ? 'give the referenced row an id, or import it first'
    : 'break the cycle with another value, and then correct that value with --upsert';
  const reason = `can only be set after the row is added, but a row-level rule depends on it: ${advice}`;
  throw new UnreadableFileError([plan.createProblem(row, [field], reason)]);
}
