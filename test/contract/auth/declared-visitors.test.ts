import { expect, test } from 'vitest';
import { combineAuthenticators } from '../../../src/auth/combine-authenticators.js';
import { UnauthenticatedError } from '../../../src/auth/errors.js';
import type { Authenticator } from '../../../src/auth/identity.js';
import { parseAccess } from '../../../src/auth/declared-access.js';
import { spaces } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';

const refusingTokens: Authenticator = {
  withoutToken: 'refused',
  identify() {
    throw new UnauthenticatedError('Send a token');
  },
};
const query = '{ employee(id: 1) { name } }';

interface Setup {
  readonly tokens: Authenticator | null;
  readonly anonymousPermissions: readonly string[] | null;
  readonly isLocal: boolean;
}

/** Starts a gateway, and then makes it serve a file in which visitors can read employees and the cluster. */
async function startAndDeclareVisitors({ tokens, anonymousPermissions, isLocal }: Setup) {
  let areDeclared = false;
  const authenticator = combineAuthenticators(
    { tokens, development: null },
    { anonymousPermissions, trustedProxies: [] },
    isLocal ? { areDeclared: () => areDeclared } : null,
  );
  const gateway = await startGateway({ authenticator, rows: [[1, 'John Doe', 'Manager', 5000]] });
  const { access } = parseAccess({ visitors: ['employees:read', 'cluster:manage'] });
  await gateway.server.api.replace({ spaces, access }, async () => {});
  areDeclared = true;
  return gateway;
}

test('a release does not open a gateway that requires tokens', async () => {
  const setup = { tokens: refusingTokens, anonymousPermissions: null, isLocal: false };
  await using gateway = await startAndDeclareVisitors(setup);
  expect((await gateway.post(query)).status).toBe(401);
});

test('a local gateway with tokens serves declared visitors, but not through a proxy', async () => {
  const setup = { tokens: refusingTokens, anonymousPermissions: null, isLocal: true };
  await using gateway = await startAndDeclareVisitors(setup);
  expect((await gateway.post(query)).body.errors).toBeUndefined();
  expect((await gateway.post(query, {}, { 'x-forwarded-for': '192.0.2.1' })).status).toBe(401);
});

test.each<Setup>([
  { tokens: refusingTokens, anonymousPermissions: [], isLocal: false },
  { tokens: null, anonymousPermissions: null, isLocal: true },
])('visitors get the declared permissions and no others, also outside of GraphQL: %j', async (setup) => {
  await using gateway = await startAndDeclareVisitors(setup);
  const { body } = await gateway.post('{ employee(id: 1) { name salary } }');
  expect(body.data).toEqual({ employee: { name: 'John Doe', salary: null } });
  expect((await fetch(`${gateway.url}/operations.json`)).status).toBe(200);
});
