import { randomUUID } from 'node:crypto';
import { listKeysWithoutRange } from '../../records/model/conditional-keys.js';
import type { Row } from '../../records/model/row.js';
import type { NonEmptyFields, SpaceField } from '../../records/model/space.js';
import { listRelationFilters } from '../../records/query/filter.js';
import { listGuardedFields } from '../../records/query/guarded-fields.js';
import { listUpsertKeys } from '../../records/query/upserts.js';
import { TrialPassedError, type TrialWrite } from '../../records/query/write.js';
import type { Store } from '../../records/store/store.js';
import { idAdvice, type FileRow, type FileProblem } from '../read/row-file.js';
import { formatKeyNames } from './options.js';
import { sendInParts, type RowStep, type RowRefusal } from './parts.js';
import type { ImportPlan } from './plan.js';
import type { TrialSelection } from './trial-selection.js';

/*
 * Asks the database which rows of an import it would refuse. A "trial" is a write that runs all checks but stores nothing. So it
 * calls no trigger, and its rows do not see each other.
 */

interface TrialContext {
  readonly plan: ImportPlan;
  readonly store: Store;
  readonly selection: TrialSelection;
  /** True for an import from the command line, to which `transitions` do not apply. */
  readonly isByOperator: boolean;
}

/**
 * Resolves to the problems that writing the rows would have. `storedRows` has the row that each row would update, or null.
 * Rejects if the database fails for a reason that is not about the rows.
 */
export async function tryRows(
  rows: readonly FileRow[],
  storedRows: readonly (Row | null)[],
  context: TrialContext,
): Promise<readonly FileProblem[]> {
  const { plan, store, selection } = context;
  const problems: FileProblem[] = [];
  const rowSteps: RowStep[] = [];
  for (const [index, row] of rows.entries()) {
    const stored = storedRows[index] ?? null;
    const problem = findLookupProblem(plan, row, stored);
    if (problem !== null) problems.push(problem);
    else if (selection.needsTrial(row) && canBeSent(plan, row))
      rowSteps.push({ row, step: plan.buildStep(row, stored) });
  }

  const refusals = await sendInParts(rowSteps, async (write, part) => {
    await tryWrite(store, { ...write, mode: 'trial', skipsTransitions: context.isByOperator });
    for (const { row } of part) selection.recordPassed(row);
  });
  for (const refusal of refusals) {
    if (wouldRealWriteFail(refusal, context)) problems.push(explainRefusal(plan, refusal));
  }
  return problems;
}

/** Returns a problem if the stored row has another id, or if a row that can only update has no stored row. */
function findLookupProblem(plan: ImportPlan, row: FileRow, stored: Row | null): FileProblem | null {
  if (stored !== null) return plan.findIdConflict(row, stored);

  const canOnlyUpdate = !plan.isAlwaysAdded(row) && plan.omitsRequiredField(row);
  // An invalid cell also counts as an omitted field. Such a row has its problem already, and needs no second message.
  return canOnlyUpdate && row.problems.length === 0 ? plan.createNotFoundProblem(row) : null;
}

/** A row with an invalid value is tried without that value, unless the value is needed to find the stored row or its shard. */
function canBeSent(plan: ImportPlan, row: FileRow): boolean {
  const lacksUpsertKey = !plan.isAlwaysAdded(row) && plan.getKeyParts(row, plan.lookupKey) === null;
  if (lacksUpsertKey) return false;

  const { shardingKey } = plan.space;
  if (shardingKey === null) return true;
  const isMissing = (field: SpaceField) =>
    plan.requiredFields.includes(field) && plan.getValueOrFallback(row, field) === null;
  return !shardingKey.some(isMissing);
}

/** Resolves if the write passes all checks, which the store signals with TrialPassedError. */
async function tryWrite(store: Store, write: TrialWrite): Promise<void> {
  try {
    // The idempotency key does not matter, because no outcome is stored.
    await store.write(write, `trial:${randomUUID()}`, 'import');
  } catch (error) {
    if (!(error instanceof TrialPassedError)) throw error;
  }
}

/**
 * False if the refusal may be an artifact of the trial. In a trial, a row does not see the other rows of the import, and is sent without
 * its invalid values.
 */
function wouldRealWriteFail(refusal: RowRefusal, { plan, store }: TrialContext): boolean {
  const { row, step } = refusal;

  if (refusal.code === 'NOT_FOUND')
    return !refusal.fields.some((field) => plan.writesReferencedRow(row, field));

  // The import writes a parent first, and can thereby move it out of the subtree of this row.
  const constraint = plan.space.constraints.find(({ name }) => name === refusal.constraint);
  if (constraint?.kind === 'tree') return !plan.writesReferencedRow(row, constraint.fields[0]);

  const isIncomplete =
    row.problems.length > 0 || plan.requiredFields.some(({ index }) => row.values[index] === null);
  if (refusal.code === 'VIOLATED') return !isIncomplete;

  if (refusal.code === 'FORBIDDEN') {
    // A row-level rule that reads the imported space may depend on other rows of the file.
    const rules = store.listRulesOfStep(step);
    const rulesReadImportedSpace = rules
      .flatMap(listRelationFilters)
      .some(({ space }) => space === plan.space.name);
    return !isIncomplete && !rulesReadImportedSpace;
  }
  return true;
}

function explainForbiddenRow(plan: ImportPlan, { row, step }: RowRefusal): FileProblem {
  const reason = 'is not allowed: the rules do not let your token write it';
  const guardedFields = listGuardedFields(step, step.kind === 'upsert' ? 'update' : step.kind);
  const columns = guardedFields.map(({ field }) => plan.getColumnName(field));
  if (columns.length === 0) return plan.createProblem(row, [], reason);
  const note = `These columns have rules of their own, and can be the cause: ${columns.join(', ')}`;
  return plan.createProblem(row, [], `${reason}. ${note}`);
}

function explainRefusal(plan: ImportPlan, refusal: RowRefusal): FileProblem {
  const { row } = refusal;
  if (refusal.code === 'FORBIDDEN') return explainForbiddenRow(plan, refusal);

  const [field] = refusal.fields;
  if (refusal.code === 'NOT_FOUND' && field?.references != null)
    return explainMissingRow(plan, row, field, field.references);

  if (refusal.code === 'EXISTS' && refusal.constraint !== undefined) {
    const advice = plan.isAlwaysAdded(row)
      ? ''
      : '. If this file frees the range, import the rows that free it first';
    return plan.createProblem(row, refusal.fields, refusal.reason + advice);
  }

  const takenKey = findTakenKey(plan, refusal);
  if (mayBeFreedByFile(plan, refusal)) {
    const advice = 'If this file frees the value, import the rows that free it first';
    return plan.createProblem(row, takenKey ?? refusal.fields, `is already taken by another row. ${advice}`);
  }
  if (takenKey !== undefined) return explainTakenKey(plan, row, takenKey);

  // A check can refuse the missing value of a deferred reference, although the cell has a value.
  const constraint = plan.space.constraints.find(({ name }) => name === refusal.constraint);
  const isDeferred = field !== undefined && plan.listDeferredReferences(row).includes(field);
  const explanation =
    constraint?.kind === 'check' && isDeferred
      ? '. The row is first written without this reference, because the referenced row is written later'
      : '';
  return plan.createProblem(row, refusal.fields, refusal.reason + explanation);
}

/** True if an update of another row could make that row stop matching the condition of the violated key. A trial does not see that. */
function mayBeFreedByFile(plan: ImportPlan, { code, fields, row }: RowRefusal): boolean {
  if (code !== 'EXISTS' || plan.isAlwaysAdded(row)) return false;
  const names = new Set(fields.map(({ name }) => name));
  return listKeysWithoutRange(plan.space).some((key) => key.fields.some(({ name }) => names.has(name)));
}

function explainMissingRow(plan: ImportPlan, row: FileRow, field: SpaceField, target: string): FileProblem {
  const sibling = plan.siblings.get(field);
  if (sibling?.mayHaveId(plan.getValueOrFallback(row, field))) {
    const advice = field.isNullable ? 'give this row an id' : `declare ${field.name} with is_nullable: true`;
    const fact = `is in ${sibling.name}, which is imported later because the spaces refer to each other`;
    return plan.createProblem(row, [field], `${fact}: ${advice}, so that the reference can be set last`);
  }

  // The cell may have a label such as `Sales` in place of an id. Only a string field gets this far with a label: for other types, the
  // parser of the cell has already refused the label with the same advice.
  const advice = field.type === 'string' ? `: ${idAdvice}` : '';
  const searchedFile = plan.selfReferences.includes(field) ? 'this file' : sibling?.name;
  if (searchedFile !== undefined)
    return plan.createProblem(row, [field], `does not exist in ${target} or in ${searchedFile}${advice}`);
  return { ...plan.createProblem(row, [field], `does not exist in ${target}${advice}`), missingIn: target };
}

/** Returns the unique key that a row violates. Returns undefined for any other mistake, and if several keys have the reported field. */
function findTakenKey(plan: ImportPlan, { code, fields }: RowRefusal): NonEmptyFields | undefined {
  if (code !== 'EXISTS') return undefined;

  const indexes = [...plan.uniqueIndexes, ...plan.conditionalIndexes.values()];
  const candidates = indexes.filter(({ key }) => fields.some((field) => key.includes(field)));
  return candidates.length === 1 ? candidates[0]?.key : undefined;
}

function explainTakenKey(plan: ImportPlan, row: FileRow, key: NonEmptyFields): FileProblem {
  const upsertBy = formatKeyNames(key);
  const canSuggestUpsert =
    plan.upsertKey === null && listUpsertKeys(plan.space).map(formatKeyNames).includes(upsertBy);
  if (!canSuggestUpsert) return plan.createProblem(row, key, 'is already taken by another row');

  const flag = key === plan.space.key ? '--upsert' : `--by ${upsertBy}`;
  // Equal keys do not prove that two rows mean the same thing, as with two people of one name.
  const advice = `a new row needs another value. To overwrite the stored row, use ${flag}`;
  const problem = plan.createProblem(row, key, `is already taken: ${advice}`);
  return { ...problem, upsertBy };
}
