import { findRulesWithoutIssuer, issuerRuleAdvice } from '../../auth/issuer-rules.js';
import {
  canSignFor,
  describeUnboundKeys,
  keyBindingAdvice,
  needsBoundKeys,
  type JsonWebKey,
} from '../../auth/key-issuers.js';
import type { Configuration } from '../../config/configuration.js';
import { type CheckVerdict, type DeploymentCheck, error, ok, unexamined, warning } from './findings.js';

export interface IssuerFacts extends Pick<Configuration, 'settings' | 'cluster'> {
  /** The keys that verify tokens. Null if there are none, or if they were not fetched. */
  readonly jwks: readonly JsonWebKey[] | null;
}

export const issuersCheck: DeploymentCheck<IssuerFacts> = {
  rule: 'With several issuers, each key names its issuer, and each rule that tests `sub` also tests `iss`.',
  run: (facts) => {
    const { settings, cluster, jwks } = facts;
    const ruleErrors = findRulesWithoutIssuer(cluster.spaces, settings).map((text) =>
      error(text, issuerRuleAdvice),
    );
    const problems = [...checkKeys(facts), ...ruleErrors];
    if (problems.length > 0) return problems;

    const issuers = settings.jwtIssuer.join(', ');
    if (issuers === '') return unexamined('JWT_ISSUER is not set');
    const isAlone = settings.jwtIssuer.length === 1;
    return isAlone && jwks === null ? unexamined(`${issuers} is the only issuer`) : ok(issuers);
  },
};

function checkKeys({ settings, jwks }: IssuerFacts): readonly CheckVerdict[] {
  const mustBeBound = needsBoundKeys(settings);
  if (jwks === null) {
    const text = 'JWT_JWKS_URL cannot be fetched, and its keys verify no token if they lack "iss"';
    return mustBeBound ? [warning(text, keyBindingAdvice)] : [];
  }

  const problem = mustBeBound ? describeUnboundKeys(jwks) : null;
  if (problem !== null) return [error(problem, keyBindingAdvice)];

  const keyless = settings.jwtIssuer.filter((issuer) => !jwks.some((key) => canSignFor(key, issuer)));
  if (keyless.length === 0) return [];
  return [
    warning(`no key verifies tokens of ${keyless.join(', ')}`, 'compare "iss" of the keys with JWT_ISSUER'),
  ];
}
