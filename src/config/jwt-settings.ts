type Environment = Readonly<Record<string, string | undefined>>;

/** Conflicts between JWT settings that are each valid; `given` has the variables that are set. */
export function validateJwtSettings(given: Environment): readonly string[] {
  const { JWT_JWKS_URL: url, JWT_KEY_FILE: file } = given;
  if (url === undefined && file === undefined) {
    return Object.keys(given)
      .filter((name) => name.startsWith('JWT_'))
      .map((name) => `${name} is set, but no key to verify tokens: set JWT_JWKS_URL or JWT_KEY_FILE, too`);
  }
  const problems = Object.entries(required)
    .filter(([name]) => given[name] === undefined)
    .map(([name, reason]) => `${name} is required with JWT_JWKS_URL or JWT_KEY_FILE: ${reason}`);
  if (url !== undefined && file !== undefined)
    problems.push('JWT_JWKS_URL and JWT_KEY_FILE are both set: unset one of them');
  if (given['DANGEROUSLY_ALLOW_UNAUTHENTICATED'] !== undefined) {
    problems.push(
      'DANGEROUSLY_ALLOW_UNAUTHENTICATED is set, and so is a key to verify tokens: unset one of them',
    );
  }
  const symmetric = given['JWT_ALGORITHMS']?.match(/\bHS\d+\b/g) ?? [];
  if (url !== undefined && symmetric.length > 0) {
    problems.push(
      `JWT_ALGORITHMS has ${symmetric.join(', ')}, which needs a secret key, but keys at JWT_JWKS_URL are public`,
    );
  }
  return problems;
}

const required: Readonly<Record<string, string>> = {
  JWT_ISSUER: 'without it, tokens of any issuer would be accepted',
  JWT_AUDIENCE: 'without it, tokens for other services would be accepted',
  JWT_ROLE_PERMISSIONS:
    'without it, no client has a permission; example: operator=cluster:read,cluster:manage',
};
