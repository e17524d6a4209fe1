import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { listNewerKeys } from '../../../src/admin/release/newer-keys.js';
import { checkVersionsKnowKeys } from '../../../src/admin/release/required-versions.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';

const declaring = (space: object) => ({ declaration: { given: { rooms: space }, givenAccess: undefined } });

test('each key of version 0.6.0 is found with its path', () => {
  const space = {
    checks: {},
    expires: 'until',
    read: { or: [{ organization: 'readable' }, { owner: { not: 'writable' } }] },
    fields: [
      { name: 'code', immutable: false, same: [], transitions: {}, pattern: 'a', lowercase: true },
      { name: 'photo', type: 'varbinary', min: 1, max: 2, write: { organization: 'writable' } },
    ],
  };
  const keys = listNewerKeys({ declaration: { given: { rooms: space }, givenAccess: null } });
  expect(keys.map(({ place }) => place.replace('spaces.rooms.', ''))).toEqual([
    'access',
    'checks',
    'expires',
    'read.or[0].organization',
    'read.or[1].owner.not',
    ...['immutable', 'same', 'transitions', 'pattern', 'lowercase'].map((key) => `fields.code.${key}`),
    'fields.photo.min',
    'fields.photo.max',
    'fields.photo.write.organization',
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
    'The version of b cannot be checked while it is unreachable; this project needs 0.6.0 or later',
  ]);
});

test('derived fields, trees and single rows need version 0.7.0', () => {
  const keys = listNewerKeys(
    declaring({ derived: {}, fields: [{ name: 'up', tree: true, inverse_row: 'room' }] }),
  );
  expect(keys).toEqual(
    ['derived', 'fields.up.tree', 'fields.up.inverse_row'].map((key) => ({
      version: '0.7.0',
      place: `spaces.rooms.${key}`,
    })),
  );
});

test('the additions of version 0.7.0 are found in the file and in the code', () => {
  const code = { place: 'a.ts:1', readOwnWrites: true };
  const keys = listNewerKeys({
    ...declaring({ fields: [{ on_update: 'now' }, { name: 'editor', on_update: { claim: 'sub' } }] }),
    readOwnWrites: true,
    operations: [
      { ...code, name: 'hire', root: 'Mutation' },
      { ...code, name: 'fire', root: 'Mutation', result: () => true },
      { ...code, name: 'list', root: 'Query' },
    ],
    tasks: [{ ...code, name: 'payroll', each: {} }],
    routes: [{ ...code, name: 'hook', readOwnWrites: false }],
  });
  expect(keys.map(({ version, place }) => `${version} ${place}`)).toEqual([
    '0.7.0 read_own_writes',
    '0.7.0 spaces.rooms.fields.editor.on_update.claim',
    '0.7.0 a.ts:1: hire has one function',
    '0.7.0 a.ts:1: hook has readOwnWrites',
    '0.7.0 a.ts:1: payroll has each',
  ]);
});

test('the additions of version 0.8.0 are found in the file and in the code', () => {
  const derived = { a: { average: 'x.y', scale: 1 }, b: { divide: [1, 2] }, c: { count: 'x' } };
  const { spaces } = parseDeclaration({ rooms: { fields: [{ name: 'id', type: 'unsigned' }] } });
  const args = Object.fromEntries(
    spaces.map((space) => ['filter', { kind: 'filter', space, spaces } as const]),
  );
  const keys = listNewerKeys({
    ...declaring({ fields: [{ name: 'size', ordered: true }], derived }),
    operations: [{ place: 'a', name: 'find', root: 'Query', args, rows: { all: spaces } }],
    tasks: [{ place: 'a', name: 'tag', as: 'task', onDone: () => {}, touch: false }],
  });
  expect(keys.filter(({ version }) => version === '0.8.0').map(({ place }) => place)).toEqual([
    ...['fields.size.ordered', 'derived.a.average', 'derived.a.scale', 'derived.b.divide'].map(
      (key) => `spaces.rooms.${key}`,
    ),
    ...['find has t.filter', 'find has a list in rows', 'tag has as', 'tag has onDone', 'tag has touch'].map(
      (use) => `a: ${use}`,
    ),
  ]);
});

test('named rules and the update rule of a field are refused beside version 0.8.0', () => {
  const project = declaring({
    rules: { owned: true },
    update: 'owned',
    fields: [{ name: 'code', update: false }],
  });
  const places = ['spaces.rooms.rules', 'spaces.rooms.fields.code.update'];
  expect(listNewerKeys(project)).toEqual(places.map((place) => ({ version: '0.9.0', place })));

  const checkBeside = (packageVersion: string) => () =>
    checkVersionsKnowKeys(project, [{ name: 'a', status: { packageVersion } }]);
  expect(checkBeside('0.8.0')).toThrow('spaces.rooms.fields.code.update: version 0.8.0 does not know this');
  expect(checkBeside('0.9.0')).not.toThrow();
});

test('a unique key with a condition is refused beside version 0.9.0', () => {
  const project = declaring({ unique: [['a', 'b'], { fields: ['a'], where: { b: { is_null: true } } }] });
  const checkBeside = (packageVersion: string) => () =>
    checkVersionsKnowKeys(project, [{ name: 'a', status: { packageVersion } }]);
  expect(checkBeside('0.9.0')).toThrow('spaces.rooms.unique[1].where: version 0.9.0 does not know this');
  expect(checkBeside('0.10.0')).not.toThrow();
});

test('beside a node of version 0.10.0, the refusal names a node of 0.6.0 as the oldest', () => {
  const project = { ...declaring({}), readOwnWrites: true };
  const nodes = ['0.10.0', '0.6.0'].map((name) => ({ name, status: { packageVersion: name } }));
  const check = () => checkVersionsKnowKeys(project, nodes);
  expect(check).toThrow('version 0.6.0 does not know this');
  expect(check).not.toThrow('0.10.0');
});

test('a refusal names only what the oldest version does not know', () => {
  const project = { ...declaring({ checks: {} }), readOwnWrites: true };
  const checkBeside = (packageVersion: string) => () =>
    checkVersionsKnowKeys(project, [{ name: 'a', status: { packageVersion } }]);
  expect(checkBeside('0.4.0')).toThrow('checks: version 0.5.0 does not know this');
  expect(checkBeside('0.6.1')).toThrow('needs version 0.7.0');
  expect(checkBeside('0.6.1')).not.toThrow('checks');
  expect(checkBeside('0.10.0')).not.toThrow();
});

test('text, scale, the default of a nullable field, and before need version 0.7.0', () => {
  const given = parse(`
    rooms:
      update: { before: { id: { eq: 1 } } }
      fields:
        - { name: id, type: unsigned }
        - { name: note, type: text }
        - { name: price, type: decimal, scale: 2, is_nullable: true, default: '1' }
        - { name: owner, type: string, is_nullable: true, default: { claim: sub } }`);
  const { spaces } = parseDeclaration(given);
  const keys = listNewerKeys({ declaration: { given, givenAccess: undefined }, spaces });
  const places = ['update', 'fields.note.type', 'fields.price.scale', 'fields.price.default'];
  expect(keys).toEqual(places.map((place) => ({ version: '0.7.0', place: `spaces.rooms.${place}` })));
});

test('removed_spaces needs version 0.8.0, even if it is empty', () => {
  const declaration = { given: {}, givenAccess: undefined, removedSpaces: [] };
  expect(listNewerKeys({ declaration })).toEqual([{ version: '0.8.0', place: 'removed_spaces' }]);
});

test('a tracked task needs version 0.9.0', () => {
  const keys = listNewerKeys({ ...declaring({}), tasks: [{ place: 'a', name: 'tag', tracked: true }] });
  expect(keys).toContainEqual({ version: '0.9.0', place: 'a: tag has tracked' });
});
