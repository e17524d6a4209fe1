import type { Environment } from './environment.js';

/** Returns the conflicts between JWT settings that are each valid. `given` has only the variables that are set. */
export function validateJwtSettings(given: Environment): readonly string[] {
  const hasKeyUrl = given['JWT_JWKS_URL'] !== undefined;
  const hasKeyFile = given['JWT_KEY_FILE'] !== undefined;
  if (!hasKeyUrl && !hasKeyFile) {
    return Object.keys(given)
      .filter((name) => name.startsWith('JWT_'))
      .map((name) => `${name} is set, but no key to verify tokens: set JWT_JWKS_URL or JWT_KEY_FILE, too`);
  }

  const problems = Object.entries(requiredSettings)
    .filter(([name]) => given[name] === undefined)
    .map(([name, reason]) => `${name} is required with JWT_JWKS_URL or JWT_KEY_FILE: ${reason}`);
  if (hasKeyUrl && hasKeyFile) problems.push('JWT_JWKS_URL and JWT_KEY_FILE are both set: unset one of them');
  if (given['DANGEROUSLY_ALLOW_UNAUTHENTICATED'] !== undefined) {
    problems.push(
      'DANGEROUSLY_ALLOW_UNAUTHENTICATED is set, and so is a key to verify tokens: unset one of them',
    );
  }

  // HS256, HS384 and HS512 sign and verify with the same secret.
  const symmetricAlgorithms = given['JWT_ALGORITHMS']?.match(/\bHS\d+\b/g) ?? [];
  if (hasKeyUrl && symmetricAlgorithms.length > 0) {
    problems.push(
      `JWT_ALGORITHMS has ${symmetricAlgorithms.join(', ')}, which needs a secret key, but keys at JWT_JWKS_URL are public`,
    );
  }
  return problems;
}

/** The settings that must accompany a key, each with the reason. */
const requiredSettings: Readonly<Record<string, string>> = {
  JWT_ISSUER: 'without it, tokens of any issuer would be accepted',
  JWT_AUDIENCE: 'without it, tokens for other services would be accepted',
};
