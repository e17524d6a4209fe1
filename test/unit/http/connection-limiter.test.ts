import { expect, test } from 'vitest';
import { ConnectionLimiter } from '../../../src/http/connection-limiter.js';

test('a subject cannot open more connections than the limit, until one closes', () => {
  const limiter = new ConnectionLimiter(2);
  const connections = [limiter.open('a'), limiter.open('a')];
  expect(limiter.open('a')).toBeNull();
  expect(limiter.open('b')).not.toBeNull();
  connections[0]?.();
  expect(limiter.open('a')).not.toBeNull();
  expect(limiter.open('a')).toBeNull();
});

test('a subject without connections takes no memory', () => {
  const limiter = new ConnectionLimiter(2);
  const connections = [limiter.open('a'), limiter.open('a'), limiter.open('b')];
  expect(limiter.size).toBe(2);
  for (const close of connections) close?.();
  expect(limiter.size).toBe(0);
});

test('a limit of 0 is no limit', () => {
  const limiter = new ConnectionLimiter(0);
  for (let open = 0; open < 1_000; open++) expect(limiter.open('a')).not.toBeNull();
});
