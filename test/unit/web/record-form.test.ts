import { describe, expect, test } from 'vitest';
import { findTextProblem } from '../../../src/records/values/texts.js';
import type { ApiRow } from '../../../web/console/graphql/records.js';
import { ApiError } from '../../../web/console/graphql/response.js';
import {
  type Edits,
  listEditableFields,
  parseForm,
  assignErrorsToInputs,
  getFormText,
  withEditedText,
} from '../../../web/console/state/record-form.js';
import { formatValue, formatRowName, parseInputText } from '../../../web/console/state/values.js';
import { personSpace } from './console-spaces.js';

const space = personSpace();
const withoutSalaries = personSpace('salaries:read');

const ada: ApiRow = {
  id: '1',
  name: 'Ada',
  salary: 6000,
  isActive: true,
  account: '1152921504606846976',
  hiredAt: '2026-01-31T12:00:00.000Z',
  departmentId: '7',
  department: { id: '7', title: 'Research' },
};

const failure = (code: string, facts: { field?: string; reason?: string } = {}) =>
  new ApiError('Message', { code, field: null, reason: null, retryable: false, ...facts });

describe('an error of the gateway is displayed', () => {
  test('at its field', () => {
    const error = failure('BAD_USER_INPUT', { field: 'input.salary', reason: 'must be an integer' });
    expect(assignErrorsToInputs(listEditableFields(space, null), error)).toEqual({
      salary: 'Must be an integer.',
    });
  });

  test('without the options of a declaration, which its user cannot change', () => {
    const reason = findTextProblem('a\tb', { min: null, max: null, isMultiline: false }) ?? '';
    const error = failure('BAD_USER_INPUT', { field: 'input.name', reason });
    expect(assignErrorsToInputs(listEditableFields(space, null), error)).toEqual({
      name: 'Must not contain a tab.',
    });
  });

  test.each([undefined, 'input.id', 'input.expected', 'input.idempotencyKey', 'first'])(
    'above the buttons if its field is not in the form (%s)',
    (field) => {
      const error = failure('PERSON_CHANGED', field === undefined ? {} : { field });
      expect(assignErrorsToInputs(listEditableFields(space, null), error)).toEqual({
        '': 'This person was changed in the meantime.',
      });
    },
  );
});

/** The result of a form after these texts were typed. */
function typeInto(row: ApiRow | null, texts: Readonly<Record<string, string>>, described = space) {
  let edits: Edits = {};
  for (const field of described.fields) {
    const text = texts[field.name];
    if (text !== undefined) edits = withEditedText({ row, edits }, { field, text });
  }
  return parseForm(described, { row, edits });
}

test('only fields with another text are sent and compared', () => {
  const texts = { salary: '7000', hiredAt: '2026-01-31T12:00:00.000', departmentId: '7 · Research' };
  expect(typeInto(ada, texts).input).toEqual({ id: '1', salary: 7000, expected: { salary: 6000 } });
});

test('numbers are displayed as they can be typed', () => {
  const numbers = space.fields.filter(({ name }) => ['salary', 'account'].includes(name));
  const displayed = numbers.map((field) => formatValue(ada, field));
  expect(displayed).toEqual(['6000', '1152921504606846976']);
  expect(numbers.map((field, index) => parseInputText(displayed[index] ?? '', field))).toEqual([
    ada['salary'],
    ada['account'],
  ]);
});

test('of a long text, lists and the names of buttons have the beginning, and the form has all', () => {
  const name = '😀'.repeat(90_000);
  const row = { ...ada, name };
  const beginning = `${'😀'.repeat(100)}…`;
  expect(space.fields.map((field) => formatValue(row, field))).toContain(beginning);
  expect(formatRowName(space, row)).toBe(beginning);
  expect(space.fields.map((field) => getFormText({ row, edits: {} }, field))).toContain(name);
});

test('only the types of values are checked before a request is sent', () => {
  const text = { name: ' ', salary: '-5', account: 'abc', hiredAt: '', departmentId: 'Research' };
  expect(typeInto(null, text)).toMatchObject({
    input: { name: ' ', salary: -5 },
    problems: {
      account: 'Must be an integer.',
      departmentId: 'Choose one from the list, or enter its id.',
    },
  });
});

test('an empty text is the default of a new row, and removes a value that can be null', () => {
  expect(typeInto(null, { name: 'Ada', salary: '1' })).toEqual({
    input: { name: 'Ada', salary: 1 },
    problems: {},
  });
  const { input, problems } = typeInto(ada, { salary: '', departmentId: '' });
  expect(input).toMatchObject({ departmentId: null });
  expect(problems).toEqual({ salary: 'Must have a value.' });
});

test('a hidden salary is kept by an empty text, and changed without a comparison', () => {
  const { salary: _salary, ...displayed } = ada;
  const inputFor = (salary: string) => typeInto(displayed, { salary }, withoutSalaries).input;
  expect(inputFor(' ')).toEqual({ id: '1', expected: {} });
  expect(inputFor('5 000')).toEqual({ id: '1', salary: 5000, expected: {} });
});
