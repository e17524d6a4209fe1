import { expect, test } from 'vitest';
import { checkVersionsKnowKeys, listNewerKeys } from '../../../src/admin/release/newer-keys.js';

const declaring = (space: object) => ({ given: { rooms: space }, givenAccess: undefined });

test('each key of version 0.6.0 is found with its path', () => {
  const space = {
    checks: {},
    expires: 'until',
    read: { or: [{ organization: 'readable' }, { owner: { not: 'writable' } }] },
    fields: [
      { immutable: false, same: [], transitions: {}, pattern: 'a', lowercase: true },
      { type: 'varbinary', min: 1, max: 2, write: { organization: 'writable' } },
    ],
  };
  const paths = listNewerKeys({ ...declaring(space), givenAccess: null });
  expect(paths.map((path) => path.replace('spaces.rooms.', ''))).toEqual([
    'access',
    'checks',
    'expires',
    'read.or[0].organization',
    'read.or[1].owner.not',
    ...['immutable', 'same', 'transitions', 'pattern', 'lowercase'].map((key) => `fields[0].${key}`),
    'fields[1].min',
    'fields[1].max',
    'fields[1].write.organization',
  ]);
});

test('values, claims and fields that are named like these keys are not found', () => {
  const space = {
    read: {
      mode: { eq: 'readable', in: ['writable'], startsWith: 'readable' },
      readable: { claim: 'readable' },
    },
    fields: [{ name: 'pattern', type: 'string', max: 9, default: 'readable', values: ['readable'] }],
    rows: [{ checks: 'readable' }],
  };
  expect(listNewerKeys(declaring(space))).toEqual([]);
});

test('an unreachable node gives a warning, and only for a file with such keys', () => {
  const nodes = [
    { name: 'a', status: { packageVersion: '0.6.0' } },
    { name: 'b', status: null },
  ];
  expect(checkVersionsKnowKeys(declaring({}), nodes)).toEqual([]);
  expect(checkVersionsKnowKeys(declaring({ checks: {} }), nodes)).toEqual([
    'The version of b is unknown: it needs 0.6.0 or later to start with this file',
  ]);
});
