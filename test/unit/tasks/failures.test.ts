import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { describeFailure } from '../../../src/tasks/failures.js';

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

test('any thrown value gives a failure that a node can store', () => {
  const value = fc.anything({ withBigInt: true, withNullPrototype: true });
  const error = fc.record({ message: value, name: value, code: value, cause: value }).map(createError);
  fc.assert(
    fc.property(fc.oneof(value, error), (thrown) => {
      expect(describeFailure(thrown)).toEqual({ code: expect.any(String), message: expect.any(String) });
    }),
  );
});
