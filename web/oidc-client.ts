/*
 * The requests to an OpenID Connect provider: the authorization code flow with PKCE, refresh, and sign-out. This module stores nothing,
 * and each exported function rejects with SignInError.
 */

import * as oauth from 'oauth4webapi';
import type { SignInClient } from '../src/auth/sign-in-client.js';
import { toGatewayUrl } from './gateway-url.js';
import { GrantEndedError, ProviderUnavailableError, SignInError } from './sign-in-error.js';
import type { ProviderSession } from './token-store.js';

const timeoutMs = 10_000;
/** The part of a token's lifetime after which the token is renewed. The rest bridges an outage of the provider. */
const renewalPoint = 0.75;
/** A browser's clock can be wrong by hours. The nonce proves that an ID token is new, and the gateway checks the access token's expiry. */
const clockToleranceSeconds = 24 * 3_600;

/** A request for an authorization code, with the secrets that are needed to redeem the code. */
export interface AuthorizationRequest {
  readonly client: SignInClient;
  /** The provider's page on which the user signs in. */
  readonly url: string;
  readonly state: string;
  readonly nonce: string;
  readonly codeVerifier: string;
}

/** Returns the URL of the console, to which the provider sends the user back. */
export const getRedirectUri = (): string => toGatewayUrl('').href;

/** Prepares a sign-in. The `state` of the provider's response will begin with `statePrefix`. */
export async function createAuthorizationRequest(
  client: SignInClient,
  statePrefix = '',
): Promise<AuthorizationRequest> {
  // Browsers offer SHA-256, which PKCE needs, only in a secure context.
  if (!isSecureContext)
    throw new SignInError('Signing in needs HTTPS. Open the console by an https URL, or on localhost.');

  return callProvider(client, async (server) => {
    const state = statePrefix + oauth.generateRandomState();
    const nonce = oauth.generateRandomNonce();
    const codeVerifier = oauth.generateRandomCodeVerifier();
    const url = buildPageUrl(client, server.authorization_endpoint, {
      ...client.parameters,
      response_type: 'code',
      redirect_uri: getRedirectUri(),
      code_challenge: await oauth.calculatePKCECodeChallenge(codeVerifier),
      code_challenge_method: 'S256',
      state,
      nonce,
    });
    return { client, url, state, nonce, codeVerifier };
  });
}

/** Exchanges the code in `callback`, the query of the provider's redirect, for tokens. */
export function redeemCode(
  request: AuthorizationRequest,
  callback: URLSearchParams,
): Promise<ProviderSession> {
  const { client, state, nonce, codeVerifier } = request;
  return callProvider(client, async (server, metadata) => {
    const parameters = oauth.validateAuthResponse(server, metadata, callback, state);
    const response = await oauth.authorizationCodeGrantRequest(
      server,
      metadata,
      oauth.None(),
      parameters,
      getRedirectUri(),
      codeVerifier,
      buildGrantOptions(client),
    );
    const tokens = await oauth.processAuthorizationCodeResponse(server, metadata, response, {
      expectedNonce: nonce,
    });
    // A response without a scope grants the requested scope: RFC 6749, 5.1.
    const scope = tokens.scope ?? client.parameters['scope'];
    const userName = readUserName(tokens);
    return applyTokens({ client, userName, scope, refreshToken: null, idToken: null }, tokens);
  });
}

/** Resolves to the session with a new access token. A provider that rotates refresh tokens accepts each of them only once. */
export function refreshSession(session: ProviderSession, refreshToken: string): Promise<ProviderSession> {
  return callProvider(session.client, async (server, metadata) => {
    // Entra ID needs the scope to tell which API the token is for. Other providers refuse more than the granted scope.
    const options = buildGrantOptions(session.client, session.scope);
    const response = await oauth.refreshTokenGrantRequest(
      server,
      metadata,
      oauth.None(),
      refreshToken,
      options,
    );
    const tokens = await oauth.processRefreshTokenResponse(server, metadata, response);
    return applyTokens(session, tokens);
  });
}

/** Revokes the refresh token if the provider can. Resolves to the URL of the provider's sign-out page, or to null if it has no such page. */
export function prepareSignOut({ client, refreshToken, idToken }: ProviderSession): Promise<string | null> {
  return callProvider(client, async (server, metadata) => {
    if (refreshToken !== null && server.revocation_endpoint !== undefined) {
      const options = buildRequestOptions(client);
      // Not every provider lets browsers revoke tokens, and that must not prevent the sign-out.
      await oauth.revocationRequest(server, metadata, oauth.None(), refreshToken, options).catch(() => null);
    }
    if (server.end_session_endpoint === undefined) return null;

    const parameters: Record<string, string> = { post_logout_redirect_uri: getRedirectUri() };
    // Amazon Cognito knows only its own name for that parameter.
    parameters['logout_uri'] = getRedirectUri();
    if (idToken !== null) parameters['id_token_hint'] = idToken;
    return buildPageUrl(client, server.end_session_endpoint, parameters);
  });
}

function applyTokens(
  before: Omit<ProviderSession, 'accessToken' | 'renewAt'>,
  tokens: oauth.TokenEndpointResponse,
): ProviderSession {
  const lifetimeSeconds = tokens.expires_in;
  return {
    ...before,
    accessToken: tokens.access_token,
    refreshToken: tokens.refresh_token ?? before.refreshToken,
    idToken: tokens.id_token ?? before.idToken,
    renewAt: lifetimeSeconds === undefined ? null : Date.now() + lifetimeSeconds * 1_000 * renewalPoint,
  };
}

function readUserName(tokens: oauth.TokenEndpointResponse): string {
  const claims = oauth.getValidatedIdTokenClaims(tokens);
  const names = ['name', 'preferred_username', 'email', 'sub'].map((claim) => claims?.[claim]);
  return names.find((name) => typeof name === 'string') ?? '';
}

/** Discovers the provider's endpoints, runs `call`, and turns each failure into a SignInError. */
async function callProvider<Result>(
  client: SignInClient,
  call: (server: oauth.AuthorizationServer, metadata: oauth.Client) => Promise<Result>,
): Promise<Result> {
  try {
    const server = await discover(client);
    return await call(server, { client_id: client.clientId, [oauth.clockTolerance]: clockToleranceSeconds });
  } catch (error) {
    if (error instanceof SignInError) throw error;
    if (error instanceof oauth.ResponseBodyError && error.error === 'invalid_grant')
      throw new GrantEndedError(describeFailure(error), { cause: error });
    throw new SignInError(describeFailure(error), { cause: error });
  }
}

async function discover(client: SignInClient): Promise<oauth.AuthorizationServer> {
  const issuer = new URL(client.issuer);
  const response = await oauth.discoveryRequest(issuer, buildRequestOptions(client));
  const server = await oauth.processDiscoveryResponse(issuer, response).catch(() => null);
  if (server?.token_endpoint === undefined) {
    throw new ProviderUnavailableError(
      `${response.url} does not describe an OIDC provider with the issuer ${client.issuer}. Check JWT_ISSUER.`,
    );
  }

  const tokenOrigin = new URL(server.token_endpoint).origin;
  if (!client.origins.includes(tokenOrigin)) {
    throw new SignInError(
      `The provider issues tokens at another origin. Allow it with the parameter token_origin=${tokenOrigin} in CONSOLE_CLIENT_ID.`,
    );
  }
  return server;
}

/** True for a provider on the loopback interface: the gateway accepts no other issuer without HTTPS. */
const allowsHttp = ({ issuer }: SignInClient): boolean => issuer.startsWith('http:');

function buildPageUrl(
  client: SignInClient,
  endpoint: string | undefined,
  parameters: Readonly<Record<string, string>>,
): string {
  const url = new URL(endpoint ?? '');
  const isAllowed = url.protocol === 'https:' || (url.protocol === 'http:' && allowsHttp(client));
  if (!isAllowed) throw new SignInError(`The provider's page ${url.href} must use HTTPS.`);

  url.searchParams.set('client_id', client.clientId);
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  return url.href;
}

const buildRequestOptions = (client: SignInClient) => ({
  [oauth.allowInsecureRequests]: allowsHttp(client),
  [oauth.customFetch]: fetchFromProvider,
});

/** Returns the options of a request for tokens, which must repeat the `resource` of the sign-in (RFC 8707). */
function buildGrantOptions(client: SignInClient, scope = ''): oauth.TokenEndpointRequestOptions {
  const { resource } = client.parameters;
  const additionalParameters = new URLSearchParams();
  if (resource !== undefined) additionalParameters.set('resource', resource);
  if (scope !== '') additionalParameters.set('scope', scope);
  return { ...buildRequestOptions(client), additionalParameters };
}

async function fetchFromProvider(
  url: string,
  options: oauth.CustomFetchOptions<string, URLSearchParams | undefined>,
): Promise<Response> {
  const { origin } = new URL(url);
  const init = { ...options, body: options.body ?? null, signal: AbortSignal.timeout(timeoutMs) };
  const response = await fetch(url, init).catch(() => null);
  // Browsers do not tell a page whether the network or CORS has failed.
  if (response === null) {
    throw new ProviderUnavailableError(
      `The provider at ${origin} is unreachable, or does not allow the web origin ${location.origin} (CORS).`,
    );
  }
  if (response.status >= 500 || response.status === 429)
    throw new ProviderUnavailableError(
      `The provider at ${origin} has responded with status ${response.status}. Try again later.`,
    );
  return response;
}

const clientAdvice =
  'CONSOLE_CLIENT_ID must name a public client, without a secret, that may use the authorization code flow.';
const adviceByErrorCode: ReadonlyMap<string, string> = new Map([
  ['invalid_client', clientAdvice],
  ['unauthorized_client', clientAdvice],
  ['invalid_scope', 'Check the parameter scope in CONSOLE_CLIENT_ID.'],
  ['invalid_target', 'Check the parameter resource in CONSOLE_CLIENT_ID.'],
]);

function describeFailure(error: unknown): string {
  if (error instanceof oauth.WWWAuthenticateChallengeError)
    return `The provider has refused the client. ${clientAdvice}`;
  if (error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError) {
    const reason =
      error.error_description === undefined ? error.error : `${error.error_description} (${error.error})`;
    const advice = adviceByErrorCode.get(error.error) ?? '';
    return `The provider has refused the sign-in: ${reason}. ${advice}`.trim();
  }
  return `The response of the provider is not valid: ${error instanceof Error ? error.message : String(error)}.`;
}
