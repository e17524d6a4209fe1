import { anything, assert, dictionary, constantFrom, oneof, property } from 'fast-check';
import { describe, expect, test } from 'vitest';
import { describeGrantChanges } from '../../../src/admin/release/access/grant-changes.js';
import { matchSpaces } from '../../../src/admin/release/access/matches.js';
import { AccessPolicy } from '../../../src/auth/access-policy.js';
import { isWildcard, listGrants, parseAccess } from '../../../src/auth/declared-access.js';
import { createUnrestrictedIdentity, type Grantee } from '../../../src/auth/identity.js';
import { listProjectPermissions } from '../../../src/auth/permission-names.js';
import { createIdentityExtender } from '../../../src/graphql/context.js';
import { isPermission } from '../../../src/records/declaration/declared-entries.js';
import { seed } from '../../support/setup/seed.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const plain = { fields: [id] };
const withPrivate = (keys: object) => ({ fields: [id, { name: 'secret', type: 'string', ...keys }] });
const project = (spaces: Record<string, object>, access?: unknown) => ({
  spaces: declare(spaces),
  access: parseAccess(access).access,
});
type Project = ReturnType<typeof project>;

function listPermissions(source: Project, grantee: Grantee, fromSettings: string[] = []): readonly string[] {
  const identity = {
    subject: 'ann',
    permissions: new Set(fromSettings),
    grantee,
    claims: {},
    expiresAt: null,
  };
  const { permissions } = createIdentityExtender(source)(identity);
  return listProjectPermissions(source)
    .filter((name) => permissions.has(name))
    .toSorted();
}
const user = (...roles: string[]): Grantee => ({ kind: 'user', roles });

describe('parsing', () => {
  test.each([
    [['rooms:read'], 'access: must be a map'],
    [{ user: [] }, 'access.user: is unknown; use visitors, users, roles'],
    [{ users: 'rooms:read' }, 'access.users: must be a list'],
    [{ roles: ['hr'] }, 'access.roles: must be a map'],
    [{ roles: { hr: ['rooms:*'] } }, 'access.roles.hr[0]: must have the form'],
    [{ visitors: ['*:manage'] }, 'access.visitors[0]: must have the form'],
  ])('%j is refused', (given, problem) => {
    expect(parseAccess(given).problems).toEqual([expect.stringContaining(problem)]);
  });

  test('an empty list declares visitors, and a key without a value does not', () => {
    const parsed = [[], null, ''].map((visitors) => parseAccess({ visitors }).access?.visitors);
    expect(parsed).toEqual([[], null, null]);
  });

  test('any value gives only well-formed permissions, and problems with paths', async () => {
    const shaped = dictionary(constantFrom('visitors', 'users', 'roles'), anything());
    const isValid = property(oneof(anything(), shaped), (given) => {
      const { access, problems } = parseAccess(given);
      const permissions = listGrants(access).map(({ permission }) => permission);
      expect(permissions.filter((name) => !isPermission(name) && !isWildcard(name))).toEqual([]);
      expect(problems.filter((problem) => !problem.startsWith('access'))).toEqual([]);
    });
    await assert(isValid, { seed });
  });
});

describe('permissions', () => {
  const spaces = { rooms: plain, bookings: withPrivate({ permission: 'secrets:read' }) };
  const source = project(spaces, {
    visitors: ['rooms:read'],
    users: ['bookings:write'],
    roles: { support: ['*:read', 'refunds:grant'], owner: ['*:write'] },
  });

  test.each<[Grantee, string[]]>([
    [{ kind: 'visitor' }, ['rooms:read']],
    [user(), ['bookings:write', 'rooms:read']],
    [user('constructor'), ['bookings:write', 'rooms:read']],
    [user('support'), ['bookings:read', 'bookings:write', 'refunds:grant', 'rooms:read']],
    [
      user('support', 'owner'),
      ['bookings:read', 'bookings:write', 'refunds:grant', 'rooms:read', 'rooms:write'],
    ],
  ])('of %j', (grantee, expected) => {
    expect(listPermissions(source, grantee)).toEqual(expected);
  });

  test('the settings add to access', () => {
    expect(listPermissions(source, { kind: 'visitor' }, ['cluster:read'])).toEqual([
      'cluster:read',
      'rooms:read',
    ]);
  });

  test.each([
    ['its permission', { salaries: plain }, { permission: 'salaries:read' }],
    [
      'its read rule',
      { salaries: plain },
      { read: { or: [{ permission: 'salaries:read' }, { id: { eq: 1 } }] } },
    ],
    ['a former name', { wages: { ...plain, renamed_from: 'salaries' } }, { permission: 'salaries:read' }],
  ])('* opens no private field through a space that is named like %s', (_, others, keys) => {
    const colliding = project({ staff: withPrivate(keys), ...others }, { users: ['*:read'] });
    expect(listPermissions(colliding, user())).toEqual(['staff:read']);
    expect(new AccessPolicy(colliding).warnOfWithheldPermissions()).toEqual([
      expect.stringContaining('access.users: *:read does not include'),
    ]);
  });

  test('the former name of a space counts', () => {
    const renamed = project({ halls: { ...plain, renamed_from: 'rooms' } }, { users: ['rooms:read'] });
    expect(listPermissions(renamed, user())).toEqual(['halls:read', 'rooms:read']);
  });

  test('an unrestricted local connection becomes a visitor when visitors are declared', () => {
    const grantee = { kind: 'unrestricted-without-visitors' } as const;
    const local = { ...createUnrestrictedIdentity('127.0.0.1'), grantee };
    const asVisitor = createIdentityExtender(source)(local);
    expect([asVisitor.claims, asVisitor.permissions.has('rooms:write')]).toEqual([{}, false]);
    expect(createIdentityExtender(project(spaces, { users: [] }))(local).claims).toBeNull();
  });
});

const compare = (before: Project, after: Project) =>
  describeGrantChanges({ before, after }, matchSpaces(before.spaces, after.spaces, []));

describe('the plan', () => {
  test('shows what * gains from a new space', () => {
    const access = { roles: { support: ['*:read'] } };
    expect(
      compare(project({ rooms: plain }, access), project({ rooms: plain, labels: plain }, access)),
    ).toEqual(['users with the role support gain labels:read (by *:read)']);
  });

  test('shows who keeps a permission that moves to a role', () => {
    const before = project({ rooms: plain }, { visitors: ['rooms:read'] });
    const after = project({ rooms: plain }, { roles: { staff: ['rooms:read', 'rooms:write'] } });
    expect(compare(before, after)).toEqual([
      'visitors lose rooms:read',
      'users lose rooms:read',
      'users with the role staff gain rooms:write',
    ]);
  });

  test('shows nothing for a rename', () => {
    const before = project({ rooms: plain }, { users: ['rooms:read', '*:write'] });
    const after = project(
      { halls: { ...plain, renamed_from: 'rooms' } },
      { users: ['halls:read', '*:write'] },
    );
    expect(compare(before, after)).toEqual([]);
  });
});
