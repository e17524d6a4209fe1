import { z } from 'zod';
import { BadInputError, type InputError } from '../../base/errors.js';
import { NotSetUpError } from '../../replicaset/errors.js';
import { replyTooLargeCode } from '../../tarantool/connection.js';
import type { Reply } from '../../tarantool/reply.js';
import {
  BytesExceededError,
  IdempotencyKeyReusedError,
  IdsExhaustedError,
  NodeLimitError,
  ReadNotRepeatableError,
  recordErrorKinds,
  RejectedMutationError,
  ResultErasedError,
  ResultTooLargeError,
  TooManyDependentsError,
} from '../model/errors.js';
import { RuleTooExpensiveError } from '../model/rule-limit.js';
import type { Space } from '../model/space.js';
import { leaderMode } from '../query/read-mode.js';
import {
  ReadsChangedError,
  TaskReadsChangedError,
  TurnTakenError,
  createRowRead,
  toReadRowsKey,
} from '../query/read.js';
import {
  isComputed,
  getReads,
  getReplay,
  KeyUnusedError,
  maxSteps,
  TrialPassedError,
  type Write,
  getStepRowId,
  getWriteCodeKind,
  hasReadsAfterSteps,
} from '../query/write.js';
import { LeaseLostError, TaskForwardedError, TaskBacklogError, TaskQueueFullError } from '../query/tasks.js';
import { workFields } from './read-replies.js';
import { parseReplyFields } from './replies.js';
import { createViolationError, violationCode, violationToInputError } from './violations.js';
import {
  describeInvalidWrite,
  formatInputPath,
  problemToInputError,
  problemToRecordError,
  writeProblemSchema,
  type RejectedWrite,
  type WriteProblem,
} from './write-problems.js';

/*
 * Converts the rejection of a write to the error for the caller. A rejection consists of its first problem
 * and any number of `others`. The `place` of a problem is the index of its step; each step of a write changes one
 * row.
 */

const rejectionSchema = writeProblemSchema.extend({
  /** The problems after the first. */
  others: z.array(writeProblemSchema).default([]),
  /** For NOT_AVAILABLE: what the client can do. */
  client_message: z.string().optional(),
  /** The limit that the write has exceeded. */
  max: z.coerce.number().default(0),
  /** The name of that limit, for LIMIT_EXCEEDED. */
  limit: z.string().optional(),
  /** For TOO_MANY_EXAMINED. */
  missing_index: workFields.shape.missing_index,
  /** Why the node cannot repeat a read, for READ_NOT_REPEATABLE. */
  reason: z.enum(['shard', 'engine', 'scan']).catch('scan'),
  /** The bucket to which the write must be sent, for FORWARDED. */
  bucket: z.number().default(0),
  /** The key of the contended read, for TURN_TAKEN. */
  read: z.string().optional(),
  /** For READS_CHANGED of a task. */
  turn: z.object({ was_held: z.boolean(), is_granted: z.boolean() }).optional(),
  /** The name of the task, for TASK_QUEUE_FULL. */
  task: z.string().default(''),
  /** For TASK_QUEUE_FULL because of a backlog: how far the task has read the change log. */
  position: z.number().optional(),
  /** For TASK_QUEUE_FULL: that task, and the tasks that it waits for. */
  awaited: z.array(z.string()).optional(),
  /** The bucket of each step, followed by the bucket of each read, for SEVERAL_SHARDS. */
  row_buckets: z.array(z.number().nullable()).default([]),
});
type Rejection = z.output<typeof rejectionSchema>;

/** Parses a reply with the status `rejected`. @throws TypeError for a malformed reply */
export const parseRejection = (reply: Reply): Rejection => parseReplyFields(rejectionSchema, reply, 'write');

const limitErrorFactories: Readonly<Record<string, (max: number) => Error>> = {
  IDS_EXHAUSTED: () => new IdsExhaustedError(),
  ROW_TOO_LARGE: (max) => new BytesExceededError('rowBytes', max),
  [replyTooLargeCode]: (max) => new BytesExceededError('mutationBytes', max),
  TOO_MANY_DEPENDENTS: (max) => new TooManyDependentsError('dependentRows', max),
  DEPENDENTS_TOO_LARGE: (max) => new TooManyDependentsError('dependentBytes', max),
};

/**
 * Returns the error for a rejected write. In a transaction of several mutations, a RejectedMutationError names the
 * failed mutation.
 */
export function toWriteError(reply: Reply, write: RejectedWrite): Error {
  const rejection = withDeclaredNames(parseRejection(reply), write);
  rejection.others = rejection.others.map((problem) => withDeclaredNames(problem, write));

  if (rejection.code === 'READS_CHANGED') {
    const changedRead = getReads(write)[rejection.place ?? 0];
    const { turn } = rejection;
    if (changedRead !== undefined && turn !== undefined)
      return new TaskReadsChangedError(changedRead.read, {
        wasHeld: turn.was_held,
        isGranted: turn.is_granted,
      });
    if (changedRead !== undefined) return new ReadsChangedError(changedRead.read);
  }
  if (rejection.code === 'TURN_TAKEN') {
    const contended = getReads(write).find(({ read }) => toReadRowsKey(read) === rejection.read);
    if (contended !== undefined) return new TurnTakenError(contended.read);
  }
  if (rejection.code === 'ID_TAKEN') {
    const step = write.steps[rejection.place ?? 0];
    if (step !== undefined)
      return new ReadsChangedError(createRowRead(step.space, getStepRowId(step), leaderMode));
  }
  if (rejection.code === 'READ_NOT_REPEATABLE')
    return new ReadNotRepeatableError({
      ...rejection,
      followsWrites: hasReadsAfterSteps(write),
      codeKind: getWriteCodeKind(write),
    });

  const mutationKeys = listMutationKeys(write);
  const findMutationKey = ({ place }: WriteProblem) => (place == null ? undefined : mutationKeys[place]);
  const failedKey = findMutationKey(rejection);
  // The write is not a transaction of several mutations, or the problem concerns no single step.
  if (failedKey === undefined) return createErrorForCode(rejection, write);

  // Problems of later mutations are dropped, because they can be consequences of the first failure.
  const others = rejection.others.filter((problem) => findMutationKey(problem) === failedKey);
  return new RejectedMutationError(failedKey, createErrorForCode({ ...rejection, others }, write));
}

/** Lists, for each step of a transaction, the GraphQL response key of the mutation that the step belongs to. */
function listMutationKeys({ origin }: Write): readonly (string | undefined)[] {
  if (origin.kind !== 'sequence') return [];
  return origin.lists.flatMap(({ size, owner }) => Array.from({ length: size }, () => owner));
}

/**
 * Translates the space and field names in a problem to the names that the write uses. The names can differ after a rename.
 * A node reports the current name, even if the client uses the former name. And a retry gets the stored rejection of its first
 * attempt, which can still have the former name.
 */
function withDeclaredNames<T extends WriteProblem>(problem: T, { spaces }: Write): T {
  return {
    ...problem,
    code: translateCode(problem.code, spaces),
    field: problem.field.map((name) => translateFieldName(name, spaces)),
  };
}

/** Translates the name of the space in a code such as EMPLOYEE_NOT_FOUND. */
function translateCode(code: string, spaces: readonly Space[]): string {
  const suffix = Object.keys(recordErrorKinds).find((candidate) => code.endsWith(candidate));
  if (suffix === undefined) return code;
  if (spaces.some(({ names }) => code === names.code + suffix)) return code;

  // `otherCode` is the prefix that the codes of a renamed space have under its other name.
  const renamedSpace = spaces.find(({ otherCode }) => code === `${otherCode}${suffix}`);
  return renamedSpace ? renamedSpace.names.code + suffix : code;
}

function translateFieldName(name: string, spaces: readonly Space[]): string {
  const fields = spaces.flatMap((space) => space.fields);
  if (fields.some((field) => field.name === name)) return name;

  const renamedField = fields.find(({ renamedFrom }) => renamedFrom === name);
  return renamedField?.name ?? name;
}

/** What MessagePack adds to a long string. */
const stringHeaderBytes = 5;

function countResultBytes(write: Write): number {
  const replay = getReplay(write);
  if (replay?.kind !== 'result' || replay.encoded === undefined) return 0;
  return stringHeaderBytes + Buffer.byteLength(replay.encoded);
}

function createErrorForCode(rejection: Rejection, write: RejectedWrite): Error {
  const { code, max, place } = rejection;
  const rowPath = formatInputPath(write, place ?? 0, null);

  if (code === 'IDEMPOTENCY_KEY_REUSED') return new IdempotencyKeyReusedError(write.idempotencyKey);
  if (code === 'RESULT_ERASED') return new ResultErasedError();
  // The next two codes are not failures. KEY_UNUSED answers a write that only looks up its idempotency key. TRIAL_PASSED
  // answers a dry run.
  if (code === 'KEY_UNUSED') return new KeyUnusedError();
  if (code === 'TRIAL_PASSED') return new TrialPassedError();
  if (code === 'TASK_QUEUE_FULL') {
    const { task, position, awaited } = rejection;
    return position === undefined
      ? new TaskQueueFullError(task, awaited)
      : new TaskBacklogError(task, position, awaited);
  }
  if (code === 'LEASE_LOST') return new LeaseLostError();
  // Only the write of a task is not sent on by the writer itself.
  if (code === 'FORWARDED') return new TaskForwardedError(rejection.bucket);
  if (code === 'TOO_MANY_WRITES')
    return new BadInputError(rowPath, `would change more than ${maxSteps} rows`);
  if (code === 'LIMIT_EXCEEDED') return new NodeLimitError(rejection);
  if (code === 'TOO_MANY_EXAMINED') return new RuleTooExpensiveError(max, rejection.missing_index);
  if (code === 'NOT_AVAILABLE') return new NotSetUpError(rejection);

  if (code === replyTooLargeCode && countResultBytes(write) > max) return new ResultTooLargeError(max);
  const createLimitError = limitErrorFactories[code];
  if (createLimitError !== undefined) return createLimitError(max);

  const error = createStepError(rejection, write);
  return place != null && 'onRefusal' in write ? write.onRefusal(place, error) : error;
}

function createStepError(rejection: Rejection, write: RejectedWrite): Error {
  const { code, place } = rejection;
  const rowPath = formatInputPath(write, place ?? 0, null);
  const inputErrors = collectInputErrors(rejection, write);
  if (code === 'INVALID_WRITE')
    return new BadInputError(rowPath, describeInvalidWrite(rejection, write), inputErrors);
  if (code === violationCode) return createViolationError(rejection, write, inputErrors);
  return problemToRecordError(rejection, write, inputErrors);
}

/** Returns one input error for each distinct problem. */
function collectInputErrors(rejection: Rejection, write: RejectedWrite): readonly InputError[] {
  const errorsByJson = new Map<string, InputError>();
  for (const problem of [rejection, ...rejection.others]) {
    // A write of custom code ends at its first rejected step, so all problems are about that step. Only the first problem has
    // the index of the step.
    const place = isComputed(write.origin) ? rejection.place : problem.place;
    const toInputError = problem.code === violationCode ? violationToInputError : problemToInputError;
    const error = toInputError({ ...problem, place }, write);
    // The map removes duplicates. In a space of another program, a node reports the violation of a unique key twice: once for
    // the declared key, and once for the stored index.
    errorsByJson.set(JSON.stringify(error), error);
  }
  return [...errorsByJson.values()];
}
