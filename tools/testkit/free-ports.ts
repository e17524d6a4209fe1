import { randomInt } from 'node:crypto';
import { probePort } from '../../src/local/ports.js';

/** A port is not bound at once, so test workers have separate ranges, and each goes through its range in order. */
const [firstPort, ranges, rangeSize] = [20_000, 4, 3_000];
let offset = randomInt(rangeSize);

/**
 * Free ports of 127.0.0.1, below the range that Linux uses for outgoing connections: one of those could otherwise occupy the
 * port of a node that is down, or even connect to itself.
 */
export async function findFreePorts(count: number): Promise<readonly number[]> {
  const free = new Set<number>();
  const range = Number(process.env['VITEST_POOL_ID'] ?? 0) % ranges;
  while (free.size < count) {
    offset = (offset + 1) % rangeSize;
    const port = firstPort + range * rangeSize + offset;
    if ((await probePort({ host: '127.0.0.1', port })).kind === 'free') free.add(port);
  }
  return [...free];
}
