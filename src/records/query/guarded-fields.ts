import { isTakenFromParent } from '../model/constraints.js';
import { findExpiryRulePath, takesOnlyItsClaim } from '../model/implied-rules.js';
import { isRequired, type SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import { listGivenFieldRulePaths, listGivenFields, type StepKind, type WriteStep } from './write.js';

/** A field in the input of a step for which the row must match further rules. */
export interface GuardedField {
  readonly field: SpaceField;
  readonly rulePaths: readonly string[];
  /** What the field demands by an implied rule: model/implied-rules.ts. */
  readonly implied: 'claim' | 'removal' | null;
  /** False if the step needs the field: a new row requires it, or an upsert finds its row by it. */
  readonly canBeOmitted: boolean;
}

/** True for a field that a child row gets from its parent, so that its input lacks the field. */
function comesFromParent(step: WriteStep, field: SpaceField): boolean {
  if (step.parent === undefined || !('values' in step)) return false;
  if (field.name === step.parent.field.name) return true;
  const givenValues = step.given ?? step.values;
  return givenValues[field.index] == null && isTakenFromParent(step.space, field, step.parent.field);
}

/** Lists the fields that a step gives, and that take only their claim. For an upsert, `kind` tells whether it updates or adds its row. */
export function listGivenPresets(step: WriteStep, kind: StepKind): readonly SpaceField[] {
  const { space } = step;
  if (space.fields.every(({ preset }) => preset === null)) return [];

  const presets = listGivenFields(step).filter((field) => takesOnlyItsClaim(space, field));
  if (!('values' in step)) return presets;
  if (step.kind === 'upsert' && kind === 'update') return presets.filter(({ name }) => name in step.changes);
  // In a new row, null stands for the claim.
  const givenValues = step.given ?? step.values;
  return presets.filter((field) => givenValues[field.index] != null || comesFromParent(step, field));
}

/** Returns the time at which a step lets a stored row expire, if an earlier time needs the right to remove the row. Otherwise null. */
export function findNewExpiry(step: WriteStep): StoredValue {
  const { space } = step;
  if (space.expires === null || findExpiryRulePath(space) === null || !('changes' in step)) return null;
  return step.changes[space.expires.name] ?? null;
}

/** Lists the input fields whose rules apply to a step. For an upsert, `kind` tells whether it updates or adds its row. */
export function listGuardedFields(step: WriteStep, kind: StepKind): readonly GuardedField[] {
  const { space } = step;
  const inputFields = listGivenFields(step).filter((field) => !comesFromParent(step, field));
  const presets = listGivenPresets(step, kind);
  const expiryField = kind === 'update' && findNewExpiry(step) !== null ? space.expires : null;
  const findImplied = (field: SpaceField): GuardedField['implied'] => {
    if (presets.includes(field)) return 'claim';
    return field === expiryField ? 'removal' : null;
  };

  return inputFields.flatMap((field) => {
    const rulePaths = listGivenFieldRulePaths(step, field, kind).filter(
      (path) => space.rules.get(path) !== true,
    );
    const implied = findImplied(field);
    if (rulePaths.length === 0 && implied === null) return [];

    const isUpsertKey = step.kind === 'upsert' && step.by.includes(field);
    const isNeededByNewRow = 'values' in step && isRequired(space, field);
    return { field, rulePaths, implied, canBeOmitted: !isUpsertKey && !isNeededByNewRow };
  });
}
