import { createPublicKey, createSecretKey, type JsonWebKey, type KeyObject } from 'node:crypto';
import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose';
import { asError } from '../base/errors.js';
import { isObject, parseJson } from '../base/json.js';
import { algorithmsOf, type Algorithm } from './algorithms.js';
import type { TokenKeys } from './verify-token.js';

export interface StaticKeys {
  readonly keys: TokenKeys;
  readonly algorithms: ReadonlySet<Algorithm>;
  /** Keys that are not used, with the reason. */
  readonly skipped: readonly string[];
}

/** The message contains nothing of the key. */
export class UnusableKeyError extends Error {
  override readonly name = 'UnusableKeyError';
}

// The output of HS256: RFC 7518, 3.2.
const minSecretBytes = 32;
// RFC 7518, 3.3.
const minModulusBits = 2_048;

/**
 * Parses public keys and certificates (PEM), a key (JWK) or a set of public keys (JWKS). A secret must be a JWK
 * (`{"kty":"oct","k":"..."}`), so that a damaged public key is never used as a secret.
 * @throws UnusableKeyError
 */
export function parseStaticKeys(text: string): StaticKeys {
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) throw privateKey();
  if (text.includes('-----BEGIN ')) return parsePem(text);
  const value = parseJwk(text);
  if (!isArray(value['keys'])) return single(importJwk(value));
  const members = value['keys'].filter(isKey);
  if (members.some(({ kty }) => kty === 'oct'))
    throw new UnusableKeyError('a set must not contain a secret: use the secret alone');
  if (members.some(isPrivate)) throw privateKey();
  const { usable, skipped } = selectKeys(value['keys']);
  return several(usable, skipped, createLocalJWKSet({ keys: [...usable] }));
}

/** With one key, tokens need no `kid`. */
function single(key: KeyObject, skipped: readonly string[] = []): StaticKeys {
  return staticKeys([key], skipped, async () => key);
}

const pemBlock = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \1-----/g;

/** Every key counts: issuers publish the next one beside the current one. */
function parsePem(text: string): StaticKeys {
  const blocks = [...text.matchAll(pemBlock)].map(([, label = '', content = '']) => {
    // Editors and JSON files indent the lines, or write their ends as \n.
    const lines = content.replace(/\\[rn]|\s/g, '').match(/.{1,64}/g) ?? [];
    return { label, pem: [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n') };
  });
  const [first, ...others] = blocks;
  if (first === undefined) throw new UnusableKeyError(noKey);
  const isCut = text.split('-----BEGIN ').length - 1 > blocks.length;
  const cut = isCut ? ['a key is incomplete: its END line is missing, or differs from its BEGIN line'] : [];
  if (others.length === 0)
    return single(
      orUnusable(() => createPublicKey(first.pem)),
      cut,
    );
  const { usable, skipped } = selectKeys(blocks.map(jwkOf));
  const find = createLocalJWKSet({ keys: [...usable] });
  // Keys in PEM have no id, so that of the token tells nothing.
  return several(usable, [...skipped, ...cut], ({ kid: _kid, ...header }, token) => find(header, token));
}

/** Parameters of a curve, and keys of types such as RSA-PSS, have no JWK: their label stands for the type. */
function jwkOf({ label, pem }: { readonly label: string; readonly pem: string }): JsonWebKey {
  try {
    return createPublicKey(pem).export({ format: 'jwk' });
  } catch {
    return { kty: label };
  }
}

function several(usable: readonly Key[], skipped: readonly string[], find: JWTVerifyGetKey): StaticKeys {
  const [reason] = skipped;
  if (usable.length > 0) return staticKeys(usable.map(importJwk), skipped, find);
  throw new UnusableKeyError(
    reason === undefined ? 'the set has no keys' : `the set has no usable key: ${reason}`,
  );
}

function staticKeys(
  imported: readonly KeyObject[],
  skipped: readonly string[],
  find: JWTVerifyGetKey,
): StaticKeys {
  return {
    keys: { version: 0, find, refreshIfStale: () => {} },
    algorithms: new Set(imported.flatMap(algorithmsOf)),
    skipped,
  };
}

/** The members of a JWKS that can verify tokens, and why others cannot. RFC 7517, 5: keys of an unknown type are ignored. */
export function selectKeys(members: readonly unknown[]): {
  readonly usable: readonly Key[];
  /** Each begins with the number of the key. */
  readonly skipped: readonly string[];
} {
  const usable: Key[] = [];
  const skipped: string[] = [];
  for (const [index, member] of members.entries()) {
    const problem = isKey(member) ? problemWith(member) : 'it has no type (kty)';
    if (problem === null && isKey(member)) usable.push(member);
    else skipped.push(`key ${index + 1}: ${problem}`);
  }
  return { usable, skipped };
}

function problemWith(member: Key): string | null {
  if (!['RSA', 'EC', 'OKP'].includes(member.kty))
    return `type ${JSON.stringify(member.kty)} is not supported`;
  // Providers publish keys for encryption beside the others; they are no mistake.
  if (typeof member['use'] === 'string' && !['sig', 'enc'].includes(member['use']))
    return `its use must be "sig", not ${JSON.stringify(member['use'])}`;
  try {
    return algorithmsOf(importJwk(member)).length > 0 ? null : 'its curve is not supported';
  } catch (error) {
    return asError(error).message;
  }
}

function importJwk(key: JsonWebKey): KeyObject {
  if (key.kty === 'oct') return importSecret(key.k);
  if (isPrivate(key)) throw privateKey();
  return orUnusable(() => createPublicKey({ key, format: 'jwk' }));
}

function importSecret(value: unknown): KeyObject {
  const text = typeof value === 'string' ? value : '';
  // Node.js drops all other characters, and with them parts of a secret that is written as it is.
  if (!/^[\w+/-]*=*\s*$/.test(text)) throw new UnusableKeyError('"k" is not base64url: encode the secret');
  const secret = Buffer.from(text, 'base64url');
  if (secret.byteLength < minSecretBytes) {
    throw new UnusableKeyError(`a secret needs ${minSecretBytes} bytes (base64url in "k")`);
  }
  return createSecretKey(secret);
}

const noKey = 'it is not a public key, certificate, JWK or JWKS';

function orUnusable(create: () => KeyObject): KeyObject {
  let key: KeyObject;
  try {
    key = create();
  } catch {
    // The original message can contain the key.
    throw new UnusableKeyError(noKey);
  }
  const bits = key.asymmetricKeyDetails?.modulusLength ?? minModulusBits;
  if (bits >= minModulusBits) return key;
  throw new UnusableKeyError(`it has ${bits} bits; RSA needs ${minModulusBits}`);
}

function parseJwk(text: string): JsonWebKey {
  const value = parseJson(text);
  if (isObject(value)) return value;
  throw new UnusableKeyError(
    'it is neither PEM nor a JWK or JWKS in JSON; a shared secret must be a JWK: {"kty":"oct","k":"<base64url>"}',
  );
}

const privateKey = () =>
  new UnusableKeyError(
    'it contains a private key, which only the issuer of tokens must have: use the public key',
  );

type Key = JsonWebKey & { readonly kty: string };

const isKey = (value: unknown): value is Key => isObject(value) && typeof value['kty'] === 'string';

const isPrivate = ({ d }: JsonWebKey): boolean => d !== undefined;

const isArray = (value: unknown): value is readonly unknown[] => Array.isArray(value);
