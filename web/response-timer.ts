/** A long task of the page, however long, counts as at most this time. */
const stepMs = 500;

/**
 * Calls `onTimeout` when the page has been able to receive a response for `timeoutMs`. After a long task, such as building a large
 * schema, a plain timer can fire before the event of a response that has long arrived. Returns the function that stops the timer.
 */
export function startResponseTimer(timeoutMs: number, onTimeout: () => void): () => void {
  let timer: ReturnType<typeof setTimeout>;
  function wait(remainingMs: number): void {
    const isLastStep = remainingMs <= stepMs;
    timer = isLastStep
      ? setTimeout(onTimeout, remainingMs)
      : setTimeout(() => wait(remainingMs - stepMs), stepMs);
  }
  wait(timeoutMs);
  return () => clearTimeout(timer);
}
