import { expect, test } from 'vitest';
import { findExcessPrivileges } from '../../../../src/admin/checks/node-config-checks.js';

const execute = (name: string) => ({ object: 'function', name, privileges: 'execute' });

test('the functions of the gateway are no excess, and others are', () => {
  const rights = [execute('records.get'), execute('records.write')];
  expect(findExcessPrivileges({ user: 'gateway', rights })).toEqual([]);
  expect(findExcessPrivileges({ user: 'gateway', rights: [...rights, execute('LUA')] })).toEqual([
    'execute on function LUA',
  ]);
});
