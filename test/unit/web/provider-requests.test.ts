import { UnsecuredJWT } from 'jose';
import { afterEach, expect, test, vi } from 'vitest';

/* The modules need the types of a browser, which the tests lack. So their functions are declared here. */

interface OidcClient {
  redeemCode(request: object, callback: URLSearchParams): Promise<object>;
  prepareSignOut(session: object): Promise<string>;
}

interface TokenRenewal {
  resumeSession(session: object): void;
  refreshToken(): Promise<void>;
  reportRefusal(token: string, reason: string): boolean;
  onLapse(listener: (lapse: unknown) => void): void;
  obtainToken(signal: AbortSignal): Promise<unknown>;
}

const issuer = 'https://id.example.com';
const consoleUrl = 'https://console.example.com/';
const scope = 'openid offline_access api://1/use';
const client = { issuer, clientId: 'web', parameters: { scope }, origins: [issuer] };
const discovery = { issuer, token_endpoint: `${issuer}/token`, end_session_endpoint: `${issuer}/logout` };

afterEach(() => {
  vi.unstubAllGlobals();
  vi.resetModules();
});

/** Signs in at a provider that grants the scope `granted`, and answers each refresh with `error`. */
async function signIn({
  granted,
  error = 'invalid_grant',
}: {
  granted?: string | undefined;
  error?: string;
}) {
  const idToken = new UnsecuredJWT({ iss: issuer, aud: 'web', sub: 'ann', nonce: 'n' })
    .setIssuedAt()
    .setExpirationTime('1h')
    .encode();
  const tokens = { token_type: 'Bearer', access_token: 'a', refresh_token: 'r', id_token: idToken };
  const refreshes: URLSearchParams[] = [];
  vi.stubGlobal('document', { baseURI: consoleUrl });
  vi.stubGlobal('fetch', async (_url: string, { body }: { body: URLSearchParams | null }) => {
    if (body === null)
      return Response.json({ ...discovery, id_token_signing_alg_values_supported: ['none'] });
    if (body.has('code')) return Response.json({ ...tokens, scope: granted });
    refreshes.push(body);
    return Response.json({ error, error_description: 'AADSTS90009' }, { status: 400 });
  });

  const oidc = await vi.importActual<OidcClient>('../../../web/oidc-client.js');
  const renewal = await vi.importActual<TokenRenewal>('../../../web/token-renewal.js');
  const request = { client, state: 's', nonce: 'n', codeVerifier: 'v' };
  const session = await oidc.redeemCode(request, new URLSearchParams('code=c&state=s'));
  renewal.resumeSession(session);
  return { oidc, renewal, session, refreshes };
}

test.for([
  ['api://1/use', 'api://1/use'],
  [undefined, scope],
  ['', null],
] as const)('after a grant of the scope %j, a refresh names %j', async ([granted, expected]) => {
  const { renewal, refreshes } = await signIn({ granted });
  await renewal.refreshToken();
  expect(refreshes.map((body) => body.get('scope'))).toEqual([expected]);
});

test.for([
  ['invalid_request', 'The provider has refused the sign-in: AADSTS90009 (invalid_request).'],
  ['invalid_grant', null],
] as const)('a refused refresh is explained, unless the session has ended: %s', async ([error, problem]) => {
  const { renewal } = await signIn({ error });
  await renewal.refreshToken();
  renewal.reportRefusal('a', 'The token has expired');
  const lapsed = new AbortController();
  renewal.onLapse((lapse) => lapsed.abort(lapse));
  await expect(renewal.obtainToken(lapsed.signal)).rejects.toMatchObject({ problem });
});

test('a sign-out has the parameters that Cognito needs', async () => {
  const { oidc, session } = await signIn({});
  const { searchParams } = new URL(await oidc.prepareSignOut(session));
  expect(Object.fromEntries(searchParams)).toMatchObject({
    client_id: 'web',
    logout_uri: consoleUrl,
    post_logout_redirect_uri: consoleUrl,
  });
});
