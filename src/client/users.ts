import { isObject, tryParseJson } from './json.js';
import type { Result } from './results.js';

/** A token, and the user that it names. */
export interface Caller {
  /** The value of `Authorization`. Null for a visitor. */
  readonly authorization: string | null;
  /** Equal for all tokens of one user. Null for a visitor, and for a token that is not a JWT. */
  readonly user: string | null;
}

export const visitor: Caller = { authorization: null, user: null };

export const userChanged: Result = {
  errors: [
    {
      message: 'The user has changed since this operation began: start it again as the current user',
      extensions: { code: 'UNAUTHENTICATED' },
    },
  ],
};

/** True after a sign-in, a sign-out or a switch of users. A token that is not a JWT can belong to any user. */
export function hasUserChanged(before: Caller, after: Caller): boolean {
  if (before.authorization === null || after.authorization === null)
    return before.authorization !== after.authorization;
  return before.user !== null && after.user !== null && before.user !== after.user;
}

/** Returns the values of the claims that identify a user, as one string. Null unless the token is a JWT. Verifies nothing. */
export function identifyUser(token: string, userClaims: readonly string[]): string | null {
  const claims = decodeClaims(token);
  if (!isObject(claims)) return null;
  return JSON.stringify(['iss', 'sub', ...userClaims].map((name) => findClaim(claims, name)));
}

function decodeClaims(token: string): unknown {
  const [, payload = ''] = token.split('.');
  try {
    const binary = atob(payload.replaceAll('-', '+').replaceAll('_', '/'));
    const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
    return tryParseJson(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
}

/** A name with dots is either one claim, such as a URL, or the path to a nested claim. */
function findClaim(claims: unknown, name: string): unknown {
  if (!isObject(claims)) return undefined;
  if (Object.hasOwn(claims, name)) return claims[name];
  const parent = Object.keys(claims).find((key) => name.startsWith(`${key}.`));
  return parent === undefined ? undefined : findClaim(claims[parent], name.slice(parent.length + 1));
}
