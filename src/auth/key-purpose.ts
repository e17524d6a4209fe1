/*
 * The members of a JWK that say what the key is for (RFC 7517, 4.2 to 4.4). This file alone judges them. The library jose would pass
 * over some keys without a reason, and Web Crypto refuses a public key that lists any operation besides `verify`.
 * A member that is null counts as missing.
 */
import type { KeyObject } from 'node:crypto';
import { listKeyAlgorithms, type Algorithm } from './algorithms.js';
import type { JsonWebKey } from './key-issuers.js';

const encryptionOperations: readonly unknown[] = ['encrypt', 'wrapKey', 'deriveKey', 'deriveBits'];

/** Web Crypto exports the name `Ed25519` of RFC 9864 for the keys that verify `EdDSA`. */
const readAlgorithm = ({ alg }: JsonWebKey): unknown => (alg === 'Ed25519' ? 'EdDSA' : (alg ?? undefined));

const listOperations = ({ key_ops: operations }: JsonWebKey): readonly unknown[] =>
  Array.isArray(operations) ? operations : [];

/** True if a key is declared for encryption only. Identity providers publish such keys beside their signing keys. */
export function isEncryptionKey(jwk: JsonWebKey): boolean {
  if (jwk.use === 'enc') return true;
  const operations = listOperations(jwk);
  return !operations.includes('verify') && operations.some((name) => encryptionOperations.includes(name));
}

/** Returns the algorithms of `key` that the member `alg` of its JWK allows. */
export function listDeclaredAlgorithms(jwk: JsonWebKey, key: KeyObject): readonly Algorithm[] {
  const declared = readAlgorithm(jwk);
  return listKeyAlgorithms(key).filter((algorithm) => declared === undefined || algorithm === declared);
}

/** Returns the reason why a key verifies no token, or null. Its `key_ops` must list one of `operations`. */
export function findPurposeProblem(
  jwk: JsonWebKey,
  { key, operations }: { readonly key: KeyObject; readonly operations: readonly string[] },
): string | null {
  if (isEncryptionKey(jwk)) return 'it is for encryption, by its use or its key_ops';
  if (jwk.use != null && jwk.use !== 'sig') return `its use must be "sig", not ${JSON.stringify(jwk.use)}`;

  const allowsOperation =
    jwk.key_ops == null || operations.some((name) => listOperations(jwk).includes(name));
  if (!allowsOperation) return 'its key_ops must be a list with "verify"';

  const supported = listKeyAlgorithms(key);
  if (supported.length === 0) return 'its curve is not supported';
  if (listDeclaredAlgorithms(jwk, key).length === 0)
    return `its alg must be ${supported.join(' or ')}, not ${JSON.stringify(jwk.alg)}`;
  return null;
}

/** Returns the JWK of a public key without a problem, in the form that jose selects and imports. Members such as `kid` and `iss` stay. */
export function toVerificationJwk(jwk: JsonWebKey, key: KeyObject): JsonWebKey {
  const {
    use: _use,
    key_ops: _operations,
    ext: _isExtractable,
    alg: _algorithm,
    d: _empty,
    ...members
  } = jwk;
  const alg = readAlgorithm(jwk);
  return { ...members, ...key.export({ format: 'jwk' }), ...(typeof alg === 'string' && { alg }) };
}
