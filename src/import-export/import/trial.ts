import { randomUUID } from 'node:crypto';
import type { Row } from '../../records/model/row.js';
import type { Fields, SpaceField } from '../../records/model/space.js';
import { relationsIn } from '../../records/query/filter.js';
import { upsertKeysOf } from '../../records/query/upserts.js';
import { TrialPassedError, type Write } from '../../records/query/write.js';
import type { Store } from '../../records/store/store.js';
import { idAdvice, type FileRow, type Problem } from '../read/row-file.js';
import { namesOf } from './options.js';
import { sendInParts, type Item, type Mistake, type Refusal } from './parts.js';
import type { Plan } from './plan.js';

/*
 * Asks the leader which rows it would refuse. A trial passes the checks of a write and stores nothing. So it calls no trigger, and
 * its rows do not see each other.
 */

interface Scope {
  readonly plan: Plan;
  readonly store: Store;
  /** True if the space had no rows when the check began. */
  readonly isEmpty: boolean;
}

/** `stored` has the row that each one would update, or null. Rejects like `Store.write`, except for what is wrong with a row. */
export async function tryRows(
  rows: readonly FileRow[],
  stored: readonly (Row | null)[],
  scope: Scope,
): Promise<readonly Problem[]> {
  const { plan, store } = scope;
  const problems: Problem[] = [];
  const items: Item[] = [];
  for (const [at, row] of rows.entries()) {
    const target = stored[at] ?? null;
    const contradiction = target && plan.contradictionOf(row, target);
    const lacksTarget = target === null && !plan.isNew(row) && plan.omittedIn(row).length > 0;
    if (contradiction !== null) problems.push(contradiction);
    else if (lacksTarget && row.problems.length === 0) problems.push(plan.notFound(row));
    else if (canBeSent(plan, row)) items.push({ row, step: plan.stepAgainst(row, target) });
  }
  if (!canBeRefused(scope)) return problems;
  const refusals = await sendInParts(items, (write) => tryWrite(store, write));
  const certain = refusals.filter((refusal) => isCertain(refusal, scope));
  return [...problems, ...certain.map((refusal) => explain(plan, refusal))];
}

/** A row with an invalid value is tried without that value, unless the nodes need it to find the row. */
function canBeSent(plan: Plan, row: FileRow): boolean {
  if (!plan.isNew(row) && plan.partsOf(row, plan.by ?? plan.space.key) === null) return false;
  const isLacking = (field: SpaceField) => plan.required.includes(field) && plan.valueOf(row, field) === null;
  return plan.space.shardingKey?.some(isLacking) !== true;
}

const canBeRefused = ({ plan: { space }, isEmpty }: Scope): boolean =>
  !isEmpty || space.hasRules || space.fields.some(({ references }) => references !== null);

async function tryWrite(store: Store, write: Write): Promise<void> {
  try {
    await store.write({ ...write, digest: 'trial', isTrial: true }, `trial:${randomUUID()}`, 'import');
  } catch (error) {
    if (!(error instanceof TrialPassedError)) throw error;
  }
}

/** False if the refusal can be due to what the trial lacks: other rows of the file, or an invalid value of this row. */
function isCertain(refusal: Refusal, { plan, store }: Scope): boolean {
  if (!('mistake' in refusal)) return true;
  const { row, step, mistake } = refusal;
  if (mistake.code === 'NOT_FOUND') {
    const refersToFile = (field: SpaceField) =>
      plan.links.includes(field) && plan.ids.lineOf([plan.valueOf(row, field)]) !== null;
    return !mistake.fields.some(refersToFile);
  }
  if (mistake.code !== 'FORBIDDEN') return true;
  const isIncomplete =
    row.problems.length > 0 || plan.required.some(({ index }) => row.values[index] === null);
  const rules = [store.ruleOfStep(step, 'add'), store.ruleOfStep(step, 'update')];
  const relatesToOwnSpace = rules.flatMap(relationsIn).some(({ space }) => space === plan.space.name);
  return !isIncomplete && !relatesToOwnSpace;
}

function explain(plan: Plan, refusal: Refusal): Problem {
  const { row } = refusal;
  if ('limit' in refusal) return { line: row.line, column: null, message: refusal.limit.message };
  const { mistake } = refusal;
  const [field] = mistake.fields;
  if (mistake.code === 'FORBIDDEN')
    return plan.problemOf(row, [], 'is not allowed: the rules do not let your token write it');
  if (mistake.code === 'NOT_FOUND' && field?.references != null) {
    const place = plan.links.includes(field) ? `${field.references} or in this file` : field.references;
    const advice = field.type === 'string' ? `: ${idAdvice}` : '';
    return plan.problemOf(row, [field], `does not exist in ${place}${advice}`);
  }
  const key = findTakenKey(plan, mistake);
  return key === undefined
    ? plan.problemOf(row, mistake.fields, mistake.reason)
    : explainTaken(plan, row, key);
}

/** Undefined for another mistake, and if several unique keys have its field. */
function findTakenKey(plan: Plan, { code, fields }: Mistake): Fields | undefined {
  const candidates = plan.indexes.filter(({ key }) => fields.some((field) => key.includes(field)));
  return code === 'EXISTS' && candidates.length === 1 ? candidates[0]?.key : undefined;
}

function explainTaken(plan: Plan, row: FileRow, key: Fields): Problem {
  const upsertBy = namesOf(key);
  if (plan.by !== null || !upsertKeysOf(plan.space).map(namesOf).includes(upsertBy))
    return plan.problemOf(row, key, 'is already taken by another row');
  const flag = key === plan.space.key ? '--upsert' : `--by ${upsertBy}`;
  return { ...plan.problemOf(row, key, `is already taken: to update its row, use ${flag}`), upsertBy };
}
