import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { StandingWallClock } from '../../support/fakes/manual-clock.js';
import { TokenIssuer } from '../../support/fakes/token-issuer.js';
import type { GatewayUnderTest } from '../http/gateway-under-test.js';
import { openSocket } from '../http/raw-socket.js';
import { entryPoints } from './entry-points.js';
import { startGatewayWithIdentities } from './gateway-with-identities.js';

let issuer: TokenIssuer;
let gateway: GatewayUnderTest;
let clock: StandingWallClock;
beforeEach(async () => {
  issuer = await TokenIssuer.start();
  clock = new StandingWallClock();
  ({ gateway } = await startGatewayWithIdentities({ JWT_JWKS_URL: issuer.url }, clock));
});
afterEach(async () => {
  await gateway.stop();
  await issuer.close();
});

const watch = 'subscription { leadershipChanged { kind } }';

/** Expires when the clock of the gateway skips 100 ms. */
async function shortToken(): Promise<string> {
  const exp = (clock.date().getTime() + 100) / 1_000;
  return `Bearer ${await issuer.token({ claims: { exp } })}`;
}

test.each(entryPoints)('$name rejects an expired token that it has accepted before', async ({ connect }) => {
  const authorization = await shortToken();
  // Twice: a token is cached only if the keys were known before its verification.
  expect(await connect(gateway, authorization)).toBeNull();
  expect(await connect(gateway, authorization)).toBeNull();
  clock.skip(2_000);
  expect(await connect(gateway, authorization)).toEqual({
    code: 'UNAUTHENTICATED',
    message: 'The token has expired',
  });
});

describe.each([
  ['graphql-transport-ws', 'subscribe', 'next'],
  ['graphql-ws', 'start', 'data'],
])('a WebSocket with the sub-protocol %s', (protocol, begin, result) => {
  test('is closed when its token expires, also during a subscription', async () => {
    const authorization = await shortToken();
    const socket = await openSocket(gateway.socketUrl, { protocols: [protocol] });
    socket.send({ type: 'connection_init', payload: { authorization } });
    expect(await socket.next()).toMatchObject({ type: 'connection_ack' });
    socket.send({ id: '1', type: begin, payload: { query: watch } });
    await waitFor('the subscription has started', async () =>
      JSON.stringify(await socket.next()).includes(`"${result}"`),
    );
    clock.skip(100);
    expect(await socket.closed).toEqual({ code: 4403, reason: 'The token has expired' });
    await waitFor('the subscription has ended', () => gateway.replicaSet.listenerCount === 0);
  });
});

const url = () => `${gateway.url}/graphql/stream`;

describe('an event stream', () => {
  test('is closed when its token expires, without a complete event', async () => {
    const authorization = await shortToken();
    const response = await fetch(`${url()}?query=${encodeURIComponent(watch)}`, {
      headers: { accept: 'text/event-stream', authorization },
    });
    let text = '';
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk).toString();
      if (text.includes('"CURRENT"')) clock.skip(100);
    }
    expect(text).toContain('"CURRENT"');
    expect(text).not.toContain('complete');
  });
});
