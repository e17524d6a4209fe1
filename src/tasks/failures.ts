import { getErrorMessage } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { OperationError } from '../extensions/api.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { BytesExceededError, MutationOutcomeUnknownError, WorkLimitError } from '../records/model/errors.js';
import type { TaskFailure } from '../records/protocol/task-calls.js';
import { ReadsChangedError } from '../records/query/read.js';
import { LeaseLostError, TaskBacklogError, TaskQueueFullError } from '../records/query/tasks.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OutOfMemoryError,
  OverloadedError,
  StoppingError,
} from '../replicaset/errors.js';
import type { TaskFailureCode } from './failure-codes.js';

/** The gateway has ended an attempt before its function has returned. */
export class AttemptAbortedError extends Error {
  readonly code: Extract<TaskFailureCode, 'TIMEOUT' | 'GATEWAY_STOPPED'>;

  constructor(code: AttemptAbortedError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** A slow task has lost to other writes again, and no turn can keep them away. */
export class HopelessConflictError extends Error {
  readonly code: TaskFailureCode = 'CONFLICT';

  constructor(spaceName: string) {
    super(
      `The ${spaceName} that the task has read have changed again while it ran a second time. Other writes wait only until shortly before their deadline, and writes in Lua never wait. Move the slow work into a task of its own, or write with increment. Then retry this task`,
    );
  }
}

export const createTimeoutError = ({ name, timeoutMs }: TaskKind): Error =>
  new AttemptAbortedError('TIMEOUT', `${name} did not finish within ${timeoutMs} ms`);

const maxMessageLength = 1_000;
const maxCodeLength = 100;

/** Returns what is stored with a task about the error of an attempt. */
export function describeFailure(thrown: unknown): TaskFailure {
  if (thrown instanceof ReadsChangedError)
    return {
      code: 'CONFLICT',
      message: `Other writes kept changing the ${thrown.read.space.name} that the task has read. Let it read fewer rows, or write with increment`,
    };

  const { code, extensions, name, cause } = asObject(thrown);
  const codes = [code, asObject(extensions)['code'], name];
  const messages = [getErrorMessage(thrown)];
  // `fetch` says only "fetch failed", and has the reason in its cause.
  if (asObject(cause)['message'] != null) messages.push(getErrorMessage(cause));
  return {
    code: (codes.find((each) => typeof each === 'string') ?? 'Error').slice(0, maxCodeLength),
    message: messages.join(': ').slice(0, maxMessageLength),
  };
}

/** True for a limit on what the code itself writes. All other limits depend on the stored rows. */
function exceedsWriteLimit(error: unknown): boolean {
  if (error instanceof BytesExceededError) return error.extensions['limit'] === 'rowBytes';
  return error instanceof WorkLimitError;
}

const isRestart = (error: unknown): boolean =>
  error instanceof AttemptAbortedError && error.code === 'GATEWAY_STOPPED';

const interruptions = [
  CancelledError,
  ClusterUnavailableError,
  LeaseLostError,
  MutationOutcomeUnknownError,
  NodeOutdatedError,
  OutOfMemoryError,
  OverloadedError,
  StoppingError,
];

/** True if the cause of an error is the state of the cluster or of the gateway, and neither the code of a task nor its rows. */
export const isInterruption = (error: unknown): boolean =>
  isRestart(error) || interruptions.some((errorClass) => error instanceof errorClass);

/** Returns for how long after its first attempt a task is retried after this error. */
export function decideRetryTime(
  error: unknown,
  declaredMs: number,
  { hasRead }: { readonly hasRead: boolean },
): number {
  if (error instanceof OperationError || error instanceof HopelessConflictError) return 0;
  // Writes that were computed from rows can fit once these rows have changed.
  if (!hasRead && exceedsWriteLimit(error)) return 0;
  // A restart of the gateway or the backlog of another task is not the fault of this task, so even a task without retries runs again.
  return isRestart(error) || error instanceof TaskBacklogError ? Number.MAX_SAFE_INTEGER : declaredMs;
}

/** Like `decideRetryTime`, for one row of a task with `each`. */
export function decideRowRetryTime(error: unknown, { retryForMs, each }: TaskKind): number {
  const isTransient =
    isInterruption(error) || error instanceof ReadsChangedError || error instanceof TaskQueueFullError;
  return decideRetryTime(error, isTransient ? retryForMs : (each?.retryForMs ?? 0), { hasRead: true });
}
