import type { FailedKeys } from '../../../src/base/fast-lane.js';

/** Failed keys without a leader. The queues that get the same object recognize each other's retries. */
export function createFailedKeys(): FailedKeys {
  const keys = new Set<string>();
  return { add: (key) => void keys.add(key), has: async (key) => keys.has(key) };
}
