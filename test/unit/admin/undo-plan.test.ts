import { expect, test } from 'vitest';
import { readLoggedValue } from '../../../src/admin/history/selection.js';
import { decideRowUndo } from '../../../src/admin/history/undo-plan.js';
import { Row } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import type { VisiblePastChange } from '../../../src/records/store/changes/history.js';
import { hideFields } from '../../../src/records/store/masks.js';
import { spaces } from '../../support/spaces.js';

const employees = findSpace('employees', spaces);
const rowOf = (name = '-') => (name === '-' ? null : hideFields(employees, new Row([1, name]), null));

/** A story has the names of one row, with the author of each change in between. `-` is no row. */
function changesOf(story: string): readonly VisiblePastChange[] {
  const words = story.split(' ');
  const common = {
    kind: 'UPDATED',
    id: '1',
    at: new Date(0),
    shard: '',
    bytes: 0,
    isPartial: false,
  } as const;
  const changeAt = (who: string, number: number): VisiblePastChange => ({
    ...common,
    number,
    transaction: who,
    author: { subject: who, operation: who },
    previous: rowOf(words[number - 1]),
    row: rowOf(words[number + 1]),
  });
  return words.flatMap((who, number) => (number % 2 === 1 ? changeAt(who, number) : [])).toReversed();
}

test.for([
  ['A ann B', 'A', null],
  ['A ann -', 'A', null],
  ['- ann A ann B', '-', null],
  ['A bob B ann C ann D', 'B', null],
  ['- ann A ann -', null, null],
  ['A ann B bob C', null, 'bob'],
  ['A ann B bob C bob B', null, 'bob'],
  ['A ann B bob A', null, null],
  ['A ann B bob C ann D', 'C', 'bob'],
  ['A ann B ann C undo A', null, null],
  ['A ann B bob C ann D undo C', null, 'bob'],
  ['A ann B bob C undo B', 'A', null],
  ['A ann - undo A bob -', null, 'bob'],
] as const)('an undo of ann in "%s" leads to %s, and stops at %s', ([story, name, other]) => {
  const { reversal, later } = decideRowUndo(employees, changesOf(story), new Set(['ann']));
  const values =
    reversal && employees.fields.map((field) => readLoggedValue(reversal.first.previous, field) ?? '-');
  expect([values?.[1] ?? null, later?.transaction ?? null]).toEqual([name, other]);
});
