import { expect, test } from 'vitest';
import { toInvalidMarkKey } from '../../../web/console/graphql/response.js';
import {
  buildUndoInput,
  findUndoObstacle,
  isExactCopy,
  maxUndoSteps,
  type SavedStep,
  UndoHistory,
} from '../../../web/console/state/undo-history.js';
import { personSpace } from './console-spaces.js';

function findField(fieldName: string, ...missingPermissions: readonly string[]) {
  const field = personSpace(...missingPermissions).fields.find(({ name }) => name === fieldName);
  if (field === undefined) throw new Error(`There is no field ${fieldName}`);
  return field;
}

const salary = findField('salary');
const row = { id: '7', salary: 20 };
const step: SavedStep = {
  kind: 'saved',
  fieldName: 'salary',
  row,
  previousValue: 10,
  isPreviousKnown: true,
  idempotencyKey: 'key',
};

test('an undo stores the previous value, and expects the saved value', () => {
  expect(buildUndoInput(step, salary)).toEqual({
    id: '7',
    salary: 10,
    expected: { salary: 20 },
    idempotencyKey: 'key',
  });
});

test.each([
  ['{"size":2}', { size: 2 }],
  [null, null],
])('the JSON value %s is sent parsed', (previousValue, variable) => {
  const input = buildUndoInput({ ...step, previousValue }, { ...salary, input: 'json' });
  expect(input).toMatchObject({ salary: variable });
});

test('a null that can stand for a hidden or invalid value is no exact copy, nor is a string with lost bytes', () => {
  expect(isExactCopy(null, { row, field: salary })).toBe(true);
  expect(isExactCopy(null, { row, field: findField('salary', 'salaries:read') })).toBe(false);
  expect(isExactCopy(null, { row, field: { ...salary, hasReadRule: true } })).toBe(false);
  expect(isExactCopy(10, { row, field: { ...salary, hasReadRule: true } })).toBe(true);
  expect(isExactCopy(null, { row: { ...row, [toInvalidMarkKey('salary')]: true }, field: salary })).toBe(
    false,
  );
  expect(isExactCopy('Zo\ufffd', { row, field: findField('name') })).toBe(false);
});

test('a step is not undone without its previous value, or without `expected`', () => {
  expect(findUndoObstacle(step, salary)).toBeNull();
  expect(findUndoObstacle({ ...step, isPreviousKnown: false }, salary)).toMatch(/hidden/);
  expect(findUndoObstacle(step, { ...salary, can: { ...salary.can, expect: false } })).toMatch(
    /another user/,
  );
});

test('each space keeps its newest steps, and several dialogs in a row are one step', () => {
  const history = new UndoHistory();
  for (let previousValue = 0; previousValue < maxUndoSteps; previousValue++)
    history.add('people', { ...step, previousValue });
  history.add('people', { kind: 'dialog' });
  history.add('people', { kind: 'dialog' });

  expect(history.list('people')).toHaveLength(maxUndoSteps);
  expect(history.list('people')[0]).toMatchObject({ previousValue: 1 });
  expect(history.list('departments')).toEqual([]);
});
