import { errors, jwtVerify, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyOptions } from 'jose';
import type { Algorithm } from './algorithms.js';
import { AuthenticationUnavailableError, InvalidTokenError } from './errors.js';

/** The keys that verify signatures of tokens. */
export interface TokenKeys {
  /** Changes when keys are added or removed; null while the current keys are unknown. */
  readonly version: number | null;
  /** Rejects with an error of jose if no key matches, or with AuthenticationUnavailableError. */
  readonly find: JWTVerifyGetKey;
  /** Must be called with every token. Starts a refresh in the background if the keys are old. */
  refreshIfStale(): void;
}

export interface TokenRules {
  /** `iss` must be one of these. */
  readonly issuers: readonly string[];
  /** `aud` must contain one of these; in a token without `aud`, `client_id` must be one. */
  readonly audiences: readonly string[];
  readonly algorithms: readonly Algorithm[];
  readonly clockToleranceMs: number;
}

interface VerifiedToken {
  readonly subject: string;
  /** In milliseconds since 1970, with the clock tolerance added. */
  readonly expiresAt: number;
  readonly claims: JWTPayload;
}

// Microsoft Entra ID lists up to 200 groups, which makes about 12 KiB.
export const maxTokenLength = 16 * 1024;
export const maxSubjectLength = 256;

interface TokenCheck {
  readonly keys: TokenKeys;
  readonly rules: TokenRules;
  readonly now: Date;
}

/** Rejects with InvalidTokenError or AuthenticationUnavailableError. */
export async function verifyToken(token: string, { keys, rules, now }: TokenCheck): Promise<VerifiedToken> {
  if (token.length > maxTokenLength) throw new InvalidTokenError('The token is too long');
  const payload = await verifySignature(token, keys, {
    issuer: [...rules.issuers],
    algorithms: [...rules.algorithms],
    clockTolerance: rules.clockToleranceMs / 1_000,
    requiredClaims: ['exp', 'sub'],
    currentDate: now,
  });
  checkAudience(payload, rules);
  const { sub, exp } = payload;
  if (typeof sub !== 'string' || sub === '' || sub.length > maxSubjectLength) {
    throw new InvalidTokenError('The token has no valid subject (sub)');
  }
  const expiresAt = Number(exp) * 1_000 + rules.clockToleranceMs;
  // Beyond the range of Date.
  if (Number.isNaN(new Date(expiresAt).getTime()))
    throw new InvalidTokenError('The token has no valid expiry (exp)');
  return { subject: sub, expiresAt, claims: payload };
}

/** Access tokens of Amazon Cognito have no `aud`. Beside an `aud`, `client_id` only names the application that got the token. */
function checkAudience({ aud, client_id: clientId }: JWTPayload, { audiences }: TokenRules): void {
  if (aud === undefined && clientId === undefined)
    throw new InvalidTokenError('The token has no audience (aud)');
  const claim = aud === undefined ? 'client_id' : 'aud';
  const named: readonly unknown[] = claim === 'aud' ? [aud].flat() : [clientId];
  if (!audiences.some((audience) => named.includes(audience)))
    throw new InvalidTokenError(`The token has another audience (${claim})`);
}

/** Resolves to the claims. Rejects like `verifyToken`. */
export async function verifySignature(
  token: string,
  keys: Pick<TokenKeys, 'find'>,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys.find, options)).payload;
  } catch (error) {
    if (error instanceof errors.JWKSMultipleMatchingKeys) return tryEach(token, error, options);
    throw error instanceof AuthenticationUnavailableError ? error : invalid(error);
  }
}

/** For tokens without `kid`: tries every matching key. */
async function tryEach(
  token: string,
  candidates: errors.JWKSMultipleMatchingKeys,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  for await (const key of candidates) {
    try {
      return (await jwtVerify(token, key, options)).payload;
    } catch (error) {
      if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw invalid(error);
    }
  }
  throw invalid(candidates);
}

const wrongClaims: Readonly<Record<string, string>> = {
  iss: 'The token has another issuer (iss)',
  nbf: 'The token is not valid yet (nbf)',
  sub: 'The token has no valid subject (sub)',
  exp: 'The token has no valid expiry (exp)',
};

/** The message goes to the client, and must contain nothing of the token or the keys. */
function invalid(cause: unknown): InvalidTokenError {
  return new InvalidTokenError(reasonOf(cause), { cause });
}

function reasonOf(cause: unknown): string {
  if (cause instanceof errors.JWTExpired) return 'The token has expired';
  if (cause instanceof errors.JWTClaimValidationFailed) return wrongClaims[cause.claim] ?? notValid;
  if (cause instanceof errors.JOSEAlgNotAllowed) return 'Signature algorithm not accepted (alg)';
  if (cause instanceof errors.JWKSNoMatchingKey) return 'Unknown signing key (kid)';
  return notValid;
}

const notValid = 'The token is not valid';
