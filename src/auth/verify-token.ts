import { errors, jwtVerify, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyOptions } from 'jose';
import type { Claims } from '../base/claims.js';
import { asObject } from '../base/json.js';
import { parseWithLongNumbersAsStrings } from '../records/values/json-numbers.js';
import type { Algorithm } from './algorithms.js';
import { AuthenticationUnavailableError, InvalidTokenError } from './errors.js';
import { OtherIssuerKeyError } from './key-issuers.js';

/** The keys that verify signatures of tokens. */
export interface TokenKeys {
  /** Changes when keys are added or removed; null while the current keys are unknown. */
  readonly version: number | null;
  /** Finds the key for a token. Rejects with an error of jose if no key matches, or with AuthenticationUnavailableError. */
  readonly find: JWTVerifyGetKey;
  /** Must be called with every token. Starts a refresh in the background if the keys are old. */
  refreshIfStale(): void;
}

export interface TokenRules {
  /** The accepted values of the claim `iss`. */
  readonly issuers: readonly string[];
  /** The accepted values of the claim `aud`, or of `client_id` in a token without `aud`. */
  readonly audiences: readonly string[];
  readonly algorithms: readonly Algorithm[];
  readonly clockToleranceMs: number;
}

interface VerifiedToken {
  readonly subject: string;
  /** The time of expiry in milliseconds since 1970, with the clock tolerance added. */
  readonly expiresAt: number;
  readonly claims: JWTPayload;
}

// Microsoft Entra ID lists up to 200 groups in a token, which makes about 12 KiB.
export const maxTokenLength = 16 * 1024;
export const maxSubjectLength = 256;

interface VerifyTokenOptions {
  readonly keys: TokenKeys;
  readonly rules: TokenRules;
  readonly now: Date;
}

/**
 * Verifies the signature, issuer, audience, subject and expiry of a JSON Web Token. Rejects with InvalidTokenError, or
 * with AuthenticationUnavailableError if the keys cannot be fetched.
 */
export async function verifyToken(
  token: string,
  { keys, rules, now }: VerifyTokenOptions,
): Promise<VerifiedToken> {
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
  const isBeyondDateRange = Number.isNaN(new Date(expiresAt).getTime());
  if (isBeyondDateRange) throw new InvalidTokenError('The token has no valid expiry (exp)');
  return { subject: sub, expiresAt, claims: { ...payload, ...readUnroundedClaims(token) } };
}

/** Returns the claims with long numbers as strings, or none without such numbers. Rounded, two users could have the same id. */
function readUnroundedClaims(verifiedToken: string): Claims {
  const [, encodedPayload = ''] = verifiedToken.split('.');
  const json = new TextDecoder().decode(Buffer.from(encodedPayload, 'base64url'));
  return asObject(parseWithLongNumbersAsStrings(json));
}

/**
 * Throws unless the token is meant for an accepted audience. Access tokens of Amazon Cognito have no `aud`, so
 * `client_id` takes its place. In a token with `aud`, `client_id` is ignored: it only names the requesting application.
 */
function checkAudience({ aud, client_id: clientId }: JWTPayload, { audiences }: TokenRules): void {
  if (aud === undefined && clientId === undefined)
    throw new InvalidTokenError('The token has no audience (aud)');

  const claim = aud === undefined ? 'client_id' : 'aud';
  const tokenAudiences: readonly unknown[] = claim === 'aud' ? [aud].flat() : [clientId];
  if (!audiences.some((audience) => tokenAudiences.includes(audience)))
    throw new InvalidTokenError(`The token has another audience (${claim})`);
}

/**
 * Verifies the signature and the claims that `options` name, and resolves to all claims. Rejects with InvalidTokenError
 * or AuthenticationUnavailableError.
 */
export async function verifySignature(
  token: string,
  keys: Pick<TokenKeys, 'find'>,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  try {
    const { payload } = await jwtVerify(token, keys.find, options);
    return payload;
  } catch (error) {
    if (error instanceof errors.JWKSMultipleMatchingKeys) return verifyWithAnyKey(token, error, options);
    throw error instanceof AuthenticationUnavailableError ? error : toInvalidTokenError(error);
  }
}

/**
 * Tries each key that matches a token without a key id (`kid`). jose reports these keys as an error that can be
 * iterated.
 */
async function verifyWithAnyKey(
  token: string,
  candidates: errors.JWKSMultipleMatchingKeys,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  for await (const key of candidates) {
    try {
      const { payload } = await jwtVerify(token, key, options);
      return payload;
    } catch (error) {
      const isWrongKey = error instanceof errors.JWSSignatureVerificationFailed;
      if (!isWrongKey) throw toInvalidTokenError(error);
    }
  }
  throw toInvalidTokenError(candidates);
}

const genericMessage = 'The token is not valid';

const messagesByInvalidClaim: Readonly<Record<string, string>> = {
  iss: 'The token has another issuer (iss)',
  nbf: 'The token is not valid yet (nbf)',
  sub: 'The token has no valid subject (sub)',
  exp: 'The token has no valid expiry (exp)',
};

/** Wraps an error of jose. The message goes to the client, and must contain nothing of the token or the keys. */
function toInvalidTokenError(cause: unknown): InvalidTokenError {
  return new InvalidTokenError(describeFailure(cause), { cause });
}

function describeFailure(cause: unknown): string {
  if (cause instanceof errors.JWTExpired) return 'The token has expired';
  if (cause instanceof errors.JWTClaimValidationFailed)
    return messagesByInvalidClaim[cause.claim] ?? genericMessage;
  if (cause instanceof errors.JOSEAlgNotAllowed) return 'Signature algorithm not accepted (alg)';
  if (cause instanceof OtherIssuerKeyError) return 'The signing key belongs to another issuer (iss)';
  if (cause instanceof errors.JWKSNoMatchingKey) return 'Unknown signing key (kid)';
  return genericMessage;
}
