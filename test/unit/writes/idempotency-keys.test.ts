import { expect, test } from 'vitest';
import { IdempotencyKeys, parseIdempotencyKey } from '../../../src/records/query/idempotency-keys.js';

test('the key of the input wins over the one of the operation', () => {
  const keys = new IdempotencyKeys('header');
  expect(keys.next('mine', 'a')).toBe('mine');
  expect(keys.next(null, 'b')).toBe('header');
});

// Gateways of version 0.1 make the same keys: a repetition may reach another gateway than the first attempt.
test('several mutations share the key of the operation without sharing a key, in the same way each time', () => {
  for (const keys of [new IdempotencyKeys('header'), new IdempotencyKeys('header')]) {
    const taken = ['a', 'b', 'c'].map((alias) => keys.next(undefined, alias));
    expect(taken).toEqual(['header', 'header:b', 'header:c']);
  }
});

test('an operation without a key gets one, with which it can be repeated', () => {
  const keys = new IdempotencyKeys(null);
  keys.begin(undefined, ['a', 'b']);
  expect(keys.repetitionKey).toBeNull();
  const taken = [keys.next(null, 'a'), keys.next(undefined, 'b')];
  expect(keys.repetitionKey).toMatch(/^[\da-f-]{36}$/);
  const repeated = new IdempotencyKeys(keys.repetitionKey);
  expect([repeated.next(null, 'a'), repeated.next(undefined, 'b')]).toEqual(taken);
  expect(new Set(taken).size).toBe(2);
});

test('an operation whose mutations have keys of their own needs no other', () => {
  const keys = new IdempotencyKeys('header');
  keys.begin(undefined, ['a', 'b']);
  keys.next('one', 'a');
  keys.next('two', 'b');
  expect(keys.repetitionKey).toBeNull();
});

test('a bad key is refused by the name of where it came from', () => {
  expect(() => new IdempotencyKeys('a b').begin(null, ['a'])).toThrow('Idempotency-Key must be');
  expect(() => new IdempotencyKeys('good').begin(7, ['a'])).toThrow('extensions.idempotencyKey must be');
  expect(() => new IdempotencyKeys(null).next('', 'a')).toThrow('input.idempotencyKey must be');
});

test.each([
  [128, ['addEmployee']],
  [124, ['first', 'abc']],
])('a key of %i characters is good for %j', (length, responseKeys) => {
  expect(() => new IdempotencyKeys('x'.repeat(length)).begin(null, responseKeys)).not.toThrow();
});

test('a key that is too long together with the name of a mutation is refused', () => {
  expect(() => new IdempotencyKeys('x'.repeat(125)).begin(null, ['first', 'abc'])).toThrow(
    'at most 127 characters together, not 125 and 3',
  );
});

test.each(['', 'a b', 'é', 'x'.repeat(129), 'a\n'])('%j cannot be an idempotency key', (key) => {
  expect(() => parseIdempotencyKey(key, 'input.idempotencyKey')).toThrow(
    'input.idempotencyKey must be 1 to 128 visible ASCII characters',
  );
});
