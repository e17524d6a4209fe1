import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair } from 'jose';
import { type Configuration, Provider } from 'oidc-provider';
import type { Page } from 'playwright-core';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';

/** The resource for which the provider issues JWTs. Without a resource, access tokens are opaque. */
export const apiResource = 'https://api.example.com';
const audience = 'employee-gateway';

interface Options {
  /** The only redirect URI of the public client `web`. */
  readonly redirectUri: string;
  /** True if clients need not name the resource, as with an audience mapper of Keycloak. */
  readonly hasDefaultResource?: boolean;
}

/** A real OpenID Connect provider on loopback. It rotates refresh tokens, and lets every name sign in as a member of the tenant `acme`. */
export class OidcProvider {
  /** The lifetime of the next access tokens. */
  tokenSeconds = 600;
  issuesRefreshTokens = true;
  /** While false, each connection is reset. */
  isReachable = true;
  /** The outcome of each request for tokens: its grant type, or `refused`. */
  readonly grants: string[] = [];
  readonly issuer: string;
  readonly #server = createServer();

  private constructor(issuer: string) {
    this.issuer = issuer;
  }

  static async start(options: Options): Promise<OidcProvider> {
    const [port] = await findFreePorts(1);
    const started = new OidcProvider(`http://127.0.0.1:${port}`);
    const provider = new Provider(started.issuer, await started.#configure(options));
    provider.on('grant.success', ({ oidc }) => started.grants.push(String(oidc.params?.['grant_type'])));
    provider.on('grant.error', () => started.grants.push('refused'));

    const serveProtocol = provider.callback();
    started.#server.on('request', (request, response) => {
      if (!started.isReachable) request.socket.destroy();
      else if (request.url?.startsWith('/interaction/')) void serveLogin(provider, { request, response });
      else void serveProtocol(request, response);
    });
    await once(started.#server.listen(port, '127.0.0.1'), 'listening');
    return started;
  }

  /** The settings with which a gateway accepts this provider's tokens, until the second of their expiry. */
  get settings(): Readonly<Record<string, string>> {
    return {
      JWT_JWKS_URL: `${this.issuer}/jwks`,
      JWT_ISSUER: this.issuer,
      JWT_AUDIENCE: audience,
      JWT_ROLES_CLAIM: 'realm_access.roles',
      JWT_CLOCK_TOLERANCE_MS: '0',
    };
  }

  /** Uses a refresh token, as a duplicated browser tab would. Resolves to true if the provider accepts it. */
  async useRefreshToken(token: string): Promise<boolean> {
    const body = new URLSearchParams({ client_id: 'web', grant_type: 'refresh_token', refresh_token: token });
    const response = await fetch(`${this.issuer}/token`, { method: 'POST', body });
    return response.ok;
  }

  async stop(): Promise<void> {
    this.#server.close();
    this.#server.closeAllConnections();
    await once(this.#server, 'close');
  }

  /** All pages are replaced, because those of the library load a font from the internet. */
  async #configure({ redirectUri, hasDefaultResource = false }: Options): Promise<Configuration> {
    const { privateKey } = await generateKeyPair('RS256', { extractable: true });
    return {
      clients: [
        {
          client_id: 'web',
          token_endpoint_auth_method: 'none',
          grant_types: ['authorization_code', 'refresh_token'],
          redirect_uris: [redirectUri],
          post_logout_redirect_uris: [redirectUri],
        },
      ],
      jwks: { keys: [await exportJWK(privateKey)] },
      cookies: { keys: [crypto.randomUUID()] },
      pkce: { required: () => true },
      claims: { profile: ['name'] },
      findAccount: (_context, sub) => ({ accountId: sub, claims: () => ({ sub, name: `${sub} <Müller>` }) }),
      extraTokenClaims: () => ({ realm_access: { roles: ['member'] }, tenant: 'acme' }),
      clientBasedCORS: (_context, origin) => origin === new URL(redirectUri).origin,
      issueRefreshToken: () => this.issuesRefreshTokens,
      rotateRefreshToken: true,
      ttl: {
        AccessToken: () => this.tokenSeconds,
        Grant: 600,
        IdToken: 600,
        Interaction: 600,
        RefreshToken: 600,
        Session: 600,
      },
      renderError(context, { error }) {
        context.body = error;
      },
      features: {
        devInteractions: { enabled: false },
        revocation: { enabled: true },
        resourceIndicators: {
          defaultResource: () => (hasDefaultResource ? apiResource : []),
          useGrantedResource: () => hasDefaultResource,
          getResourceServerInfo: () => ({ audience, scope: '', accessTokenFormat: 'jwt' }),
        },
        rpInitiatedLogout: {
          logoutSource(context, form) {
            context.body = `${form}<button form="op.logoutForm" name="logout" value="yes">Log out</button>`;
          },
        },
      },
    };
  }
}

/** Asks for a name, and signs that user in. An empty name denies the request. */
async function serveLogin(
  provider: Provider,
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
): Promise<void> {
  if (request.method === 'GET') {
    response.setHeader('content-type', 'text/html');
    response.end('<form method="post"><input name="login" aria-label="Login"><button>Log in</button></form>');
    return;
  }

  const accountId = new URLSearchParams(await text(request)).get('login') ?? '';
  if (accountId === '') return provider.interactionFinished(request, response, { error: 'access_denied' });

  const grant = new provider.Grant({ accountId, clientId: 'web' });
  grant.addOIDCScope('openid profile');
  const grantId = await grant.save();
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId } });
}

/** Fills in the provider's page. The form is submitted after the call, because a window can close as soon as it is submitted. */
export async function logIn(page: Page, name: string): Promise<void> {
  await page.getByLabel('Login').fill(name);
  await page.evaluate('setTimeout(() => document.forms[0].submit())');
}
