/*
 * Node.js ends a process at a rejection that nothing awaits. The project's code can leave such a promise, as in `forEach(async …)`, and
 * the input of any client can reject it. That must not cost the other clients their gateway.
 */

const reportedErrors = new WeakSet<Error>();

/** Notes an error that has failed a run of custom code, and so needs no further report. */
export function markAsReported(error: unknown): void {
  if (error instanceof Error) reportedErrors.add(error);
}

/** Makes this process report unhandled rejections and go on, for the rest of its life. */
export function surviveUnhandledRejections(report: (error: unknown, message: string) => void): void {
  process.on('unhandledRejection', (reason) => {
    const isReported = reason instanceof Error && reportedErrors.has(reason);
    if (!isReported) report(reason, 'A promise that nothing awaits was rejected');
  });
}
