import type { InputError } from '../../base/errors.js';
import { explainViolation } from '../model/constraint-texts.js';
import { RecordError } from '../model/errors.js';
import type { Constraint, SpaceField } from '../model/space.js';
import { isComputed, listGivenFields, type Write, type WriteStep } from '../query/write.js';
import { formatInputPath, type WriteProblem } from './write-problems.js';

/* Describes the violation of a declared constraint to the client. A node reports only the name of the constraint, and no value. */

export const violationCode = 'CONSTRAINT_VIOLATED';

/** Converts a problem with `violationCode` to an error that points at the input to correct. */
export function violationToInputError(
  { constraint: name = '', place }: WriteProblem,
  write: Write,
): InputError {
  const stepIndex = place ?? 0;
  const step = write.steps[stepIndex];
  const constraint = step?.space.constraints.find((candidate) => candidate.name === name);
  // During a release, the node can know a constraint that this gateway does not.
  if (step === undefined || constraint === undefined) {
    const field = formatInputPath(write, stepIndex, null);
    return { field, code: 'VIOLATED', reason: `violates the constraint ${name}`, constraint: name };
  }

  const field = chooseFieldToMark(constraint, step);
  // A client gives the amounts to add in a nested input, as in `input.increment.salary`.
  const isIncrement =
    step.kind === 'update' && field.name in (step.increment ?? {}) && !isComputed(write.origin);
  const inputName = isIncrement ? `${step.space.incrementName}.${field.graphqlName}` : field.graphqlName;
  return {
    field: formatInputPath(write, stepIndex, inputName),
    code: 'VIOLATED',
    reason: explainViolation(constraint, field, step.kind === 'add' ? 'new' : 'stored'),
    constraint: name,
  };
}

/** Prefers a field that the caller has given. The input of a child row lacks the reference to its parent. */
function chooseFieldToMark({ fields }: Constraint, step: WriteStep): SpaceField {
  const inputFields = fields.filter(({ name }) => name !== step.parent?.field.name);
  const givenFields = listGivenFields(step);
  return inputFields.find((field) => givenFields.includes(field)) ?? inputFields[0] ?? fields[0];
}

/** Returns the error for a rejection whose first problem has `violationCode`. `errors` has all its problems. */
export function createViolationError(
  problem: WriteProblem,
  write: Write,
  errors: readonly InputError[],
): RecordError {
  const { field, reason, constraint } = violationToInputError(problem, write);
  return new RecordError(`${field} ${reason}`, { code: violationCode, id: null, field, constraint, errors });
}
