import type { JsonWebKey } from 'node:crypto';
import { canSignFor, isUnbound } from '../../auth/key-issuers.js';
import type { Settings } from '../../config/settings.js';
import { type DeploymentCheck, ok, warning } from './findings.js';

export interface IssuerFacts {
  readonly settings: Settings;
  /** The keys that verify tokens. Null if there are none, or if they were not fetched. */
  readonly jwks: readonly JsonWebKey[] | null;
}

const bindingAdvice = 'give each key its "iss" in a JWKS (docs/security.md#several-issuers)';

export const issuersCheck: DeploymentCheck<IssuerFacts> = {
  rule: 'With several issuers, each key is bound to its issuer.',
  run: ({ settings: { jwtIssuer: issuers }, jwks }) => {
    const hasSeveral = issuers.length > 1;
    const passed = ok(issuers.join(', ') || 'no tokens');
    if (jwks === null) {
      if (!hasSeveral) return passed;
      return warning(
        'JWT_JWKS_URL cannot be fetched, so its keys may be valid for every issuer',
        bindingAdvice,
      );
    }

    const keys = jwks.filter((key) => key['use'] !== 'enc');
    const unboundCount = keys.filter(isUnbound).length;
    if (hasSeveral && unboundCount > 0)
      return warning(
        `${unboundCount} of ${keys.length} keys can sign tokens for every issuer`,
        bindingAdvice,
      );

    const keyless = issuers.filter((issuer) => !keys.some((key) => canSignFor(key, issuer)));
    if (keyless.length === 0) return passed;
    return warning(
      `no key verifies tokens of ${keyless.join(', ')}`,
      'compare "iss" of the keys with JWT_ISSUER',
    );
  },
};
