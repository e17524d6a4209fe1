import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { t } from '../../../src/extensions/api.js';
import { namedOperators } from '../../../src/records/query/filter.js';
import { fieldTypes } from '../../../src/records/values/field-types.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Names what a new field type or filter operator still needs, once its entry in TypeScript compiles. */

const script = `
  local types = {}
  for name, entry in pairs(require('records.values.types')) do
      types[name] = {
          operatorGroups = require('fun').iter(entry.operators):totable(),
          storedAs = entry.stored_as,
          isUnordered = entry.is_unordered == true,
          numberKind = entry.number_kind,
          hasOneEncoding = entry.has_one_encoding,
          isUnhashable = entry.is_unhashable,
      }
  end
  local groups = {}
  for name, entry in pairs(require('records.read.conditions').OPERATORS) do
      groups[name] = entry.group or 'null'
  end
  print(require('json').encode({types = types, operatorGroups = groups}))
  os.exit()
`;

const { path } = await findTestTarantool();
const cwd = `${packageRoot}cluster/instances.enabled/employees`;
const lua: Record<'types' | 'operatorGroups', Record<string, unknown>> = JSON.parse(
  execFileSync(path, ['-e', script], { cwd, encoding: 'utf8', timeout: 30_000 }),
);

const readPage = (page: string): string => readFileSync(packageRoot + page, 'utf8');

test.each(namedOperators)('the operator $name is complete', ({ name, graphqlName, group }) => {
  expect.soft(lua.operatorGroups[name], 'an entry in records/read/conditions.lua').toBe(group);
  expect.soft(readPage('docs/filters.md'), 'a row in docs/filters.md').toContain(`\`${graphqlName}`);
});

test.each(Object.entries(fieldTypes))('the field type %s is complete', (name, type) => {
  expect.soft(lua.types[name], 'an entry in records/values/types.lua').toEqual({
    operatorGroups: expect.arrayContaining([...type.operators]),
    storedAs: type.storedAs,
    isUnordered: type.isUnordered ?? false,
    numberKind: type.numberKind,
    hasOneEncoding: type.hasOneEncoding,
    isUnhashable: type.isUnhashable,
  });
  expect
    .soft(Object.values(t), 'its scalar in `t` of src/extensions/api.ts')
    .toContainEqual({ kind: 'scalar', name: type.scalar.name });
  expect.soft(readPage('docs/spaces.md'), 'a row in docs/spaces.md').toContain(`\`${name}\``);
});

test('the nodes have no field type or operator that the gateway lacks', () => {
  expect(Object.keys(lua.types).toSorted()).toEqual(Object.keys(fieldTypes).toSorted());
  expect(Object.keys(lua.operatorGroups).toSorted()).toEqual(
    namedOperators.map(({ name }) => name).toSorted(),
  );
});
