import {
  ClusterUnavailableError,
  NodeOutdatedError,
  NotAvailableError,
  OutOfMemoryError,
  OverloadedError,
  StoppingError,
} from '../../replicaset/errors.js';

const expectedErrors = [
  ClusterUnavailableError,
  NotAvailableError,
  OutOfMemoryError,
  OverloadedError,
  StoppingError,
];

/** Returns why a call of the queue has failed, for an operator. Returns null for an error that is a defect. */
export function describeCallFailure(error: unknown): string | null {
  if (error instanceof NodeOutdatedError)
    return `${error.node} has a version without tasks, and needs an upgrade`;
  const isExpected = expectedErrors.some((type) => error instanceof type);
  return isExpected && error instanceof Error ? error.message : null;
}
