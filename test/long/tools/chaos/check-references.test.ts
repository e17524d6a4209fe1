import { describe, expect, test } from 'vitest';
import {
  type DepartmentOperation,
  type DepartmentStep,
  checkReferences,
} from '../../../../tools/chaos/checks/check-references.js';
import type { Outcome } from '../../../../tools/testkit/history.js';

const ok = (value: number | null = null): Outcome => ({ kind: 'ok', value });
const refused = (code: string): Outcome => ({ kind: 'refused', code });
const unknown: Outcome = { kind: 'unknown', code: 'OUTCOME_UNKNOWN' };
const operation = (invokedAt: number, step: DepartmentStep, outcome: Outcome): DepartmentOperation => ({
  step,
  outcome,
  invokedAt,
  completedAt: invokedAt + 10,
});
const move = (department: number | null) => ({ kind: 'move', employee: 'Ada', department }) as const;
const remove = (department: number) => ({ kind: 'remove', department }) as const;

/** Ada has moved from department 1 to 2, and 1 was removed. */
const history = [
  operation(0, { kind: 'add' }, ok(1)),
  operation(0, { kind: 'add' }, ok(2)),
  operation(20, move(1), ok(1)),
  operation(40, remove(1), refused('DEPARTMENT_IN_USE')),
  operation(60, move(2), ok(2)),
  operation(65, remove(1), ok(1)),
  operation(80, move(1), refused('DEPARTMENT_NOT_FOUND')),
];
const check = (
  more: readonly DepartmentOperation[],
  { departments = [2], department = 2 }: { departments?: number[]; department?: number | null } = {},
) => {
  const members = department === null ? [] : [{ employee: 'Ada', department }];
  return checkReferences([...history, ...more], new Map([['one', { departments, members }]]));
};

const leave = operation(100, move(null), ok());
const tryToRemove = operation(120, remove(2), unknown);
const tryToLeave = operation(100, move(null), unknown);

describe('The check of references', () => {
  test.each([
    ['the acknowledged moves and removals', [], {}],
    ['a removal of unknown outcome, applied', [leave, tryToRemove], { departments: [], department: null }],
    ['a removal of unknown outcome, not applied', [leave, tryToRemove], { department: null }],
    ['a last move of unknown outcome, applied', [tryToLeave], { department: null }],
    ['a last move of unknown outcome, not applied', [tryToLeave], {}],
  ])('accepts %s', (_, more, stored) => {
    expect(check(more, stored)).toEqual([]);
  });

  test.each([
    [
      'an employee whose department is gone',
      [],
      { departments: [2], department: 1 },
      ['one: Ada refers to department 1, which is missing', 'one: Ada is in department 1 after a move to 2'],
    ],
    [
      'a removal of a department with an employee, who moved later',
      [operation(100, remove(2), ok()), operation(120, move(null), ok())],
      { departments: [], department: null },
      ['department 2 was removed while Ada was in it'],
    ],
    [
      'a move into a removed department',
      [operation(100, move(1), ok(1)), operation(120, move(2), ok(2))],
      {},
      ['department 1 was removed while Ada was in it'],
    ],
    ['a lost move', [], { department: null }, ['one: Ada is in department null after a move to 2']],
    ['a lost department', [leave], { departments: [], department: null }, ['one: department 2 is lost']],
    ['a lost removal', [], { departments: [1, 2] }, ['one: department 1 is present after its removal']],
    [
      'DEPARTMENT_NOT_FOUND for a department that was never removed',
      [operation(100, move(2), refused('DEPARTMENT_NOT_FOUND'))],
      {},
      ['DEPARTMENT_NOT_FOUND for {"kind":"move","employee":"Ada","department":2}'],
    ],
    [
      'any other rejection',
      [operation(100, remove(2), refused('EMPLOYEE_NOT_FOUND'))],
      {},
      ['EMPLOYEE_NOT_FOUND for {"kind":"remove","department":2}'],
    ],
  ])('finds %s', (_, more, stored, problems) => {
    expect(check(more, stored)).toEqual(problems);
  });
});
