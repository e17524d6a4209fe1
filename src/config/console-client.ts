/* The setting CONSOLE_CLIENT_ID: a client id, optionally followed by parameters as in a URL, such as `console?audience=api`. */
import { z } from 'zod';
import type { SignInClient } from '../auth/sign-in-client.js';
import { isSecureUrl } from './setting-types.js';

interface ConsoleClient {
  readonly clientId: string;
  /** The parameters for the provider, and the gateway's own `issuer` and `token_origin`. */
  readonly parameters: Readonly<Record<string, string>>;
}

/** The parameters that make up the authorization code flow with PKCE. */
const reservedParameters = new Set([
  'client_id',
  'code_challenge',
  'code_challenge_method',
  'nonce',
  'redirect_uri',
  'response_mode',
  'response_type',
  'state',
]);

/** Captures the client id, and the parameters after a question mark. */
const settingPattern = /^([^\s?&]+)(?:\?(.+))?$/;
/** Matches the origins that a Content-Security-Policy can name. IPv6 addresses are not among them. */
const policyOriginPattern = /^https?:\/\/[a-z\d.-]+(?::\d+)?$/;

export const consoleClient = z.string().transform((text, context): ConsoleClient => {
  const [, clientId, query] = settingPattern.exec(text) ?? [];
  if (clientId === undefined) {
    const message = 'use a client id such as console, or with parameters: console?audience=api&scope=profile';
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  }

  const parameters = new URLSearchParams(query);
  for (const name of new Set(parameters.keys())) {
    const message = findParameterProblem(name, parameters.getAll(name));
    if (message !== null) context.addIssue({ code: 'custom', message });
  }
  return { clientId, parameters: Object.fromEntries(parameters) };
});

function findParameterProblem(name: string, values: readonly string[]): string | null {
  const [value = ''] = values;
  if (name === 'client_secret') return 'every browser could read client_secret: register a public client';
  if (reservedParameters.has(name)) return `the console sets ${name} itself: remove it`;
  if (values.length > 1) return `${name} is repeated: give it once`;
  if (value === '') return `${name} has no value: write ${name}=VALUE`;
  if (name === 'token_origin' && !isProviderUrl(value))
    return 'token_origin must be an origin such as https://login.example.com';
  return null;
}

const isProviderUrl = (text: string): boolean =>
  isSecureUrl(text) && policyOriginPattern.test(new URL(text).origin);

/** Returns why the accepted issuers (JWT_ISSUER) do not tell where users sign in, or null if they do. */
export function findIssuerProblem({ parameters }: ConsoleClient, issuers: readonly string[]): string | null {
  const [firstIssuer] = issuers;
  if (firstIssuer === undefined)
    return 'signing in needs the settings for tokens: set JWT_JWKS_URL, JWT_ISSUER and JWT_AUDIENCE, too';
  if (parameters['issuer'] === undefined && issuers.length > 1) {
    const separator = Object.keys(parameters).length === 0 ? '?' : '&';
    return `JWT_ISSUER has several issuers: append the issuer at which users sign in, such as ${separator}issuer=${firstIssuer}`;
  }

  const issuer = parameters['issuer'] ?? firstIssuer;
  if (!issuers.includes(issuer)) return `issuer must be a value of JWT_ISSUER: use ${issuers.join(' or ')}`;
  if (!isProviderUrl(issuer))
    return 'JWT_ISSUER must be the https URL of an OIDC provider (http is accepted for localhost and 127.0.0.1)';
  return null;
}

/** Returns the client that valid settings describe, or null if users cannot sign in. */
export function resolveSignInClient(settings: {
  readonly consoleClientId: ConsoleClient | null;
  readonly jwtIssuer: readonly string[];
}): SignInClient | null {
  const { consoleClientId: client, jwtIssuer } = settings;
  if (client === null) return null;

  // `profile` provides the user's name. `offline_access` is no default, because with Keycloak its tokens outlive the user's session.
  const {
    issuer = jwtIssuer[0],
    token_origin: tokenOrigin,
    scope = 'profile',
    ...others
  } = client.parameters;
  if (issuer === undefined) return null;

  const scopes = new Set(['openid', ...scope.split(' ')]);
  const urls = tokenOrigin === undefined ? [issuer] : [issuer, tokenOrigin];
  return {
    issuer,
    clientId: client.clientId,
    parameters: { ...others, scope: [...scopes].join(' ') },
    origins: urls.map((url) => new URL(url).origin),
  };
}
