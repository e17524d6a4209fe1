import { expect, test } from 'vitest';
import { validatesWithVshard } from '../../../src/node-setup/vshard.js';

const nodes = (options: string) =>
  `groups: { all: { replicasets: { one: { ${options} instances: { a: {} } } } } }`;
const global = `sharding: { bucket_count: 30 }\n${nodes('')}`;

test.each([
  ['3.8.0', global, true],
  ['3.10.1', nodes('sharding: { weight: 2 },'), true],
  ['3.8.0', nodes(''), false],
  ['3.7.1', global, false],
])(
  'Tarantool needs vshard for `sharding` without roles since 3.8: %s, case %#',
  (version, text, expected) => {
    expect(validatesWithVshard({ engine: 'tarantool3', version, path: 'tarantool' }, text)).toBe(expected);
  },
);
