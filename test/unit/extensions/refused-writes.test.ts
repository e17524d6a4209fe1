import { expect, test } from 'vitest';
import { OperationError } from '../../../src/extensions/api.js';
import { findNamedError, type RefusalHandler } from '../../../src/extensions/database/refused-writes.js';

const operation = Object({ name: 'redeem', place: 'operations/promos.ts:3' });
const site = { format: () => 'operations/promos.ts:7' };
const refuse = (onRefusal: RefusalHandler) =>
  findNamedError(operation, Object({ site, onRefusal }), new Error('Refused'));

test.each([undefined, null])('an onRefusal that returns %s leaves the usual error', (nothing) => {
  expect(refuse(() => nothing)).toBeUndefined();
});

test.each([
  ['It cannot be async', async () => new OperationError('USED_UP', 'This code is used up')],
  ['It has returned a value of the type string', () => 'USED_UP'],
  ['It has returned another error: RangeError', () => new RangeError('Used up')],
])('a wrong onRefusal is named with the line of its write: %s', (mistake, onRefusal) => {
  expect(() => refuse(onRefusal)).toThrow(
    new RegExp(`^operations/promos.ts:7: redeem: onRefusal .*${mistake}$`),
  );
});

test('an OperationError cannot take its message for its code', () => {
  expect(() => Reflect.construct(OperationError, ['This code is used up'])).toThrow(
    'needs a code and a message',
  );
});
