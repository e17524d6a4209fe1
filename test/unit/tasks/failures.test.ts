import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createReadLimitError } from '../../../src/extensions/database/read-budget.js';
import {
  BytesExceededError,
  FilterTooExpensiveError,
  ReadNotRepeatableError,
  TooManyDependentsError,
  WorkLimitError,
} from '../../../src/records/model/errors.js';
import { TaskQueueFullError } from '../../../src/records/query/tasks.js';
import { decideRetryTime, describeFailure } from '../../../src/tasks/failures.js';

const createError = (properties: object) => Object.assign(new Error('Failed'), properties);

test.each([
  [{ message: 'Invalid key', code: 'AUTH' }, 'AUTH', 'Invalid key'],
  [createError({ message: { detail: 'No access' } }), 'Error', '{"detail":"No access"}'],
  [createError({ message: 404, name: 7 }), 'Error', '404'],
  [createError({ cause: { message: 'Refused' } }), 'Error', 'Failed: Refused'],
  [{ status: 401, token: 'secret' }, 'Error', 'An object without a message was thrown: { status, token }'],
  ['Text', 'Error', 'Text'],
])('the failure of a task that throws %j has its message', (thrown, code, message) => {
  expect(describeFailure(thrown)).toEqual({ code, message });
});

test.each([
  [new WorkLimitError('send', 'would change more than 1000 rows'), 0],
  [new BytesExceededError('rowBytes', 1), 0],
  [new TooManyDependentsError('dependentRows', 1), 500],
  [new BytesExceededError('responseBytes', 1), 500],
  [createReadLimitError({ problem: 'Too costly', advice: 'read less', limit: 'readCost', max: 5 }), 500],
  [new ReadNotRepeatableError({ reason: 'scan', space: 'users', followsWrites: false }), 500],
  [new FilterTooExpensiveError({ space: 'users', fields: [], can_index: false, is_order: false }), 500],
  [new TaskQueueFullError('send'), 500],
  [createError({ message: 'The rate limit of another service', code: 'LIMIT_EXCEEDED' }), 500],
])('after "%s", a task without reads is retried for %d ms', (error, retryForMs) => {
  expect(decideRetryTime(error, 500, { hasRead: false })).toBe(retryForMs);
});

const refusals = ['A', 'B', 'A', 'C', 'D', 'E'].map((name) => new Error(`${name} refused`));
const cyclicError = new AggregateError([], 'Cycle');
cyclicError.errors.push(cyclicError, cyclicError);

test.each([
  ['A refused; B refused', new AggregateError(refusals.slice(0, 3))],
  ['No mirror: A refused; B refused; C refused; and 2 more', new AggregateError(refusals, 'No mirror')],
  ['fetch failed: E refused', new Error('fetch failed', { cause: new AggregateError(refusals.slice(5)) })],
  ['A; B', new AggregateError(['A', new AggregateError(['B'])])],
  ['AggregateError', new AggregateError([])],
  ['Cycle', cyclicError],
])('an AggregateError is described by its errors: %s', (message, thrown) => {
  expect(describeFailure(thrown).message).toBe(message);
});

test('any thrown value gives a failure that a node can store', async () => {
  const value = fc.anything({ withBigInt: true, withNullPrototype: true });
  const error = fc.record({ message: value, name: value, code: value, cause: value }).map(createError);
  await fc.assert(
    fc.property(fc.oneof(value, error), (thrown) => {
      expect(describeFailure(thrown)).toEqual({ code: expect.any(String), message: expect.any(String) });
    }),
  );
});
