import { getErrorMessage } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { OperationError } from '../extensions/api.js';
import type { TaskFailure } from '../records/protocol/task-calls.js';
import { ReadsChangedError } from '../records/query/read.js';
import type { TaskFailureCode } from './failure-codes.js';

/** The gateway has ended an attempt before its function has returned. */
export class AttemptAbortedError extends Error {
  readonly code: Extract<TaskFailureCode, 'TIMEOUT' | 'GATEWAY_STOPPED'>;

  constructor(code: AttemptAbortedError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

const maxMessageLength = 1_000;
const maxCodeLength = 100;

/** Returns what is stored with a task about the error of an attempt. */
export function describeFailure(thrown: unknown): TaskFailure {
  if (thrown instanceof ReadsChangedError)
    return {
      code: 'CONFLICT',
      message: `Another write has changed the ${thrown.read.space.name} that the task has read. If the task does not depend on these values, declare isolation: 'none'`,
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

/** Returns for how long after its first attempt a task is retried after this error. */
export function decideRetryTime(error: unknown, declaredMs: number): number {
  if (error instanceof OperationError) return 0;
  // A restart of the gateway is not the fault of the task, so even a task without retries runs again.
  const isRestart = error instanceof AttemptAbortedError && error.code === 'GATEWAY_STOPPED';
  return isRestart ? Number.MAX_SAFE_INTEGER : declaredMs;
}
