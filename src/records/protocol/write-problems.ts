import { z } from 'zod';
import type { InputError } from '../../base/errors.js';
import { findOwnConstraint } from '../model/constraints.js';
import { RecordError, listRecordErrorCodes, recordErrorKinds } from '../model/errors.js';
import { formatId } from '../model/ids.js';
import { avoidTakenNames, camelCase, pascalCase } from '../model/names.js';
import { listPermissionsToReveal, toReadPermission } from '../model/permissions.js';
import type { Space, SpaceField } from '../model/space.js';
import {
  isComputed,
  getNewRowValues,
  listGivenFields,
  type WriteStep,
  type StepLocator,
  type Write,
} from '../query/write.js';
import { explainRuleRefusal, type RuleRefusal } from './rule-refusals.js';
import type { WriteAttempt } from './writes.js';

/*
 * Describes one problem of a rejected write to the client, without revealing data that the caller may not read. A
 * write consists of steps, one for each row; it is "computed" if custom code has produced the steps.
 *
 * The step of a problem can be missing from the write: a retry gets the stored rejection of the first attempt, and custom
 * code can compute fewer steps in the retry.
 */

export const writeProblemSchema = z.object({
  /** The code of a problem with a row consists of its space and a suffix, such as EMPLOYEE_NOT_FOUND. */
  code: z.string(),
  /** The field names of a reference or a unique key. A node sends no name, one name or a list. */
  field: z.preprocess((names) => [names ?? []].flat(), z.array(z.string())),
  id: z.unknown().optional(),
  /**
   * For CONSTRAINT_VIOLATED: the name of the constraint. For …_IN_USE: a constraint of `space` that keeps a reference from being cleared.
   * For …_EXISTS: set if two ranges overlap. `field` then ends with the start and the end.
   */
  constraint: z.string().optional(),
  /** For INVALID_WRITE: the error text with which the database has refused the row. */
  message: z.string().nullish().catch(null),
  /**
   * For READ_NOT_REPEATABLE: the space of the read. For …_IN_USE: set if a cascade was stopped, and then the space whose rows
   * refer to a row that the cascade would remove.
   */
  space: z.string().default(''),
  /** For …_IN_USE: the space whose rows refer to the row that was to be removed. A stored outcome can lack it. */
  referrer: z.string().default(''),
  /** The index of the rejected step, or of the read whose result has changed. */
  place: z.number().nullish(),
});

export type WriteProblem = z.output<typeof writeProblemSchema>;

export type RejectedWrite = Write & WriteAttempt;

/**
 * Returns the path of a field in the input of a step, such as `input.employees[3].name`. With null, returns the
 * path of the whole row.
 */
export function formatInputPath(
  { origin, steps, inputAt }: Write & StepLocator,
  stepIndex: number,
  field: string | null,
): string {
  // A write can bring its own function for naming its inputs.
  if (inputAt !== undefined) return inputAt(stepIndex, field);

  const fallbackPath = isComputed(origin) ? origin.name : 'input';
  const rowPath = steps[stepIndex]?.path ?? fallbackPath;
  return field === null ? rowPath : `${rowPath}.${field}`;
}

/** True if the caller may learn the row id and the database message of a problem. */
const mayReadDetails = (problem: WriteProblem, write: RejectedWrite): boolean =>
  listPermissionsForDetails(problem, write).every((permission) => write.permissions.has(permission));

function listPermissionsForDetails(problem: WriteProblem, { origin, spaces }: Write): readonly string[] {
  const { code, field: fieldNames, message } = problem;

  // A conflict on a unique key reveals the id of another row, and that this row has the written values.
  if (code.endsWith('_EXISTS') && fieldNames.length > 0) {
    const conflictingSpaces = spaces.filter((space) => code === `${space.names.code}_EXISTS`);
    return conflictingSpaces.flatMap((space) => {
      const keyFields = space.fields.filter(({ name }) => fieldNames.includes(name));
      // The other row also matches the condition of the key.
      const conditionFields = space.conditionalKeys
        .filter(({ fields }) => fields.every((field) => keyFields.includes(field)))
        .flatMap(({ comparedFields }) => comparedFields);
      return [toReadPermission(space.name), ...listPermissionsToReveal([...keyFields, ...conditionFields])];
    });
  }

  // If the client has given the steps, a problem only repeats the client's input. The exception is INVALID_WRITE, because the
  // message of a trigger can contain any value of the row.
  if (!isComputed(origin))
    return code === 'INVALID_WRITE' ? spaces.flatMap(({ fields }) => listPermissionsToReveal(fields)) : [];

  // INVALID_WRITE without a message comes from the node's own check of the values (write/steps.lua), and not from a trigger or
  // a constraint. The only detail is then the id of the row.
  if (code === 'INVALID_WRITE' && message == null) return spaces.map(({ name }) => toReadPermission(name));

  // Custom code can have selected the row by a filter on any field. The id would tell the caller which row matches that filter,
  // so the caller must be allowed to read all fields.
  const affectedSpaces = spaces.filter((space) => canConcernSpace(problem, space));
  return affectedSpaces.flatMap(({ name, fields, referrers }) => {
    const referringFields = referrers.map(({ field }) => field);
    return [toReadPermission(name), ...listPermissionsToReveal([...fields, ...referringFields])];
  });
}

function canConcernSpace({ code, field: fieldNames }: WriteProblem, space: Space): boolean {
  // For a missing reference, the code names the referenced space and not the written space. So a problem with fields is matched
  // by its fields.
  if (fieldNames.length > 0) return space.fields.some(({ name }) => fieldNames.includes(name));
  return code === 'INVALID_WRITE' || listRecordErrorCodes(space).includes(code);
}

/** Explains that a format, constraint or trigger has refused a row. The result completes a message that begins with an input path. */
export function describeInvalidWrite(problem: WriteProblem, write: RejectedWrite): string {
  if (!mayReadDetails(problem, write)) return 'was refused by the database';
  if (typeof problem.message === 'string') return `was refused by the database: ${problem.message}`;
  return `would store an invalid value in row ${formatId(problem.id)}`;
}

/** The input errors that correspond to the suffixes of problem codes. */
const conflicts = [
  { code: 'EXISTS', reason: 'is already taken' },
  { code: 'NOT_FOUND', reason: 'does not exist' },
  { code: 'CHANGED', reason: 'has changed in the meantime' },
  { code: 'IN_USE', reason: 'is still in use' },
  { code: 'FORBIDDEN', reason: 'is not allowed' },
  { code: 'OUT_OF_RANGE', reason: 'would be out of range' },
] as const;

/** Converts the field names of a problem to their names in GraphQL, where `id` is reserved for the primary key. */
const listGraphqlFieldNames = ({ field }: WriteProblem): readonly string[] =>
  field.map((name) => avoidTakenNames(camelCase(name), ['id']));

/** Returns the names in GraphQL of the key that an overlap violates, or null for any other problem. */
function parseOverlap(problem: WriteProblem) {
  const { code, constraint } = problem;
  const names = listGraphqlFieldNames(problem);
  const [start, end] = names.slice(-2);
  if (!code.endsWith('_EXISTS') || constraint === undefined || start === undefined || end === undefined)
    return null;
  const equalNames = names.slice(0, -2);
  return {
    constraint,
    start,
    end,
    scope: equalNames.length === 0 ? '' : ` for the same ${equalNames.join(' and ')}`,
  };
}

/** Returns the path of an input that has caused an overlap: a bound if the step gives one, or else another field of the key. */
function findOverlapPath(problem: WriteProblem, write: RejectedWrite, bounds: readonly string[]): string {
  const stepIndex = problem.place ?? 0;
  const step = write.steps[stepIndex];
  if (step === undefined || step.kind === 'remove')
    return formatInputPath(write, stepIndex, step ? 'id' : null);

  // A part of the id only finds the row, as in an upsert.
  const isInId = (name: string) => step.space.key.some(({ graphqlName }) => graphqlName === name);
  const otherNames = listInputNames(problem, step).toSorted((a, b) => Number(isInId(a)) - Number(isInId(b)));
  const [name = null] = putGivenFirst([...bounds, ...otherNames], problem, step);
  const field = step.space.fields.find(({ graphqlName }) => graphqlName === name);
  return field === undefined
    ? formatInputPath(write, stepIndex, name)
    : formatGivenPath(write, stepIndex, field);
}

/** Converts a problem to an error that points at the part of the input which has caused it. */
export function problemToInputError(problem: WriteProblem, write: RejectedWrite): InputError {
  const stepIndex = problem.place ?? 0;
  const formatPath = (field: string | null) => formatInputPath(write, stepIndex, field);

  const overlap = parseOverlap(problem);
  if (overlap !== null) {
    const { constraint, start, end, scope } = overlap;
    const field = findOverlapPath(problem, write, [start, end]);
    return { field, code: 'EXISTS', reason: `would make two ranges overlap${scope}`, constraint };
  }

  const conflict = conflicts.find(({ code }) => problem.code.endsWith(code));
  if (conflict === undefined)
    return { field: formatPath(null), code: 'INVALID', reason: describeInvalidWrite(problem, write) };
  const { code, reason } = conflict;
  // A row-level rule refuses the row as a whole, so the error names no field.
  if (code === 'FORBIDDEN') return { field: formatPath(null), code, reason };

  const step = write.steps[stepIndex];
  // A key can consist of the reference to the parent row, which is no input.
  const [parentName] = listGraphqlFieldNames(problem);
  const fallbackName = code === 'CHANGED' ? 'expected' : (parentName ?? findKeyInputName(step));
  const [name = fallbackName, ...otherNames] = putGivenFirst(listInputNames(problem, step), problem, step);
  // A client gives the amounts to add in a nested input, as in `input.increment.salary`.
  const isClientIncrement = code === 'OUT_OF_RANGE' && step !== undefined && !isComputed(write.origin);
  return {
    field: formatPath(isClientIncrement ? `${step.space.incrementName}.${name}` : name),
    code,
    reason: otherNames.length > 0 ? `${reason} for this ${otherNames.join(' and ')}` : reason,
  };
}

/** True for the field by which a child row refers to its parent. The input of a child lacks that field. */
const isParentReference = (name: string, step: WriteStep | undefined): boolean =>
  name === step?.parent?.field.graphqlName;

const listGivenNames = (step: WriteStep): readonly string[] =>
  listGivenFields(step)
    .map(({ graphqlName }) => graphqlName)
    .filter((name) => !isParentReference(name, step));

/** Returns the input field that identifies the row of a step: a key field of a new row, otherwise `id`. */
function findKeyInputName(step: WriteStep | undefined): string {
  if (step === undefined || getNewRowValues(step) === null) return 'id';
  const { key } = step.space;
  const givenNames = listGivenNames(step);
  return (key.find(({ graphqlName }) => givenNames.includes(graphqlName)) ?? key[0]).graphqlName;
}

/**
 * Lists the input fields of a problem. The error will point at the first of them. So the fields that a user would hardly correct come
 * last: those that the caller's token fills in (`preset`), and immutable fields, such as a tenant.
 */
function listInputNames(problem: WriteProblem, step: WriteStep | undefined): readonly string[] {
  const isFixed = (name: string): boolean => {
    const field = step?.space.fields.find(({ graphqlName }) => graphqlName === name);
    if (step === undefined || field === undefined) return false;
    return field.preset !== null || findOwnConstraint(step.space, field, 'immutable') !== undefined;
  };

  const names = listGraphqlFieldNames(problem).filter((name) => !isParentReference(name, step));
  return [...names.filter((name) => !isFixed(name)), ...names.filter(isFixed)];
}

/** A step causes a duplicate by a field that it sets: one of the key, or else one of the key's condition. */
function putGivenFirst(
  names: readonly string[],
  problem: WriteProblem,
  step: WriteStep | undefined,
): readonly string[] {
  if (step === undefined || !problem.code.endsWith('_EXISTS')) return names;
  const givenNames = listGivenNames(step);
  const conditionNames = step.space.conditionalKeys
    .filter(
      ({ fields }) =>
        fields.length === problem.field.length && fields.every(({ name }) => problem.field.includes(name)),
    )
    .flatMap(({ comparedFields }) => comparedFields.map(({ graphqlName }) => graphqlName));
  const cause = [...names, ...conditionNames].find((name) => givenNames.includes(name));
  return cause === undefined ? names : [cause, ...names.filter((name) => name !== cause)];
}

/** Converts a problem to an error such as "Employee 7 does not exist". Returns a plain Error for an unknown code. */
export function problemToRecordError(
  problem: WriteProblem,
  write: RejectedWrite,
  errors: readonly InputError[],
): Error {
  const { code } = problem;
  const messageEntry = Object.entries(recordErrorKinds).find(([suffix]) => code.endsWith(suffix));
  if (messageEntry === undefined) return new Error(`records.write rejected a write: ${code}`);
  const [suffix, { message: standardMessage }] = messageEntry;
  const isDuplicate = suffix === '_EXISTS';

  // The type is taken from the code, not from the step: a missing reference is about the referenced space.
  const typeName = pascalCase(code.slice(0, -suffix.length));
  const id = problem.id != null && mayReadDetails(problem, write) ? formatId(problem.id) : null;
  const article = isDuplicate ? 'Another' : 'The';
  const rowName = id === null ? `${article} ${typeName}` : `${typeName} ${id}`;

  const { field } = problemToInputError(problem, write);
  const overlap = parseOverlap(problem);
  if (overlap !== null) {
    const { constraint, start, end, scope } = overlap;
    const message = `${rowName} overlaps the range from ${start} to ${end}${scope}: choose a free range`;
    return new RecordError(message, { code, id, field, constraint, errors });
  }

  const fieldNames = listGraphqlFieldNames(problem);
  const message =
    isDuplicate && fieldNames.length > 0 ? `has the same ${fieldNames.join(' and ')}` : standardMessage;
  const refusal = findRuleRefusal(problem, write);
  const details = refusal?.explanation ?? describeDetails(suffix, problem, write);
  const guardedFields = (refusal?.guardedFields ?? []).map((guarded) =>
    formatGivenPath(write, problem.place ?? 0, guarded),
  );

  return new RecordError(`${rowName} ${message}${details}`, {
    code,
    id,
    field,
    errors,
    ...(guardedFields.length > 0 && { guardedFields }),
  });
}

/** Returns the text to append to the message for a code with this suffix. The text can be empty. */
function describeDetails(suffix: string, problem: WriteProblem, write: RejectedWrite): string {
  if (suffix === '_IN_USE') return describeReferrer(problem, write);

  const step = write.steps[problem.place ?? 0];
  if (step === undefined) return '';
  if (suffix === '_OUT_OF_RANGE') return describeLimits(problem, step);
  return '';
}

/** Returns null unless row-level rules have refused a step of this attempt. */
function findRuleRefusal({ code, id, place }: WriteProblem, write: RejectedWrite): RuleRefusal | null {
  const step = write.steps[place ?? 0];
  if (step === undefined || !code.endsWith('_FORBIDDEN')) return null;
  return explainRuleRefusal(step, { isNewRow: id == null, permissions: write.permissions });
}

/** Like `formatInputPath`. A client gives the amounts to add in a nested input, as in `input.increment.salary`. */
function formatGivenPath(write: RejectedWrite, stepIndex: number, { name, graphqlName }: SpaceField): string {
  const step = write.steps[stepIndex];
  const isIncrement = step?.kind === 'update' && Object.hasOwn(step.increment ?? {}, name);
  const isNested = isIncrement && !isComputed(write.origin);
  return formatInputPath(
    write,
    stepIndex,
    isNested ? `${step.space.incrementName}.${graphqlName}` : graphqlName,
  );
}

function describeLimits(problem: WriteProblem, step: WriteStep): string {
  const field = step.space.fields.find(({ name }) => name === problem.field[0]);
  if (field === undefined) return '';

  const limits: string[] = [];
  if (field.min !== null) limits.push(`at least ${field.min}`);
  if (field.max !== null) limits.push(`at most ${field.max}`);
  if (limits.length === 0) return `: ${field.graphqlName} must fit the type ${field.type}`;
  return `: ${field.graphqlName} must be ${limits.join(' and ')}`;
}

/** Names the space whose rows prevent a removal, but only to a caller that may read that space. */
function describeReferrer({ space, referrer, constraint }: WriteProblem, write: RejectedWrite): string {
  if (constraint !== undefined) {
    const mayNameConstraint = write.permissions.has(toReadPermission(space));
    return mayNameConstraint
      ? `, and the constraint ${constraint} of ${space} forbids clearing their reference`
      : '';
  }

  const isCascade = space !== '';
  const cascadeNote = isCascade ? ', or to a row that would be removed with it' : '';
  const referringSpace = isCascade ? space : referrer;
  const mayNameSpace = referringSpace !== '' && write.permissions.has(toReadPermission(referringSpace));
  return mayNameSpace ? `${cascadeNote}: see ${referringSpace}` : cascadeNote;
}
