import { expect, test } from 'vitest';
import { validatesWithVshard } from '../../../src/node-setup/vshard.js';

const nodes = (options: string) =>
  `groups: { all: { replicasets: { one: { ${options} instances: { a: {} } } } } }`;
const global = `sharding: { bucket_count: 30 }\n${nodes('')}`;

test.each([
  ['tarantool3', global, true],
  ['tarantool3', nodes('sharding: { weight: 2 },'), true],
  ['tarantool3', nodes(''), false],
  ['tarantool2', global, false],
] as const)(
  'only Tarantool 3 needs vshard for `sharding` without roles: %s, case %#',
  (engine, text, expected) => {
    expect(validatesWithVshard({ engine, version: '', path: 'tarantool' }, text)).toBe(expected);
  },
);
