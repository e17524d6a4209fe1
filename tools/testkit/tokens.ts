import { createHmac, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const issuer = 'pages';
/** Longer than any run. */
const lifetimeSeconds = 7 * 24 * 3_600;

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Signs the tokens of one run with HS256. A user always gets the same token. */
export class Tokens {
  readonly #key: Buffer;
  readonly #expiresAt = Math.floor(Date.now() / 1_000) + lifetimeSeconds;

  constructor(key: Buffer = randomBytes(32)) {
    this.#key = key;
  }

  /** The content of JWT_KEY_FILE. */
  get jwk(): string {
    return JSON.stringify({ kty: 'oct', k: this.#key.toString('base64url') });
  }

  /** Resolves to the settings with which a gateway accepts the tokens. Their role is `user`. */
  async writeKey(directory: string): Promise<Readonly<Record<string, string>>> {
    const path = join(directory, 'key.json');
    await writeFile(path, this.jwk);
    return { JWT_KEY_FILE: path, JWT_ALGORITHMS: 'HS256', JWT_ISSUER: issuer, JWT_AUDIENCE: issuer };
  }

  sign(user: number | string): string {
    const claims = { sub: String(user), iss: issuer, aud: issuer, roles: ['user'], exp: this.#expiresAt };
    const content = `${encode({ alg: 'HS256' })}.${encode(claims)}`;
    const signature = createHmac('sha256', this.#key).update(content).digest('base64url');
    return `${content}.${signature}`;
  }
}
