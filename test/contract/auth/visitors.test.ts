import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { HttpSettings } from '../../../src/http/settings.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { TokenIssuer } from '../../support/fakes/token-issuer.js';
import type { GatewayUnderTest } from '../http/gateway-under-test.js';
import { openSocket } from '../http/raw-socket.js';
import { transports } from '../http/transports.js';
import { entryPoints } from './entry-points.js';
import { startGatewayWith, startGatewayWithIdentities } from './gateway-with-identities.js';

const visitors = { ANONYMOUS_PERMISSIONS: 'employees:read' };
const from = (address: string) => ({ 'x-forwarded-for': address });

describe('beside tokens', () => {
  let issuer: TokenIssuer;
  let gateway: GatewayUnderTest;
  beforeAll(async () => {
    issuer = await TokenIssuer.start();
    ({ gateway } = await startGatewayWithIdentities({ ...visitors, JWT_JWKS_URL: issuer.url }));
  });
  afterAll(async () => {
    await gateway.stop();
    await issuer.close();
  });

  test.each(transports)(
    'over $name, a visitor has its permissions, and a token its own',
    async ({ open }) => {
      const [visitor, user] = [
        open(gateway),
        open(gateway, { authorization: `Bearer ${await issuer.token()}` }),
      ];
      onTestFinished(() => [visitor, user].forEach((each) => each.dispose()));
      const query = '{ employee(id: 1) { name salary } }';
      expect(await visitor.run({ query })).toMatchObject([
        {
          data: { employee: { name: 'John Doe', salary: null } },
          errors: [{ extensions: { code: 'FORBIDDEN' } }],
        },
      ]);
      expect(
        await visitor.run({ query: 'mutation { removeEmployee(input: { id: 1 }) { bookmark } }' }),
      ).toMatchObject([{ errors: [{ extensions: { code: 'FORBIDDEN', permission: 'employees:write' } }] }]);
      expect(await user.run({ query })).toEqual([{ data: { employee: { name: 'John Doe', salary: 5000 } } }]);
    },
  );

  test.each(entryPoints)('$name refuses a bad token instead of serving a visitor', async ({ connect }) => {
    const expired = await issuer.token({ claims: { exp: 1 } });
    const ofVisitor = await issuer.token({ claims: { sub: 'visitor:127.0.0.1' } });
    for (const [authorization, message] of [
      ['Bearer null', 'The token is not valid'],
      ['Basic YTpi', 'Authorization must have the form: Bearer <token>'],
      [`Bearer ${expired}`, 'The token has expired'],
      // Twice: then it is cached.
      [`Bearer ${ofVisitor}`, 'The subject (sub) of a token must not begin with visitor:'],
      [`Bearer ${ofVisitor}`, 'The subject (sub) of a token must not begin with visitor:'],
    ] as const)
      expect(await connect(gateway, authorization)).toEqual({ code: 'UNAUTHENTICATED', message });
  });

  test('a refusal has status 403, and /readyz has no details', async () => {
    expect((await gateway.post('{ topology { term } }')).status).toBe(403);
    expect(await (await fetch(`${gateway.url}/readyz`)).json()).toEqual({ status: 'ready' });
  });
});

test('without a key, every token is refused', async () => {
  await using gateway = (await startGatewayWith(visitors)).gateway;
  const { status, body } = await gateway.post('{ __typename }', {}, { authorization: 'Bearer a.b.c' });
  expect([status, body.errors?.[0]?.message]).toEqual([
    401,
    expect.stringContaining('no key to verify tokens'),
  ]);
  expect((await gateway.post('{ __typename }', {}, { authorization: '' })).status).toBe(200);
});

/** Its clock stands still, so that no limit refills. */
async function start(TRUSTED_PROXIES: string, settings: Partial<HttpSettings> = {}) {
  const clock = new ManualClock();
  return (await startGatewayWith({ ...visitors, TRUSTED_PROXIES }, { settings, clock })).gateway;
}

describe('limits', () => {
  test.each([
    ['the address that a trusted proxy reports', '127.0.0.0/8', [200, 200, 429]],
    ['the peer if another proxy is trusted', '192.0.2.200', [200, 429, 429]],
    ['the peer by default', '', [200, 429, 429]],
  ])('count by %s', async (_, trusted, expected) => {
    await using gateway = await start(trusted, { rateLimit: 1 });
    const statuses = [];
    for (const reported of ['192.0.2.1', '192.0.2.2', '192.0.2.3, 192.0.2.1'])
      statuses.push((await gateway.post('{ __typename }', {}, from(reported))).status);
    expect(statuses).toEqual(expected);
  });

  test.each(['graphql-transport-ws', 'graphql-ws'])(
    'of WebSockets %s go by that address',
    async (protocol) => {
      await using gateway = await start('127.0.0.1', { maxConnectionsPerSubject: 1 });
      async function connect(address: string): Promise<unknown> {
        const socket = await openSocket(gateway.socketUrl, { protocols: [protocol], headers: from(address) });
        socket.send({ type: 'connection_init' });
        return socket.next().catch(async () => (await socket.closed).code);
      }
      expect(await connect('192.0.2.1')).toEqual({ type: 'connection_ack' });
      expect(await connect('192.0.2.2')).toEqual({ type: 'connection_ack' });
      expect(await connect('192.0.2.1')).toBe(1013);
    },
  );
});
