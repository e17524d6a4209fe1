import { isTakenFromParent } from '../model/constraints.js';
import { isRequired, type SpaceField } from '../model/space.js';
import { listGivenFieldRulePaths, listGivenFields, type StepKind, type WriteStep } from './write.js';

/** A field in the input of a step that has a `write` or `update` rule of its own. */
export interface GuardedField {
  readonly field: SpaceField;
  readonly rulePaths: readonly string[];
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

/** Lists the input fields whose rules apply to a step. For an upsert, `kind` tells whether it updates or adds its row. */
export function listGuardedFields(step: WriteStep, kind: StepKind): readonly GuardedField[] {
  const { space } = step;
  const inputFields = listGivenFields(step).filter((field) => !comesFromParent(step, field));
  return inputFields.flatMap((field) => {
    const rulePaths = listGivenFieldRulePaths(step, field, kind).filter(
      (path) => space.rules.get(path) !== true,
    );
    if (rulePaths.length === 0) return [];

    const isUpsertKey = step.kind === 'upsert' && step.by.includes(field);
    const isNeededByNewRow = 'values' in step && isRequired(space, field);
    return { field, rulePaths, canBeOmitted: !isUpsertKey && !isNeededByNewRow };
  });
}
