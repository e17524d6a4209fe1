import type { KeyObject } from 'node:crypto';

/** Supported signature algorithms (RFC 7518); `none` (an unsigned token) must never be added. */
export const algorithms = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'HS256',
  'HS384',
  'HS512',
] as const;
export type Algorithm = (typeof algorithms)[number];

/** True if the key that verifies signatures can also create them. */
export const isSymmetric = (algorithm: Algorithm): boolean => algorithm.startsWith('HS');

const isRsa = (algorithm: Algorithm): boolean => algorithm.startsWith('RS') || algorithm.startsWith('PS');

/** The algorithm for each elliptic curve, by the name that OpenSSL gives the curve. */
const algorithmsByCurve: ReadonlyMap<string | undefined, Algorithm> = new Map([
  ['prime256v1', 'ES256'],
  ['secp384r1', 'ES384'],
  ['secp521r1', 'ES512'],
]);

/**
 * Returns the algorithms whose signatures a key can verify. A public key never gets a symmetric algorithm such as
 * HS256: its bytes are public, so anyone could use them as the secret to sign a token.
 */
export function listKeyAlgorithms(key: KeyObject): readonly Algorithm[] {
  if (key.type === 'secret') return algorithms.filter(isSymmetric);
  if (key.asymmetricKeyType === 'rsa') return algorithms.filter(isRsa);
  if (key.asymmetricKeyType === 'ed25519') return ['EdDSA'];

  const algorithm = algorithmsByCurve.get(key.asymmetricKeyDetails?.namedCurve);
  return algorithm === undefined ? [] : [algorithm];
}
