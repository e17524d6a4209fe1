/*
 * A refused write fails its run, which reports the error. The same error can also reject a promise of the project that nothing awaits,
 * as in `forEach(async …)`. That must not end the process, because the input of any client can cause it.
 */

const reportedErrors = new WeakSet<Error>();

function rethrowUnlessReported(reason: unknown): void {
  const isReported = reason instanceof Error && reportedErrors.has(reason);
  // Node.js ends the process only if it has no listener.
  const isOnlyListener = process.listenerCount('unhandledRejection') === 1;
  if (!isReported && isOnlyListener) throw reason;
}

/** Keeps an error from ending the process as an unhandled rejection. */
export function markAsReported(error: unknown): void {
  if (error instanceof Error) reportedErrors.add(error);
  const isListening = process.listeners('unhandledRejection').includes(rethrowUnlessReported);
  if (!isListening) process.on('unhandledRejection', rethrowUnlessReported);
}
