import { expect, test } from 'vitest';
import { expiresFieldCheck } from '../../../../src/admin/checks/expiry-checks.js';
import { parseDeclaration } from '../../../../src/records/declaration/declaration.js';

function listLevels(spaceKeys: object, fieldKeys: object): readonly string[] {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'until', type: 'datetime', is_nullable: true, ...fieldKeys },
  ];
  const { spaces, problems } = parseDeclaration({ holds: { fields, ...spaceKeys } });
  expect(problems).toEqual([]);
  return [expiresFieldCheck.run({ cluster: { spaces } })].flat().map(({ level }) => level);
}

test('a project without expires gets no finding', () => {
  expect(listLevels({}, {})).toEqual([]);
});

test.for([
  ['warning', {}, {}],
  ['warning', { add: false }, {}],
  ['warning', { update: false }, {}],
  ['warning', {}, { immutable: true }],
  ['warning', {}, { permission: 'times:read' }],
  ['ok', {}, { write: false }],
  ['ok', {}, { write: true }],
  ['ok', {}, { write: { permission: 'holds:extend' } }],
  ['ok', { write: false }, {}],
  ['ok', { mutations: false }, {}],
  ['ok', { add: false, update: false }, {}],
  ['ok', { add: false }, { immutable: true }],
] as const)('the level is %s for a space with %j and a field with %j', ([level, spaceKeys, fieldKeys]) => {
  expect(listLevels({ expires: 'until', ...spaceKeys }, fieldKeys)).toEqual([level]);
});
