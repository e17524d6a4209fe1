/** Resolves after all pending promise callbacks, including those that they schedule. */
export const waitForMicrotasks = (): Promise<void> =>
  new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));
