import { type DevelopmentTokens, isDevelopmentToken } from './development-tokens.js';
import { InvalidTokenError, UnauthenticatedError } from './errors.js';
import {
  createUnrestrictedIdentity,
  type Authenticator,
  type Credentials,
  type Identity,
} from './identity.js';
import { describeIgnoredAuthorization } from './ignored-authorization.js';
import { isLocalRequest } from './local-request.js';
import { createAddressFinder } from './proxies.js';
import { checkNotVisitor, createVisitorIdentity } from './visitors.js';

interface TokenVerifiers {
  /** Verifies the tokens of the identity provider; null without JWT settings. */
  readonly tokens: Authenticator | null;
  /** Verifies the tokens that developers sign locally; null unless `employee-gateway start` serves only this machine. */
  readonly development: DevelopmentTokens | null;
  /** Gets the warning for each request whose `Authorization` is ignored. */
  readonly warn?: (warning: string) => void;
}

interface VisitorSettings {
  /** The permissions of visitors; null if ANONYMOUS_PERMISSIONS is not set. */
  readonly anonymousPermissions: readonly string[] | null;
  /** The addresses and networks of proxies whose `X-Forwarded-For` is believed. */
  readonly trustedProxies: readonly string[];
  /** True if clients of other machines are unrestricted too. */
  readonly dangerouslyAllowUnauthenticated?: boolean;
}

/** Present only on a gateway that listens on loopback, and has no JWT settings or runs under `start`. There, `access.visitors` of config.yaml is enough to serve visitors. */
interface LocalVisitors {
  /** True if the config.yaml that is served now has `access.visitors`. */
  readonly areDeclared: () => boolean;
}

/** Short enough for the reason in the close frame of a WebSocket. */
const proxiedRequestMessage =
  'Behind a proxy, this gateway needs JWT settings or visitors: see docs/security.md';

/**
 * Builds the authenticator of a gateway. A client without a token is either unrestricted (it has all permissions), a
 * visitor, or refused. Visitors are served if ANONYMOUS_PERMISSIONS is set, or if `localVisitors` are declared.
 *
 * A development token after `Bearer` is always verified or refused. For all other requests, the settings decide:
 *
 * | JWT settings | visitors are served   | without `Authorization` | with it                |
 * | ------------ | --------------------- | ----------------------- | ---------------------- |
 * | no           | no                    | unrestricted            | unrestricted: not read |
 * | no           | yes                   | visitor                 | refused                |
 * | yes          | no                    | refused                 | verified               |
 * | yes          | yes                   | visitor                 | verified               |
 *
 * Only a local request is unrestricted, and with trusted proxies no request is local. Other requests are refused in the first case,
 * unless DANGEROUSLY_ALLOW_UNAUTHENTICATED is set.
 */
export function combineAuthenticators(
  { tokens, development, warn }: TokenVerifiers,
  { anonymousPermissions, trustedProxies, dangerouslyAllowUnauthenticated = false }: VisitorSettings,
  localVisitors: LocalVisitors | null = null,
): Authenticator {
  const findClientAddress = createAddressFinder(trustedProxies);
  const visitorPermissions = new Set(anonymousPermissions);
  const servesVisitors = (): boolean =>
    anonymousPermissions !== null || localVisitors?.areDeclared() === true;

  const isBehindProxy = trustedProxies.length > 0;
  const isLocal = (credentials: Credentials): boolean => !isBehindProxy && isLocalRequest(credentials);

  /** True if the request is refused without a token. A proxy on this machine must not open a gateway that requires tokens. */
  function needsToken(credentials: Credentials): boolean {
    if (anonymousPermissions !== null) return false;
    return !servesVisitors() || !isLocal(credentials);
  }

  function identifyUnrestricted(credentials: Credentials): Identity {
    if (!dangerouslyAllowUnauthenticated && !isLocal(credentials))
      throw new UnauthenticatedError(proxiedRequestMessage);

    const identity = createUnrestrictedIdentity(findClientAddress(credentials));
    if (localVisitors === null) return identity;
    return { ...identity, grantee: { kind: 'unrestricted-without-visitors' } };
  }

  function warnIfIgnored(authorization: string, identity: Identity): Identity {
    const warning = describeIgnoredAuthorization(authorization, { isDevelopment: development !== null });
    if (warning === null) return identity;
    warn?.(warning);
    return { ...identity, warning };
  }

  function identifyDeveloper(authorization: string, credentials: Credentials): Promise<Identity> {
    if (development === null || !isLocal(credentials)) {
      throw new InvalidTokenError(
        'A development token works only with employee-gateway start, and only from its machine',
      );
    }
    return development.identify(authorization, credentials.address);
  }

  function identify(credentials: Credentials): Identity | Promise<Identity> {
    const authorization = credentials.authorization?.trim() ?? '';
    if (isDevelopmentToken(authorization)) return identifyDeveloper(authorization, credentials);

    if (tokens !== null && needsToken(credentials)) return tokens.identify(credentials);
    if (!servesVisitors()) return warnIfIgnored(authorization, identifyUnrestricted(credentials));

    if (authorization === '')
      return createVisitorIdentity(findClientAddress(credentials), visitorPermissions);
    if (tokens === null) {
      throw new InvalidTokenError('This gateway has no key to verify tokens: omit Authorization');
    }

    // A token must not have the subject of a visitor. `identify` returns a cached identity synchronously, and this keeps it so.
    const identity = tokens.identify(credentials);
    return identity instanceof Promise ? identity.then(checkNotVisitor) : checkNotVisitor(identity);
  }

  return {
    get withoutToken() {
      if (servesVisitors()) return 'visitor';
      return isBehindProxy && !dangerouslyAllowUnauthenticated ? 'refused' : tokens?.withoutToken;
    },
    identify,
  };
}
