import { expect, test } from 'vitest';
import type { ApiRow } from '../../../web/console/graphql/records.js';
import { parseForm } from '../../../web/console/state/record-form.js';
import { markDifference, planPutBack } from '../../../web/console/state/versions.js';
import { describeOrders } from './order-spaces.js';

const former = {
  id: '1',
  number: 'A',
  status: 'open',
  total: '1.250',
  margin: null,
  updatedAt: '2026-01-01T00:00:00Z',
};
const today = {
  id: '1',
  number: 'B',
  status: 'paid',
  total: '9',
  margin: 3,
  updatedAt: '2026-02-01T00:00:00Z',
};

function putBack(version: ApiRow, current: ApiRow | null, ...missing: readonly string[]) {
  const { orders } = describeOrders(...missing);
  const { edits, skipped } = planPutBack(orders, { version, current });
  return { ...parseForm(orders, { row: current, edits }), skipped: skipped.map(({ name }) => name) };
}

test('a version is put back exactly and with expected, except for immutable, final and generated values', () => {
  expect(putBack(former, today)).toEqual({
    input: { id: '1', total: '1.250', margin: null, expected: { total: '9', margin: 3 } },
    problems: {},
    skipped: ['number', 'status', 'updatedAt'],
  });
});

test('a hidden value is not cleared', () => {
  const { input, skipped } = putBack(former, today, 'margins:read');
  expect(input).not.toHaveProperty('margin');
  expect(skipped).toContain('margin');
});

test('a required field that the version lacks keeps its value', () => {
  expect(putBack({ ...today, total: null }, today)).toMatchObject({ skipped: ['total'] });
});

test('a removed row is added with its id, and in its first state', () => {
  expect(putBack(today, null)).toEqual({
    input: { id: '1', number: 'B', total: '9', margin: 3 },
    problems: {},
    skipped: ['status', 'updatedAt'],
  });
});

test.each([
  ['Ring twice, then wait', 'Ring once, then wait', ['Ring ', 'twice', ', then wait']],
  ['a a', 'a a a', ['a a', '', '']],
  ['a a a', 'a a', ['a a', ' a', '']],
  ['Köln 😀', 'Köln 😁', ['Köln ', '😀', '']],
  ['new', '', ['', 'new', '']],
])('%j differs from %j in %j', (text, otherText, expected) => {
  expect(markDifference(text, otherText)).toEqual(expected);
});
