import { expect, test, vi } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { MeteredReader } from '../../../src/records/store/metered-reads.js';
import { OverloadedError } from '../../../src/replicaset/errors.js';
import { spaces } from '../../support/spaces.js';

const count = { kind: 'count', space: findSpace('employees', spaces), filter: {}, mode: leaderMode } as const;

test.each([
  [new OverloadedError('reads'), 2],
  [new TypeError('One invalid read'), 100],
])('after "%s", %d of 100 counts are sent', async (failure, sentCount) => {
  const read = vi.fn<() => Promise<never>>().mockRejectedValue(failure);
  const reader = new MeteredReader({ read }, { isEnforced: true, error: null, addExamined: () => {} });
  await Promise.allSettled(Array.from({ length: 100 }, () => reader.read(count, { deadlineAt: Infinity })));
  expect(read).toHaveBeenCalledTimes(sentCount);
});

test('the waiting reads of a client that has left are not sent', async () => {
  const client = new AbortController();
  const read = vi.fn<() => Promise<never>>().mockRejectedValue(new TypeError('One invalid read'));
  const reader = new MeteredReader({ read }, { isEnforced: true, error: null, addExamined: () => {} });
  const operation = { deadlineAt: Infinity, signal: client.signal };
  const reads = Array.from({ length: 100 }, () => reader.read(count, operation));
  client.abort();
  await Promise.allSettled(reads);
  expect(read).toHaveBeenCalledTimes(2);
});
