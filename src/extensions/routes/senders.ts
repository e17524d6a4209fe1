import { hash } from 'node:crypto';

/*
 * The gateway does not authenticate the clients of a public route: the handler does, by headers. These headers decide which client
 * may get a stored response. They are recognized by their names. Their values are secrets, so the nodes get only hashes, with the
 * idempotency key as the salt.
 */

/** Matches names such as `authorization`, `x-api-key` and `x-gitlab-token`. */
const credentialName = /(auth|authorization|cookie|(?<!idempotency-)key|password|secret|token)$/;
/** Matches names such as `stripe-signature` and `x-shopify-hmac-sha256`. */
const signatureName = /signature|hmac/;

function hashHeaders(headers: Headers, names: RegExp, salt: string): string {
  const matching = [...headers].filter(([name]) => names.test(name));
  return hash('sha256', JSON.stringify([salt, matching]), 'base64');
}

/** Returns a hash that a retry must have in common with the first request. */
export const hashCredentials = (headers: Headers, idempotencyKey: string): string =>
  hashHeaders(headers, credentialName, idempotencyKey);

/** Returns a hash that can differ in a retry, because senders sign each delivery anew. */
export const hashSignatures = (headers: Headers, idempotencyKey: string): string =>
  hashHeaders(headers, signatureName, idempotencyKey);
