import { expect, test } from 'vitest';
import type { RowChanges } from '../../../src/admin/history/reversals.js';
import { readLoggedValue } from '../../../src/admin/history/selection.js';
import { fitsOneBatch, splitIntoBatches } from '../../../src/admin/history/undo-batches.js';
import { groupReversals } from '../../../src/admin/history/undo-groups.js';
import { readAllChanges } from '../../../src/admin/history/undo-plan.js';
import { UndoScope } from '../../../src/admin/history/undo-scope.js';
import { Row } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import type { VisiblePastChange } from '../../../src/records/store/changes/history.js';
import { hideFields } from '../../../src/records/store/masks.js';
import { spaces } from '../../support/spaces.js';

const employees = findSpace('employees', spaces);

/**
 * A story has the versions of one row, with the transaction of each change in between. A version has a letter for the name, and can have
 * one for the position. `-` is no row.
 */
function parseStory(story: string, id: number): RowChanges {
  const words = story.split(' ');
  const toRow = (version = '-') =>
    version === '-' ? null : hideFields(employees, new Row([id, version[0], version[1] ?? '']), null);
  const common = {
    kind: 'UPDATED',
    id: String(id),
    at: new Date(0),
    shard: '',
    bytes: 0,
  } as const;
  const changeAt = (who: string, number: number): VisiblePastChange => ({
    ...common,
    number,
    transaction: who,
    author: { subject: who, operation: who },
    previous: toRow(words[number - 1]),
    row: toRow(words[number + 1]),
  });
  const changes = words.flatMap((who, number) => (number % 2 === 1 ? changeAt(who, number) : []));
  return { space: employees, id: String(id), changes: changes.toReversed() };
}

function planUndoOfAnn(stories: readonly string[], { isPartial = false } = {}): UndoScope {
  const transactions = new Set(['ann', 'ann2', 'ann3']);
  return new UndoScope(stories.map(parseStory), { transactions, isPartial });
}

/** Returns the version that each row gets, or null if it stays. */
function listResults(scope: UndoScope, rowCount: number): readonly (string | null)[] {
  return Array.from({ length: rowCount }, (_, id) => {
    const reversal = scope.listReversals().find(({ last }) => last.id === String(id));
    if (reversal === undefined) return null;
    const letters = employees.fields.slice(1, 3).map((field) => readLoggedValue(reversal.wanted, field));
    return reversal.wanted === null ? '-' : letters.join('');
  });
}

test.for([
  ['A ann B', 'A', null],
  ['A ann -', 'A', null],
  ['- ann A ann B', '-', null],
  ['A bob B ann C ann D', 'B', null],
  ['- ann A ann -', null, null],
  ['- ann A bob -', null, null],
  ['A ann B bob C', null, 'bob'],
  ['A ann B bob C bob B', null, 'bob'],
  ['A ann B bob A', null, null],
  ['A ann B bob C ann2 D', 'C', 'bob'],
  ['A ann B ann C undo A', null, null],
  ['A ann B bob C ann2 D undo C', null, 'bob'],
  ['A ann B bob C undo B', 'A', null],
  ['A ann B undo A undo B', 'A', null],
  ['A ann - undo A bob -', null, null],
  ['Ax ann Bx bob By', 'Ay', null],
  ['Ax ann Bx bob By ann2 -', 'Ay', null],
  ['Ax ann Bx bob By undo Ay', null, null],
  ['Ax ann By bob Bz', null, 'bob'],
  ['Ax ann Bx bob -', null, 'bob'],
  ['- ann Ax bob Ay', null, 'bob'],
] as const)('an undo of ann in "%s" leads to %s, and stops at %s', ([story, version, other]) => {
  const scope = planUndoOfAnn([story]);
  const [overtaken] = scope.listOvertakenRows();
  expect([...listResults(scope, 1), overtaken?.later.transaction ?? null]).toEqual([version, other]);
});

test.for([
  ['another row of its transaction was changed', ['A ann B', 'A ann B bob C'], ['A', null]],
  ['another row has its former value only by chance', ['A ann B', 'A ann B bob A'], ['A', null]],
  [
    'a later transaction on that row stays',
    ['A ann B', 'A ann B ann2 C', 'A ann2 B bob C'],
    ['A', 'A', null],
  ],
] as const)('a row stays if %s, unless parts are asked for', ([, stories, partialResults]) => {
  const scope = planUndoOfAnn(stories);
  expect(scope.listReversals()).toEqual([]);
  expect(scope.countRemainingRows()).toBe(stories.length);
  expect(listResults(planUndoOfAnn(stories, { isPartial: true }), stories.length)).toEqual(partialResults);
});

test('a transaction that stays does not keep a later one', () => {
  expect(listResults(planUndoOfAnn(['A ann B ann2 C', 'A ann B bob C']), 2)).toEqual(['B', null]);
});

test('the rest of a transaction is undone after an interrupted undo', () => {
  expect(listResults(planUndoOfAnn(['A ann B undo A', 'A ann B']), 2)).toEqual([null, 'A']);
});

test('an earlier undo has also taken back the changes that needed no write', () => {
  const scope = planUndoOfAnn([
    'A ann B undo A',
    'A ann B ann2 A bob C',
    'A ann2 B ann3 A',
    'A ann3 B undo A',
  ]);
  expect([scope.listReversals(), scope.countRemainingRows()]).toEqual([[], 0]);
});

test('transactions with a common row are one group, even if that row needs no write', () => {
  const scope = planUndoOfAnn(['A ann B', 'A ann B ann2 A', 'A ann2 B', 'A ann3 B']);
  const groups = groupReversals(scope.listReversals(), scope.listPendingChanges());
  expect(groups.map(({ reversals }) => reversals.map(({ last }) => last.id))).toEqual([['3'], ['2', '0']]);
});

test.each([
  { rows: 1_000, bytes: 2_097, parts: [1_000] },
  { rows: 3_001, bytes: 1, parts: [1_000, 1_000, 1_000, 1] },
  { rows: 5, bytes: 2 ** 20, parts: [2, 2, 1] },
])(
  'a transaction of $rows rows with $bytes bytes is reverted in the parts $parts',
  ({ rows, bytes, parts }) => {
    const small = planUndoOfAnn(Array.from({ length: rows }, () => 'A ann B')).listReversals();
    const reversals = small.map((reversal) => ({ ...reversal, first: { ...reversal.first, bytes } }));
    expect(fitsOneBatch(reversals)).toBe(parts.length === 1);
    expect(Array.from(splitIntoBatches(reversals), ({ length }) => length)).toEqual(parts);
  },
);

test('undo reads a million changes of a space, and stops there', async () => {
  const changes = Array.from({ length: 500 }, () => parseStory('A ann B', 1).changes).flat();
  let readCount = 0;
  function readLogOf(changeCount: number) {
    readCount = 0;
    async function history() {
      readCount += changes.length;
      const next = readCount < changeCount ? new Map<string, number>() : null;
      return { changes, next, reach: { at: new Date(0), hasAllEntries: true }, chainLinks: [] };
    }
    return readAllChanges({ beginBatch: async () => ({ history }) }, { space: employees, filter: {} });
  }

  expect((await readLogOf(1e6)).changes.length).toBe(1e6);
  await expect(readLogOf(1e9)).rejects.toThrow('employees has more than 1000000 changes');
  expect(readCount).toBe(1e6 + 500);
});
