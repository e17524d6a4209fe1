import { assert, array, constantFrom, property } from 'fast-check';
import { SignJWT } from 'jose';
import { describe, expect, test } from 'vitest';
import { AccessPolicy } from '../../../src/auth/access-policy.js';
import { readRolesClaim } from '../../../src/auth/roles.js';
import { createTokenAuthenticator } from '../../../src/auth/token-authenticator.js';
import { systemClock } from '../../../src/base/clock.js';
import { seed } from '../../support/setup/seed.js';

/* Roles with spaces in their names. Each role grants the permission of its own name. */

const allRoles = ['admin', 'staff', 'billing admin', 'staff admin'];
const key = new Uint8Array(32);
const toGrants = (roles: readonly string[]) => new Map(roles.map((role) => [role, [role]]));

async function listGranted(roles: unknown, ofSettings: readonly string[]): Promise<readonly string[]> {
  const authenticator = createTokenAuthenticator({
    keys: { version: 1, find: () => key, refreshIfStale: () => {} },
    rules: { issuers: ['i'], audiences: ['a'], algorithms: ['HS256'], clockToleranceMs: 0 },
    rolesClaim: 'roles',
    rolePermissions: toGrants(ofSettings),
    clock: systemClock,
  });
  const token = await new SignJWT({ iss: 'i', aud: 'a', sub: 'ann', roles })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1h')
    .sign(key);
  const identity = await authenticator.identify({ authorization: `Bearer ${token}`, address: '127.0.0.1' });

  const declared = toGrants(allRoles.filter((role) => !ofSettings.includes(role)));
  const access = declared.size === 0 ? null : { visitors: null, users: [], roles: declared };
  const { permissions } = new AccessPolicy({ spaces: [], access }).apply(identity);
  return allRoles.filter((role) => permissions.has(role));
}

describe.each([[[]], [['admin']], [['billing admin']], [allRoles]])(
  'with %j in the settings, and the other roles in access',
  (ofSettings) => {
    test.each([
      ['billing admin', ['billing admin']],
      ['staff billing  admin', ['staff']],
      ['staff admin', []],
      ['admin staff', ['admin', 'staff']],
      ['admin', ['admin']],
      [
        ['billing admin', 'staff'],
        ['staff', 'billing admin'],
      ],
    ])('the claim %j grants %j', async (claim, granted) => {
      expect(await listGranted(claim, ofSettings)).toEqual(granted);
    });
  },
);

test('declared roles that are joined by spaces never give a further role', async () => {
  const grantsNoOtherRole = (roles: string[]) =>
    readRolesClaim({ roles: roles.join(' ') }, 'roles', allRoles).every((role) => roles.includes(role));
  await assert(property(array(constantFrom(...allRoles), { maxLength: 4 }), grantsNoOtherRole), { seed });
});
