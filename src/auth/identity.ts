import type { IncomingHttpHeaders } from 'node:http';
import type { Clock } from '../base/clock.js';
import { clientNetworkOf } from './client-network.js';

export interface Identity {
  /** The subject of the token, or else one made of the network of the client. Limits count per subject. */
  readonly subject: string;
  /** Such as `employees:read`: field-permissions.ts has them all. */
  readonly permissions: { has(permission: string): boolean };
  /** Those of the token; a visitor has none. Null if no rules by row apply, because the gateway needs no token. */
  readonly claims: Readonly<Record<string, unknown>> | null;
  /** In milliseconds since 1970; null for no expiry. */
  readonly expiresAt: number | null;
}

export interface Credentials {
  /** The header `Authorization`, or the field of that name in `connection_init`. */
  readonly authorization: string | null;
  /** The remote address of the connection. */
  readonly address: string;
  /** Those of the request, or of the upgrade to a WebSocket. */
  readonly headers?: IncomingHttpHeaders;
}

/** The entries of a header to which each proxy appends one. */
export const forwardedIn = ({ headers }: Credentials, name: `x-forwarded-${'for' | 'host'}`): string[] =>
  headers?.[name]
    ?.toString()
    .split(',')
    .map((entry) => entry.trim()) ?? [];

/** What a request without a token is. */
export type WithoutToken = 'unrestricted' | 'visitor' | 'refused';

export interface Authenticator {
  /** Default: `unrestricted`. */
  readonly withoutToken?: WithoutToken | undefined;
  /** Rejects, or throws, with UnauthenticatedError or AuthenticationUnavailableError. */
  identify(credentials: Credentials): Identity | Promise<Identity>;
}

/** The identity of a connection before authentication. */
export const unauthenticated: Identity = { subject: '', permissions: new Set(), claims: {}, expiresAt: null };

/** Gives all permissions to every client, if no authentication is configured. */
export const allowAll: Authenticator = {
  identify: ({ address }) => ({
    subject: clientNetworkOf(address),
    permissions: { has: () => true },
    claims: null,
    expiresAt: null,
  }),
};

// Below the 2^31 ms limit of timers, and short enough to notice a changed system clock.
const maxTimerMs = 10 * 60_000;

/** Calls back once, when the identity expires, unless the signal aborts first. */
export function onExpiry(
  { expiresAt }: Identity,
  callback: () => void,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): void {
  if (expiresAt === null || signal.aborted) return;
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    const leftMs = expiresAt - clock.date().getTime();
    if (leftMs > 0) {
      timer = setTimeout(check, Math.min(leftMs, maxTimerMs));
      return;
    }
    signal.removeEventListener('abort', cancel);
    callback();
  };
  const cancel = (): void => clearTimeout(timer);
  signal.addEventListener('abort', cancel, { once: true });
  check();
}
