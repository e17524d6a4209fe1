import { z } from 'zod';
import { BadInputError, type InputError } from '../../base/errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { replyTooLarge } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import {
  BytesExceededError,
  IdempotencyKeyReusedError,
  IdsExhaustedError,
  ReadNotRepeatableError,
  RecordError,
  recordErrorCodesOf,
  recordErrorMessages,
  RejectedMutationError,
  ResultErasedError,
  RuleTooExpensiveError,
  TooManyDependentsError,
} from '../model/errors.js';
import { formatId } from '../model/ids.js';
import { avoiding, camelCase, pascalCase } from '../model/names.js';
import { privatePermissionsOf, readOf } from '../model/permissions.js';
import { rulePathOf, type Space } from '../model/space.js';
import { ReadsChangedError } from '../query/read.js';
import {
  isComputed,
  KeyUnusedError,
  maxSteps,
  newRowOf,
  TrialPassedError,
  writeRulesOf,
  type InputAt,
  type Step,
  type Write,
} from '../query/write.js';
import { parseFields } from './replies.js';
import type { Attempt } from './writes.js';

const problemFields = z.object({
  code: z.string(),
  /** The names of the fields of a reference or a unique key. */
  field: z.preprocess((given) => [given ?? []].flat(), z.array(z.string())),
  id: z.unknown().optional(),
  message: z.string().nullish().catch(null),
  /** Of a read; or the space that refers to a row of a cascade. */
  space: z.string().default(''),
  /** The space that refers to a removed row. Older nodes send none. */
  referrer: z.string().default(''),
  /** Of the step. */
  place: z.number().nullish(),
});
const rejectionFields = problemFields.extend({
  /** Older nodes send none. */
  others: z.array(problemFields).default([]),
  max: z.coerce.number().default(0),
  /** Of a read that cannot be repeated. */
  reason: z.enum(['shard', 'engine', 'scan']).catch('scan'),
  bucket: z.number().default(0),
  row_buckets: z.array(z.number().nullable()).default([]),
});
type Rejection = z.output<typeof problemFields>;

/** For a reply of `records.write` with the status `rejected`. @throws TypeError for a malformed one */
export const parseRejection = (reply: Reply) => parseFields(rejectionFields, reply, 'records.write');

type RejectedWrite = Write & Attempt;

const limitErrors: Readonly<Record<string, (max: number) => Error>> = {
  IDS_EXHAUSTED: () => new IdsExhaustedError(),
  ROW_TOO_LARGE: (max) => new BytesExceededError('rowBytes', max),
  [replyTooLarge]: (max) => new BytesExceededError('mutationBytes', max),
  TOO_MANY_EXAMINED: (max) => new RuleTooExpensiveError(max),
  TOO_MANY_DEPENDENTS: (max) => new TooManyDependentsError('dependentRows', max),
  DEPENDENTS_TOO_LARGE: (max) => new TooManyDependentsError('dependentBytes', max),
};

/** A node names a renamed space by its present name; a rejection that it has stored before has the former names. */
function inNamesOf<T extends Rejection>({ spaces }: Write, rejection: T): T {
  const suffix = Object.keys(recordErrorMessages).find((each) => rejection.code.endsWith(each));
  const isOwn = spaces.some(({ names }) => rejection.code === names.code + suffix);
  const renamed = isOwn
    ? undefined
    : spaces.find(({ otherCode }) => rejection.code === `${otherCode}${suffix}`);
  const fields = spaces.flatMap((space) => space.fields);
  const nameOf = (name: string) =>
    fields.some((field) => field.name === name)
      ? name
      : (fields.find(({ renamedFrom }) => renamedFrom === name)?.name ?? name);
  return {
    ...rejection,
    code: renamed ? renamed.names.code + suffix : rejection.code,
    field: rejection.field.map(nameOf),
  };
}

/** The error of a write that a node has rejected. For a step of a transaction, it is a RejectedMutationError. */
export function errorOf(reply: Reply, write: RejectedWrite): Error {
  const given = parseRejection(reply);
  const others = given.others.map((each) => inNamesOf(write, each));
  return errorOfFirst({ ...inNamesOf(write, given), others }, write);
}

function errorOfFirst(rejection: ReturnType<typeof parseRejection>, write: RejectedWrite): Error {
  const { origin } = write;
  const changed = rejection.code === 'READS_CHANGED' ? write.reads?.[rejection.place ?? 0] : undefined;
  if (changed !== undefined) return new ReadsChangedError(changed.read);
  if (rejection.code === 'READ_NOT_REPEATABLE') return new ReadNotRepeatableError(rejection);
  const owners =
    origin.kind === 'sequence'
      ? origin.lists.flatMap(({ size, owner }) => Array.from({ length: size }, () => owner))
      : [];
  const owner = owners[rejection.place ?? -1];
  if (owner === undefined) return errorOfRejection(rejection, write);
  // The problems of later mutations can follow from those of the first.
  const others = rejection.others.filter(({ place }) => owners[place ?? -1] === owner);
  return new RejectedMutationError(owner, errorOfRejection({ ...rejection, others }, write));
}

function errorOfRejection(rejection: ReturnType<typeof parseRejection>, write: RejectedWrite): Error {
  const { code, max, place, others } = rejection;
  const path = inputOf(write)(place ?? 0, null);
  if (code === 'IDEMPOTENCY_KEY_REUSED') return new IdempotencyKeyReusedError(write.idempotencyKey);
  if (code === 'RESULT_ERASED') return new ResultErasedError();
  if (code === 'KEY_UNUSED') return new KeyUnusedError();
  if (code === 'TRIAL_PASSED') return new TrialPassedError();
  const limit = limitErrors[code];
  if (limit !== undefined) return limit(max);
  if (code === 'TOO_MANY_WRITES') return new BadInputError(path, `would change more than ${maxSteps} rows`);
  if (code === 'NOT_AVAILABLE') return new NotAvailableError(rejection);
  // A batch ends at its first rejected step, whose place only the first problem has.
  const all = [rejection, ...others].map((each) =>
    inputErrorOf(isComputed(write.origin) ? { ...each, place } : each, write),
  );
  // An existing space reports a unique key as declared, and as its index.
  const errors = [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
  if (code !== 'INVALID_WRITE') return recordErrorOf(rejection, write, errors);
  return new BadInputError(path, refusalOf(rejection, write), errors);
}

/** A stored rejection can be about a step that this attempt does not have. */
const inputOf = ({ origin, steps, inputAt }: Write): InputAt =>
  inputAt ??
  ((place, field) => {
    const path = steps[place]?.path ?? (isComputed(origin) ? origin.name : 'input');
    return field === null ? path : `${path}.${field}`;
  });

/** The permissions to learn the id or the message of a rejection. A stored one can be about other rows than the steps. */
function permissionsFor(
  { code, field: names, message }: Rejection,
  { origin, spaces }: RejectedWrite,
): readonly string[] {
  // The id of another row, which has the values that were written.
  if (code.endsWith('_EXISTS') && names.length > 0)
    return spaces
      .filter((space) => code === `${space.names.code}_EXISTS`)
      .flatMap((space) => [
        readOf(space.name),
        ...privatePermissionsOf(space.fields.filter(({ name }) => names.includes(name))),
      ]);
  // The message of a trigger can have any value of the row. Other errors repeat the input.
  if (!isComputed(origin))
    return code === 'INVALID_WRITE' ? spaces.flatMap(({ fields }) => privatePermissionsOf(fields)) : [];
  if (code === 'INVALID_WRITE' && message == null) return spaces.map(({ name }) => readOf(name));
  // The function can have found the row by any field. A missing reference has the code of another space.
  const isAbout = (space: Space): boolean =>
    names.length > 0
      ? space.fields.some(({ name }) => names.includes(name))
      : code === 'INVALID_WRITE' || recordErrorCodesOf(space).includes(code);
  return spaces
    .filter(isAbout)
    .flatMap(({ name, fields, referrers }) => [
      readOf(name),
      ...privatePermissionsOf([...fields, ...referrers.map((each) => each.field)]),
    ]);
}

const isReadable = (rejection: Rejection, write: RejectedWrite): boolean =>
  permissionsFor(rejection, write).every((each) => write.permissions.has(each));

function refusalOf(rejection: Rejection, write: RejectedWrite): string {
  const { message, id } = rejection;
  if (!isReadable(rejection, write)) return 'was refused by the database';
  return typeof message === 'string'
    ? `was refused by the database: ${message}`
    : `would store an invalid value in row ${formatId(id)}`;
}

const conflicts = [
  { code: 'EXISTS', reason: 'is already taken' },
  { code: 'NOT_FOUND', reason: 'does not exist' },
  { code: 'CHANGED', reason: 'has changed in the meantime' },
  { code: 'IN_USE', reason: 'is still in use' },
  { code: 'FORBIDDEN', reason: 'is not allowed' },
  { code: 'OUT_OF_RANGE', reason: 'would leave its limits' },
] as const;

const fieldsOf = ({ field }: Rejection): readonly string[] =>
  field.map((name) => avoiding(camelCase(name), ['id']));

function inputErrorOf(rejection: Rejection, write: RejectedWrite): InputError {
  const [place, inputAt] = [rejection.place ?? 0, inputOf(write)];
  const conflict = conflicts.find(({ code }) => rejection.code.endsWith(code));
  if (conflict === undefined)
    return { field: inputAt(place, null), code: 'INVALID', reason: refusalOf(rejection, write) };
  const { code, reason } = conflict;
  if (code === 'FORBIDDEN') return { field: inputAt(place, null), code, reason };
  const step = write.steps[place];
  // The input of a child lacks the reference to its parent.
  const isGiven = (name: string) => name !== step?.parent?.field.graphqlName;
  const key =
    step !== undefined && newRowOf(step) !== null ? step.space.key.map((each) => each.graphqlName) : [];
  const unnamed = code === 'CHANGED' ? 'expected' : (key.find(isGiven) ?? 'id');
  // Clients omit a field with a preset.
  const rank = (name: string) =>
    Number(step?.space.fields.some((each) => each.graphqlName === name && each.preset !== null));
  const [name = unnamed, ...others] = fieldsOf(rejection)
    .filter(isGiven)
    .toSorted((a, b) => rank(a) - rank(b));
  const isAmount = code === 'OUT_OF_RANGE' && step !== undefined && !isComputed(write.origin);
  return {
    field: inputAt(place, isAmount ? `${step.space.incrementName}.${name}` : name),
    code,
    reason: others.length > 0 ? `${reason} for this ${others.join(' and ')}` : reason,
  };
}

/** A node does not tell which of them the row has failed. A retry of an own operation can lack the step. */
function nameRules(step: Step | undefined, { id }: Rejection): string {
  if (step === undefined) return '';
  const paths = [
    rulePathOf(step.space, 'read') ?? [],
    writeRulesOf(step).at(id == null ? -1 : 0) ?? [],
  ].flat();
  return `: it must match ${paths.join(' and ')}`;
}

function nameLimits(step: Step | undefined, { field: [name] }: Rejection): string {
  const field = step?.space.fields.find((each) => each.name === name);
  if (field === undefined) return '';
  const { graphqlName, type, min, max } = field;
  const limits = [min === null ? [] : `at least ${min}`, max === null ? [] : `at most ${max}`].flat();
  return `: ${graphqlName} must ${limits.length > 0 ? `be ${limits.join(' and ')}` : `fit the type ${type}`}`;
}

/** Names the referring space only to a caller that may read it. */
function nameReferrer(_step: Step | undefined, { space, referrer }: Rejection, write: RejectedWrite): string {
  const ofCascade = space === '' ? '' : ', or to a row that would be removed with it';
  const name = space || referrer;
  return name !== '' && write.permissions.has(readOf(name)) ? `${ofCascade}: see ${name}` : ofCascade;
}

/** By the suffix of a code: the end of its message. */
const details: Readonly<Record<string, typeof nameReferrer>> = {
  _FORBIDDEN: nameRules,
  _OUT_OF_RANGE: nameLimits,
  _IN_USE: nameReferrer,
};

function recordErrorOf(rejection: Rejection, write: RejectedWrite, errors: readonly InputError[]): Error {
  const { code, id } = rejection;
  const [end, message] = Object.entries(recordErrorMessages).find(([each]) => code.endsWith(each)) ?? [];
  if (end === undefined) return new Error(`records.write rejected a write: ${code}`);
  // For a reference to a missing row, the code names the other space.
  const type = pascalCase(code.slice(0, -end.length));
  const given = fieldsOf(rejection);
  const text = end === '_EXISTS' && given.length > 0 ? `has the same ${given.join(' and ')}` : message;
  const row = id == null || !isReadable(rejection, write) ? null : formatId(id);
  const unnamed = `${end === '_EXISTS' ? 'Another' : 'The'} ${type}`;
  const rules = details[end]?.(write.steps[rejection.place ?? 0], rejection, write) ?? '';
  return new RecordError(`${row === null ? unnamed : `${type} ${row}`} ${text}${rules}`, {
    code,
    id: row,
    field: inputErrorOf(rejection, write).field,
    errors,
  });
}
