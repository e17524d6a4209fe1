import { createPublicKey, createSecretKey, type JsonWebKeyInput, type KeyObject } from 'node:crypto';
import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose';
import { asError } from '../base/errors.js';
import { isObject, parseJson } from '../base/json.js';
import { listKeyAlgorithms, type Algorithm } from './algorithms.js';
import { assertKeyOfIssuer, createKeyFinder, type JsonWebKey } from './key-issuers.js';
import {
  findPurposeProblem,
  isEncryptionKey,
  listDeclaredAlgorithms,
  toVerificationJwk,
} from './key-purpose.js';
import type { TokenKeys } from './verify-token.js';

/** The keys for token verification that a file contains. Unlike keys at a URL, they never change. */
export interface StaticKeys {
  readonly keys: TokenKeys;
  /** The usable keys as JWKs. */
  readonly jwks: readonly JsonWebKey[];
  /** The signature algorithms that at least one key supports. */
  readonly algorithms: ReadonlySet<Algorithm>;
  /** For each key that is not used, the reason. */
  readonly skipped: readonly string[];
}

/** A key cannot verify tokens. The message never contains key material. */
export class UnusableKeyError extends Error {
  override readonly name = 'UnusableKeyError';
}

/** A JSON Web Key (JWK) that has a key type. The type `oct` is a shared secret. */
type TypedJwk = JsonWebKey & { readonly kty: string };

export interface KeySelection {
  readonly usable: readonly JsonWebKey[];
  /** For each key that is not used, a reason such as `key 2: its curve is not supported`. */
  readonly skipped: readonly string[];
  /** How many of the skipped keys are meant for encryption. */
  readonly encryptionKeyCount: number;
}

interface PemBlock {
  /** The words after `BEGIN`, such as `PUBLIC KEY`. */
  readonly label: string;
  readonly pem: string;
}

/** A secret must be as long as the hash of HS256: RFC 7518, 3.2. */
const minSecretBytes = 32;
/** The minimum size of an RSA key: RFC 7518, 3.3. */
const minModulusBits = 2_048;

const pemBegin = '-----BEGIN ';
const pemBlockPattern = /-----BEGIN (?<label>[A-Z0-9 ]+)-----(?<content>[^-]*)-----END \k<label>-----/g;
/** Matches white space, and the escapes `\r` and `\n` of a key that was copied from a JSON file. */
const spaceOrEscapedNewline = /\\[rn]|\s/g;
/** Matches the up to 64 characters that fit on one line of PEM. */
const pemLinePattern = /.{1,64}/g;
/** Matches base64 and base64url, with optional padding and trailing white space. */
const base64Pattern = /^[\w+/-]*=*\s*$/;

const notAKeyMessage = 'it is not a public key, certificate, JWK or JWKS';
const privateKeyMessage =
  'it contains a private key, which only the issuer of tokens must have: use the public key';

/**
 * Parses public keys and certificates (PEM), a key (JWK) or a set of public keys (JWKS). A secret must be a JWK
 * (`{"kty":"oct","k":"..."}`), so that a damaged public key is never used as a secret.
 * @throws UnusableKeyError
 */
export function parseStaticKeys(text: string): StaticKeys {
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) throw new UnusableKeyError(privateKeyMessage);
  if (text.includes(pemBegin)) return parsePem(text);

  const json = parseKeyJson(text);
  if (Array.isArray(json['keys'])) return parseKeySet(json['keys']);

  const key = importJwk(json);
  // The operator has chosen this key for tokens. A key that was copied from the signing side can still list only `sign`.
  const problem = findPurposeProblem(json, { key, operations: ['verify', 'sign'] });
  if (problem !== null) throw new UnusableKeyError(problem);
  return buildFromSingleKey(key, json);
}

function parseKeyJson(text: string): JsonWebKey {
  const value = parseJson(text);
  if (isObject(value)) return value;
  throw new UnusableKeyError(
    'it is neither PEM nor a JWK or JWKS in JSON; a shared secret must be a JWK: {"kty":"oct","k":"<base64url>"}',
  );
}

function parseKeySet(members: readonly unknown[]): StaticKeys {
  const keys = members.filter(isTypedJwk);
  if (keys.some(isSecret))
    throw new UnusableKeyError('a set must not contain a secret: use the secret alone');
  if (keys.some(isPrivateKey)) throw new UnusableKeyError(privateKeyMessage);

  const selection = selectUsableKeys(members);
  return buildFromKeySet(selection, createKeyFinder(selection.usable));
}

/** Parses all keys of a PEM file, not only the first: issuers publish their next key beside the current key. */
function parsePem(text: string): StaticKeys {
  const blocks = findPemBlocks(text);
  const [firstBlock] = blocks;
  if (firstBlock === undefined) throw new UnusableKeyError(notAKeyMessage);

  const problems: string[] = [];
  const beginLineCount = text.split(pemBegin).length - 1;
  if (beginLineCount > blocks.length) {
    problems.push('a key is incomplete: its END line is missing, or differs from its BEGIN line');
  }
  if (blocks.length === 1) {
    const single = buildFromSingleKey(importPublicKey(firstBlock.pem), convertPemToJwk(firstBlock));
    return { ...single, skipped: problems };
  }

  const selection = selectUsableKeys(blocks.map(convertPemToJwk));
  const find = createLocalJWKSet({ keys: [...selection.usable] });
  // Keys in PEM have no id, so the key id (`kid`) of a token would match none of them.
  const findIgnoringKeyId: JWTVerifyGetKey = ({ kid: _kid, ...header }, token) => find(header, token);
  return buildFromKeySet({ ...selection, skipped: [...selection.skipped, ...problems] }, findIgnoringKeyId);
}

/** Returns the complete PEM blocks in a string, with their indentation and line breaks repaired. */
function findPemBlocks(text: string): PemBlock[] {
  return Array.from(text.matchAll(pemBlockPattern), (match) => {
    const { label = '', content = '' } = match.groups ?? {};
    const base64 = content.replace(spaceOrEscapedNewline, '');
    const lines = base64.match(pemLinePattern) ?? [];
    const pem = [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n');
    return { label, pem };
  });
}

function convertPemToJwk({ label, pem }: PemBlock): JsonWebKey {
  try {
    return { ...createPublicKey(pem).export({ format: 'jwk' }) };
  } catch {
    // Curve parameters and RSA-PSS keys have no JWK form. `selectUsableKeys` reports the label as an unsupported type.
    return { kty: label };
  }
}

/** Returns keys that verify every token with one key, whatever key id (`kid`) the token has. */
function buildFromSingleKey(key: KeyObject, jwk: JsonWebKey): StaticKeys {
  const find: JWTVerifyGetKey = async (_header, token) => {
    assertKeyOfIssuer(jwk, token);
    return key;
  };
  return {
    keys: createFixedTokenKeys(find),
    jwks: [jwk],
    algorithms: new Set(listKeyAlgorithms(key)),
    skipped: [],
  };
}

/** Returns keys among which `find` chooses for each token. Throws UnusableKeyError if no key is usable. */
function buildFromKeySet({ usable, skipped }: KeySelection, find: JWTVerifyGetKey): StaticKeys {
  if (usable.length === 0) {
    const [firstReason] = skipped;
    if (firstReason === undefined) throw new UnusableKeyError('the set has no keys');
    throw new UnusableKeyError(`the set has no usable key: ${firstReason}`);
  }

  const algorithms = new Set(usable.flatMap((jwk) => listDeclaredAlgorithms(jwk, importJwk(jwk))));
  return { keys: createFixedTokenKeys(find), jwks: usable, algorithms, skipped };
}

function createFixedTokenKeys(find: JWTVerifyGetKey): TokenKeys {
  return { version: 0, find, refreshIfStale: () => {} };
}

/** Returns the members of a JWKS that can verify tokens. Other members are skipped, as RFC 7517, 5 recommends. */
export function selectUsableKeys(members: readonly unknown[]): KeySelection {
  const usable: JsonWebKey[] = [];
  const skipped: string[] = [];
  for (const [index, member] of members.entries()) {
    try {
      usable.push(parseSetMember(member));
    } catch (error) {
      skipped.push(`key ${index + 1}: ${asError(error).message}`);
    }
  }
  return { usable, skipped, encryptionKeyCount: members.filter(isTypedJwk).filter(isEncryptionKey).length };
}

/** @throws UnusableKeyError */
function parseSetMember(member: unknown): JsonWebKey {
  if (!isTypedJwk(member)) throw new UnusableKeyError('it has no type (kty)');
  if (!['RSA', 'EC', 'OKP'].includes(member.kty))
    throw new UnusableKeyError(`type ${JSON.stringify(member.kty)} is not supported`);

  const key = importJwk(member);
  const problem = findPurposeProblem(member, { key, operations: ['verify'] });
  if (problem !== null) throw new UnusableKeyError(problem);
  return toVerificationJwk(member, key);
}

function importJwk(key: JsonWebKey): KeyObject {
  if (isSecret(key)) return importSecret(key.k);
  if (isPrivateKey(key)) throw new UnusableKeyError(privateKeyMessage);
  // Node.js refuses a key whose `d` is null.
  const { d: _empty, ...publicMembers } = key;
  return importPublicKey({ key: publicMembers, format: 'jwk' });
}

function importSecret(value: unknown): KeyObject {
  const text = typeof value === 'string' ? value : '';
  // Node.js silently drops characters that are not base64, so a secret that is not encoded would lose parts.
  if (!base64Pattern.test(text)) throw new UnusableKeyError('"k" is not base64url: encode the secret');

  const secret = Buffer.from(text, 'base64url');
  if (secret.byteLength < minSecretBytes) {
    throw new UnusableKeyError(`a secret needs ${minSecretBytes} bytes (base64url in "k")`);
  }
  return createSecretKey(secret);
}

/** Imports PEM or a JWK. Throws UnusableKeyError if the key is malformed, or is an RSA key that is too short. */
function importPublicKey(source: string | JsonWebKeyInput): KeyObject {
  let key: KeyObject;
  try {
    key = createPublicKey(source);
  } catch {
    // The original message can contain the key.
    throw new UnusableKeyError(notAKeyMessage);
  }

  const bits = key.asymmetricKeyDetails?.modulusLength;
  if (bits !== undefined && bits < minModulusBits) {
    throw new UnusableKeyError(`it has ${bits} bits; RSA needs ${minModulusBits}`);
  }
  return key;
}

const isTypedJwk = (value: unknown): value is TypedJwk => isObject(value) && typeof value['kty'] === 'string';

const isSecret = (key: JsonWebKey): boolean => key.kty === 'oct';

/** The members that hold the private part of a key pair. Each member of RSA reveals the whole key, also without `d`. */
const privateMembers = ['d', 'p', 'q', 'dp', 'dq', 'qi', 'priv'];

const isPrivateKey = (key: JsonWebKey): boolean => privateMembers.some((name) => Boolean(key[name]));
