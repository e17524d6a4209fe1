import { describe, expect, test } from 'vitest';
import { parseRolePermissions, collectRolePermissions, readRolesClaim } from '../../../src/auth/roles.js';

describe('role permissions', () => {
  test('are parsed with or without spaces', () => {
    const parsed = parseRolePermissions(
      'hr=employees:read,salaries:read; urn:ops = cluster:read , cluster:manage;',
    );
    expect(parsed).toEqual({
      map: new Map([
        ['hr', ['employees:read', 'salaries:read']],
        ['urn:ops', ['cluster:read', 'cluster:manage']],
      ]),
    });
  });

  test('are rejected with all problems', () => {
    expect(parseRolePermissions('hr=employees:read;=cluster:read;nothing;hr=salaries:read')).toEqual({
      problems: [
        '"=cluster:read" is not of the form role=permission,permission',
        '"nothing" is not of the form role=permission,permission',
        'role "hr" is listed twice',
      ],
    });
    expect(parseRolePermissions(' ; ')).toEqual({ problems: ['it has no role'] });
  });

  test.each([
    [{ roles: ['hr', 'staff'] }, 'roles', ['hr', 'staff']],
    [{ scope: 'hr  staff' }, 'scope', ['hr', 'staff']],
    [{ realm_access: { roles: ['hr'] } }, 'realm_access.roles', ['hr']],
    [{ 'https://example.com/roles': ['hr'] }, 'https://example.com/roles', ['hr']],
    [{ roles: ['hr', 7, null, { hr: true }] }, 'roles', ['hr']],
    [{ roles: { hr: true } }, 'roles', []],
    [{}, 'roles', []],
    [{ roles: 'hr' }, 'constructor.name', []],
    [{ roles: ['hr'] }, 'roles.0', ['hr']],
  ])('the roles in %j at %s are %j', (claims, claim, roles) => {
    expect(readRolesClaim(claims, claim)).toEqual(roles);
  });

  test('are combined for several roles, and empty for unknown roles', () => {
    const map = new Map([
      ['hr', ['employees:read', 'salaries:read']],
      ['staff', ['employees:read', 'cluster:read']],
    ]);
    expect(collectRolePermissions(['hr', 'staff'], map)).toEqual(
      new Set(['employees:read', 'salaries:read', 'cluster:read']),
    );
    expect(collectRolePermissions(['root', '__proto__'], map)).toEqual(new Set());
  });
});
