import { expect, test } from 'vitest';
import { encodeList } from '../../../../src/records/query/cursor.js';
import { type Change, type ChangeHistory, checkChanges } from '../../../../tools/testkit/check-changes.js';

const cursorOf = (number: number) => encodeList(['notes', [number, 0]]);
const [a, b] = [
  { id: '1', name: 'a' },
  { id: '1', name: 'b' },
];
const added: Change = { cursor: cursorOf(2), kind: 'ADDED', id: '1', previous: null, row: a };
const updated: Change = { cursor: cursorOf(5), kind: 'UPDATED', id: '1', previous: a, row: b };
const removed: Change = { cursor: cursorOf(6), kind: 'REMOVED', id: '1', previous: b, row: null };
const list = { rows: [], cursor: cursorOf(1), isSnapshot: true };
const writes = { field: 'name', acknowledged: ['a', 'b'], rejected: ['c'] };
const history: ChangeHistory = { list, changes: [added, updated, removed], finalRows: [], writes };

test('a complete history is valid, also after a list of pages that is newer than its cursor', () => {
  expect(checkChanges(history)).toEqual([]);
  expect(checkChanges({ ...history, list: { ...list, rows: [b], isSnapshot: false } })).toEqual([]);
});

test.each<[string, Partial<ChangeHistory>]>([
  ['change 2 (ADDED 1) came after 2', { changes: [added, added, updated, removed] }],
  ['change 6 (REMOVED 1) has the previous row', { changes: [added, removed] }],
  ['change 2 (ADDED 1) has the previous row', { list: { ...list, rows: [b] } }],
  ['change 5 (ADDED 1) has the rows', { changes: [added, { ...updated, kind: 'ADDED' }, removed] }],
  ['row 1 ends as', { changes: [added, updated] }],
  ['the acknowledged write "a" has 0 events', { changes: [] }],
  ['the rejected write "b" has an event', { writes: { ...writes, rejected: ['b'] } }],
  ['is outside the filter', { matches: ({ name }) => name === 'a' }],
])('reports: %s', (violation, difference) => {
  expect(checkChanges({ ...history, ...difference })[0]).toContain(violation);
});
