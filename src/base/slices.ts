import { setImmediate as nextIteration } from 'node:timers/promises';

/** A long computation. It yields wherever other work may interrupt it, and returns its result. */
export type SlicedWork<Result = void> = Generator<void, Result, void>;

/** A request needs several iterations of the event loop, and can wait for one slice in each. */
const sliceMs = 8;

/** Works like `items.map`, and can be interrupted between two items. */
export function* mapInSlices<Item, Result>(
  items: readonly Item[],
  transform: (item: Item) => Result,
): SlicedWork<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    results.push(transform(item));
    yield;
  }
  return results;
}

/** Completes the work without a pause. This is for a process that serves no requests meanwhile. */
export function runAtOnce<Result>(work: SlicedWork<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Completes the work, and lets the event loop serve requests and timers between its slices. */
export async function runInSlices<Result>(work: SlicedWork<Result>): Promise<Result> {
  let sliceEndsAt = performance.now() + sliceMs;
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (performance.now() < sliceEndsAt) continue;

    await nextIteration();
    sliceEndsAt = performance.now() + sliceMs;
  }
}

/**
 * Creates a function that spreads a burst of small jobs over slices. Each job awaits it first. Jobs begin in the order of their calls.
 */
export function createSliceWaiter(): () => Promise<void> {
  let latestJob = Promise.resolve();
  let sliceEndsAt = 0;

  async function waitIfSliceIsOver(): Promise<void> {
    if (performance.now() < sliceEndsAt) return;
    await nextIteration();
    sliceEndsAt = performance.now() + sliceMs;
  }
  return () => {
    latestJob = latestJob.then(waitIfSliceIsOver);
    return latestJob;
  };
}
