import { createHmac, randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

const derive = (password: string, salt: string) =>
  promisify<string, string, number, Buffer>(scrypt)(password.normalize(), salt, 32);

export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(16).toString('hex');
  return `${salt}:${(await derive(password, salt)).toString('hex')}`;
}

/** Takes as long without a hash, so the time does not tell who has an account. */
export async function isPassword(password: string, hash = ''): Promise<boolean> {
  const [salt = '', expected] = hash.split(':');
  const actual = await derive(password, salt);
  return expected !== undefined && timingSafeEqual(actual, Buffer.from(expected, 'hex'));
}

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** A JWT for one hour, signed with the key that the gateway verifies. */
export function signToken(userId: number): string {
  const { JWT_KEY_FILE: keyFile = '', JWT_ISSUER: iss, JWT_AUDIENCE: aud } = process.env;
  const { k }: { k: string } = JSON.parse(readFileSync(keyFile, 'utf8'));
  const claims = {
    iss,
    aud,
    sub: String(userId),
    roles: ['user'],
    exp: Math.floor(Date.now() / 1000) + 3600,
  };
  const content = `${encode({ alg: 'HS256' })}.${encode(claims)}`;
  return `${content}.${createHmac('sha256', Buffer.from(k, 'base64url')).update(content).digest('base64url')}`;
}
