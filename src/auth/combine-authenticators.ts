import { type DevelopmentTokens, isDevelopmentToken } from './development-tokens.js';
import { InvalidTokenError } from './errors.js';
import { allowAll, type Authenticator } from './identity.js';
import { isLocalRequest } from './loopback.js';
import { createAddressFinder } from './proxies.js';
import { checkNoVisitor, visitorAt } from './visitors.js';

interface Sources {
  /** For the tokens of the identity provider; null without JWT settings. */
  readonly tokens: Authenticator | null;
  /** Null unless `start` serves this machine alone. */
  readonly development: DevelopmentTokens | null;
}

interface VisitorSettings {
  readonly anonymousPermissions: readonly string[] | null;
  readonly trustedProxies: readonly string[];
}

/**
 * The authenticator of a gateway. A development token is verified or refused, whatever the settings are. Otherwise:
 *
 * | JWT settings | ANONYMOUS_PERMISSIONS | without `Authorization` | with it                |
 * | ------------ | --------------------- | ----------------------- | ---------------------- |
 * | no           | no                    | unrestricted            | unrestricted: not read |
 * | no           | yes                   | visitor                 | refused                |
 * | yes          | no                    | refused                 | verified               |
 * | yes          | yes                   | visitor                 | verified               |
 */
export function combineAuthenticators(
  { tokens, development }: Sources,
  { anonymousPermissions, trustedProxies }: VisitorSettings,
): Authenticator {
  const addressOf = createAddressFinder(trustedProxies);
  const ofVisitors = anonymousPermissions && new Set(anonymousPermissions);
  return {
    withoutToken: ofVisitors === null ? (tokens ?? allowAll).withoutToken : 'visitor',
    identify(credentials) {
      const authorization = credentials.authorization?.trim() ?? '';
      if (isDevelopmentToken(authorization)) {
        if (development !== null && isLocalRequest(credentials))
          return development.identify(authorization, credentials.address);
        throw new InvalidTokenError(
          'A development token works only with employee-gateway start, and only from its machine',
        );
      }
      if (ofVisitors === null)
        return (
          tokens?.identify(credentials) ??
          allowAll.identify({ authorization, address: addressOf(credentials) })
        );
      if (authorization === '') return visitorAt(addressOf(credentials), ofVisitors);
      if (tokens === null)
        throw new InvalidTokenError('This gateway has no key to verify tokens: omit Authorization');
      const identity = tokens.identify(credentials);
      return identity instanceof Promise ? identity.then(checkNoVisitor) : checkNoVisitor(identity);
    },
  };
}
