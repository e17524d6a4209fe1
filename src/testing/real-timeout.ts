/* A test can mock the global timers. The test gateway must neither time out when a test moves them, nor let the test's process end. */

const { setTimeout: setRealTimeout, clearTimeout: clearRealTimeout } = globalThis;

/** Settles like `run`, or rejects with the result of `createError` after `limitMs` of real time. Keeps the process alive meanwhile. */
export async function runWithRealTimeout<T>(
  run: () => Promise<T>,
  limitMs: number,
  createError: () => Error,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setRealTimeout(() => reject(createError()), limitMs);
  });
  try {
    return await Promise.race([run(), timeout]);
  } finally {
    clearRealTimeout(timer);
  }
}
