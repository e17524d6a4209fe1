/*
 * A wave is a batch of callbacks (steps) that run back to back. Requests that arrive together go through each stage in one wave, from
 * their HTTP hooks to the write to the socket of a node. This has two benefits. Code that runs many times in a row, without system calls
 * in between, takes less CPU time. And the calls to a node share network packets.
 */

/**
 * The number of steps per shard that fill a wave. A full wave starts at once, so that the nodes have work while the
 * gateway reads more requests.
 */
export const sizePerShard = 16;

let fullWaveSize = sizePerShard;
let pendingSteps: (() => void)[] = [];

/**
 * Scales the size of a full wave with the number of shards. The requests of a wave are divided among the shards, so
 * with a fixed size, adding shards would not reduce the number of calls that each shard gets.
 */
export function sizeWavesFor(shardCount: number): void {
  fullWaveSize = sizePerShard * shardCount;
}

/** Runs `step` with the next wave, in this event-loop iteration if possible. `step` must not throw, and loses its async context. */
export function joinWave(step: () => void): void {
  pendingSteps.push(step);
  // setImmediate lets the other requests of this event-loop iteration join the wave. A full wave does not wait for them.
  if (pendingSteps.length === fullWaveSize) process.nextTick(runWave);
  else setImmediate(runWave);
}

function runWave(): void {
  // Each step schedules a run, so an earlier run can have taken all steps.
  if (pendingSteps.length === 0) return;
  const wave = pendingSteps;
  pendingSteps = [];
  for (const step of wave) step();
  // These steps lead to further steps of the same requests, which should not wait for the next event-loop iteration. A `nextTick` from
  // within a microtask starts the next wave as soon as all pending promise callbacks have run.
  queueMicrotask(() => process.nextTick(runWave));
}
