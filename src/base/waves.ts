/*
 * Requests that arrive together pass each step together: their hooks, their reads, the write to the socket of a node. Code that
 * runs many times in a row, without system calls in between, takes less CPU time, and the calls share packets.
 */

/** A full wave starts at once, so that the nodes work on it while the gateway reads the next. */
const sizePerShard = 16;

let maxSize = sizePerShard;
let steps: (() => void)[] = [];

/** A wave is divided among the shards. With a fixed size, more shards would not mean fewer calls for each. */
export function sizeWavesFor(shardCount: number): void {
  maxSize = sizePerShard * shardCount;
}

/** Runs `step` with the next wave, in this event-loop iteration if possible. It must not throw, and loses its async context. */
export function joinWave(step: () => void): void {
  if (steps.push(step) === maxSize) process.nextTick(runWave);
  else setImmediate(runWave);
}

function runWave(): void {
  if (steps.length === 0) return;
  const wave = steps;
  steps = [];
  for (const step of wave) step();
  // The next steps of the same requests follow without waiting for I/O, once all pending promise callbacks have run.
  queueMicrotask(() => process.nextTick(runWave));
}
