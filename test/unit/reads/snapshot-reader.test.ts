import { expect, test, vi } from 'vitest';
import { findSpace } from '../../../src/records/model/space.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { createRowRead, maxRepeatedRows } from '../../../src/records/query/read.js';
import { SnapshotReader } from '../../../src/records/store/snapshot-reader.js';
import { spaces } from '../../support/spaces.js';

const employees = findSpace('employees', spaces);
const operation = { deadlineAt: Infinity };

test('a serializable query sends no more different reads than the leader would verify', async () => {
  const read = vi.fn<() => Promise<null>>(async () => null);
  const snapshot = new SnapshotReader(Object({ reader: { read } }), operation);
  const get = (id: number) => snapshot.read(createRowRead(employees, id, leaderMode), operation);

  const allowed = Array.from({ length: maxRepeatedRows }, (_, index) => get(index));
  await expect(get(maxRepeatedRows)).rejects.toThrow('exceeds the limit of 10000 examined rows');
  await Promise.all(allowed);
  expect(read).toHaveBeenCalledTimes(maxRepeatedRows);

  expect(await get(1)).toBeNull();
  await expect(snapshot.verifyRun()).rejects.toThrow('exceeds the limit of 10000 examined rows');
});
