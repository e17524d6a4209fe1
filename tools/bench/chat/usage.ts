import { setTimeout as delay } from 'node:timers/promises';
import { LoadError } from '../harness/bench-targets.js';
import type { Side } from './side.js';

/** What the servers of a side have used. */
export interface Usage {
  readonly elapsedMs: number;
  /** By the name of the process. */
  readonly cpuMs: ReadonlyMap<string, number>;
  /** What all clients have received. */
  readonly bytes: number;
}

/** Longer than a pause between two runs of a live query, which must not pass for the end of the work. */
const quietMs = 400;
/** The servers count as quiet while they use at most this share of one core. */
const maxQuietShare = 0.1;
const quietTimeoutMs = 120_000;

export const sumCpuMs = ({ cpuMs }: Usage): number => [...cpuMs.values()].reduce((sum, ms) => sum + ms, 0);

async function readTotals({ processes, sockets }: Side): Promise<Usage> {
  const reading = Object.entries(processes).map(async ([name, time]) => [name, await time.readMs()] as const);
  const cpuMs = new Map(await Promise.all(reading));
  return { elapsedMs: performance.now(), cpuMs, bytes: sockets.receivedBytes };
}

function combine(a: Usage, b: Usage, operation: (ofA: number, ofB: number) => number): Usage {
  return {
    elapsedMs: operation(a.elapsedMs, b.elapsedMs),
    cpuMs: new Map(Array.from(a.cpuMs, ([name, ms]) => [name, operation(ms, b.cpuMs.get(name) ?? 0)])),
    bytes: operation(a.bytes, b.bytes),
  };
}

export async function measureUsage(side: Side, work: () => Promise<unknown>): Promise<Usage> {
  const before = await readTotals(side);
  await work();
  return combine(await readTotals(side), before, (end, start) => end - start);
}

/** Subtracts what the idle servers use in the same time, and divides the rest among `count` messages. */
export function computeCostOfOne(usage: Usage, idle: Usage, count: number): Usage {
  const idleFactor = usage.elapsedMs / idle.elapsedMs;
  return combine(usage, idle, (used, whenIdle) => Math.max(0, used - idleFactor * whenIdle) / count);
}

/** Resolves when the servers hardly work, so that a measurement also has the work that sends nothing. */
export async function waitForQuiet(side: Side): Promise<void> {
  const deadlineAt = performance.now() + quietTimeoutMs;
  while (performance.now() < deadlineAt) {
    const usage = await measureUsage(side, () => delay(quietMs));
    if (sumCpuMs(usage) <= maxQuietShare * usage.elapsedMs) return;
  }
  throw new LoadError(`${side.name} stays busy`);
}

/** Resolves to the quieter of two periods, because a garbage collection or a vacuum can follow earlier work. */
export async function measureIdle(side: Side, durationMs: number, signal: AbortSignal): Promise<Usage> {
  const measure = () => measureUsage(side, () => delay(durationMs, undefined, { signal }));
  const first = await measure();
  const second = await measure();
  return sumCpuMs(first) < sumCpuMs(second) ? first : second;
}
