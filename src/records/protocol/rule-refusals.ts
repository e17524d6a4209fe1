import { formatRuleNames } from '../model/field-paths.js';
import { findExpiryRulePath } from '../model/implied-rules.js';
import { decideRule, listTestedFieldNames, type Permissions } from '../model/rule.js';
import { findRulePath, type Space, type SpaceField } from '../model/space.js';
import { listGuardedFields, type GuardedField } from '../query/guarded-fields.js';
import {
  listGivenFields,
  listRuleKinds,
  listWriteRulePaths,
  type StepKind,
  type WriteStep,
} from '../query/write.js';

/*
 * Explains why row-level rules have refused a step. The explanation depends only on the declaration, the input and the caller's permissions.
 * It never tells which rule has failed: that would tell which rules have passed, and these can test hidden rows. For example, a caller
 * who may move no message could find out which hidden channels match the rule `update` of the space.
 */

export interface RuleRefusal {
  /** Completes a message such as "Message 7 violates a row-level rule". */
  readonly explanation: string;
  /** The fields of the input whose own rules can have refused the step. */
  readonly guardedFields: readonly SpaceField[];
}

interface RefusalContext {
  /** Decides which rules have applied to an upsert. */
  readonly isNewRow: boolean;
  readonly permissions: Permissions;
}

export function explainRuleRefusal(step: WriteStep, { isNewRow, permissions }: RefusalContext): RuleRefusal {
  const { space } = step;
  // Only an upsert has two kinds of rules: for updating, then for adding.
  const position = step.kind === 'upsert' && isNewRow ? 1 : 0;
  const kind = listRuleKinds(step.kind)[position] ?? step.kind;
  const writePaths = listWriteRulePaths(step)[position] ?? [];
  const canRefuse = (path: string) => decideRule(space.rules.get(path) ?? false, permissions) !== true;

  const guardedInputs = listGuardedFields(step, kind);
  const fieldPaths = guardedInputs.flatMap(({ rulePaths }) => rulePaths);
  const rowPaths = [findRulePath(space, 'read'), ...writePaths]
    .filter((path) => path !== null)
    .filter((path) => !fieldPaths.includes(path) && canRefuse(path));
  const suspects = guardedInputs
    .map((guarded) => ({ ...guarded, rulePaths: guarded.rulePaths.filter(canRefuse) }))
    .filter(({ rulePaths, implied }) => rulePaths.length > 0 || implied !== null);

  const guardedFields = suspects.map(({ field }) => field);
  if (suspects.length > 0)
    return { explanation: describeFieldRules(suspects, { rowPaths, space, kind }), guardedFields };
  // The permissions of a retry can differ from those of the refused attempt.
  if (rowPaths.length === 0) return { explanation: '', guardedFields };
  return {
    explanation: `: it must match ${formatRuleNames(rowPaths, space)}${hintAtBefore(step, rowPaths)}`,
    guardedFields,
  };
}

function describeFieldRules(
  suspects: readonly GuardedField[],
  {
    rowPaths,
    space,
    kind,
  }: { readonly rowPaths: readonly string[]; readonly space: Space; readonly kind: StepKind },
): string {
  const requirements = suspects.flatMap((suspect) => listRequirements(suspect, { space, kind }));
  const sentences = [`: ${requirements.join('; ')}`];

  // An unchanged time of expiry is always allowed.
  const alwaysTested = suspects.filter(
    ({ rulePaths, implied }) => rulePaths.length > 0 || implied === 'claim',
  );
  const optionalNames = alwaysTested
    .filter(({ canBeOmitted }) => canBeOmitted)
    .map(({ field }) => field.graphqlName);
  if (optionalNames.length > 0)
    sentences.push(
      `The rule of a field applies even to an unchanged or default value, so leave ${optionalNames.join(' and ')} out of the input unless you may set ${optionalNames.length > 1 ? 'them' : 'it'}`,
    );

  // Only an upsert needs a field for an update.
  const neededNames = alwaysTested
    .filter(({ canBeOmitted }) => !canBeOmitted)
    .map(({ field }) => field.graphqlName)
    .join(' and ');
  if (kind === 'update' && neededNames !== '')
    sentences.push(
      `An upsert needs ${neededNames} even for a stored row, so send an update instead, without ${neededNames}`,
    );
  if (rowPaths.length > 0) sentences.push(`The row must also match ${formatRuleNames(rowPaths, space)}`);
  return sentences.join('. ');
}

function listRequirements(
  { field, rulePaths, implied }: GuardedField,
  { space, kind }: { readonly space: Space; readonly kind: StepKind },
): readonly string[] {
  const name = field.graphqlName;
  const requirements: string[] = [];
  if (rulePaths.length > 0)
    requirements.push(`to give ${name}, it must match ${formatRuleNames(rulePaths, space)}`);
  if (implied === 'claim') {
    const where = kind === 'update' ? ", and only in a row that is not another user's" : '';
    requirements.push(`${name} takes only the claim ${field.preset} of the token${where}`);
  }
  const expiryRulePath = implied === 'removal' ? findExpiryRulePath(space) : null;
  if (expiryRulePath !== null)
    requirements.push(
      `to expire sooner by ${name}, it must match ${formatRuleNames([expiryRulePath], space)}`,
    );
  return requirements;
}

/** `before` helps only if the step changes a field that the rule `update` tests. */
function hintAtBefore(step: WriteStep, rowPaths: readonly string[]): string {
  const { space } = step;
  const path = findRulePath(space, 'update');
  if (path === null || space.updateCases !== null || !rowPaths.includes(path)) return '';

  const testedNames = listTestedFieldNames(space.rules.get(path) ?? true);
  const stampedFields = space.fields.filter(({ updateClaim }) => updateClaim !== null);
  const changedFields = [...listGivenFields(step), ...stampedFields];
  if (!changedFields.some(({ name }) => testedNames.includes(name))) return '';
  return ', before and after the change; update: { before: … } would test only the stored row';
}
