import type { IncomingHttpHeaders } from 'node:http';
import type { Clock } from '../base/clock.js';
import type { Permissions } from '../records/model/permissions.js';
import { getClientNetwork } from './client-network.js';

/** The client as `access` of config.yaml sees it. */
export type Grantee =
  | { readonly kind: 'visitor' }
  | {
      readonly kind: 'user';
      readonly roles: readonly string[];
      /**
       * Set if the token has its roles in one string, whose meaning depends on the roles of `access`. Returns the roles in that
       * string, and the permissions that replace those of the identity.
       */
      readonly reread?: (
        declaredRoles: readonly string[],
      ) => Pick<Identity, 'permissions'> & { readonly roles: readonly string[] };
    }
  // A local client without a token. Its open connections become those of a visitor when `access` gets the key `visitors`.
  | { readonly kind: 'unrestricted-without-visitors' };

/** The result of authentication: which client has sent a request, and what it may do. */
export interface Identity {
  /** The subject (`sub`) of the token, or a name derived from the client's address. */
  readonly subject: string;
  /** Set if a user of another issuer can have the same subject: see `getLimitKey`. */
  readonly limitKey?: string;
  /**
   * The granted permissions, such as `employees:read`. An authenticator grants only those of the settings, because a
   * cached identity outlives a release. AccessPolicy adds those of config.yaml.
   */
  readonly permissions: Permissions;
  /** True for a command whose writes cause no change tasks. */
  readonly skipsTasks?: boolean;
  /** Absent if `access` of config.yaml does not apply to the client. */
  readonly grantee?: Grantee;
  /**
   * The claims of the token, which row-level rules compare with rows. Empty for a visitor. Null for an unrestricted client, to which no
   * row-level rules apply.
   */
  readonly claims: Readonly<Record<string, unknown>> | null;
  /** Set if the request's `Authorization` was ignored. Each GraphQL result repeats this text. */
  readonly warning?: string;
  /** The time of expiry in milliseconds since 1970; null if the identity never expires. */
  readonly expiresAt: number | null;
}

/** Returns the key under which the limits of rate and connections count a client. */
export const getLimitKey = ({ limitKey, subject }: Identity): string => limitKey ?? subject;

/** The parts of a request that authentication reads. */
export interface Credentials {
  /** The header `Authorization`, or the field of that name in a WebSocket's `connection_init`; null if absent. */
  readonly authorization: string | null;
  /** The remote address of the connection. */
  readonly address: string;
  /** The headers of the request, or of the upgrade to a WebSocket. */
  readonly headers?: IncomingHttpHeaders;
}

/** Returns the entries of a comma-separated header to which each proxy appends. Empty if the header is missing. */
export function readForwardedHeader(
  { headers }: Credentials,
  name: 'x-forwarded-for' | 'x-forwarded-proto',
): string[] {
  const value = headers?.[name]?.toString();
  if (value === undefined) return [];
  return value.split(',').map((entry) => entry.trim());
}

/** How a request without a token is treated: it has all permissions, is a visitor, or is refused. */
export type TokenlessAccess = 'unrestricted' | 'visitor' | 'refused';

export interface Authenticator {
  /** How a request without a token is treated now; a reload can change it. Undefined means `unrestricted`. */
  readonly withoutToken?: TokenlessAccess | undefined;
  /** Returns the client's identity. Rejects, or throws, with UnauthenticatedError or AuthenticationUnavailableError. */
  identify(credentials: Credentials): Identity | Promise<Identity>;
}

/** The identity of a connection before authentication. */
export const unauthenticatedIdentity: Identity = {
  subject: '',
  permissions: new Set(),
  claims: {},
  expiresAt: null,
};

/** Returns the identity of a client that has all permissions, and to which no row-level rule applies. */
export const createUnrestrictedIdentity = (address: string): Identity => ({
  subject: getClientNetwork(address),
  permissions: { has: () => true },
  claims: null,
  expiresAt: null,
});

/** Gives all permissions to every client, if no authentication is configured. */
export const allowAll: Authenticator = { identify: ({ address }) => createUnrestrictedIdentity(address) };

/** A long wait is split into timers of this length. A timer cannot exceed 2^31 ms, and would not notice a changed system clock. */
const maxTimerMs = 10 * 60_000;

/** Calls back once, when the identity expires, unless the signal aborts first. */
export function onExpiry(
  { expiresAt }: Identity,
  callback: () => void,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): void {
  if (expiresAt === null || signal.aborted) return;

  let timer: NodeJS.Timeout | undefined;
  const cancel = (): void => clearTimeout(timer);
  const expireOrWait = (): void => {
    const remainingMs = expiresAt - clock.date().getTime();
    if (remainingMs > 0) {
      timer = setTimeout(expireOrWait, Math.min(remainingMs, maxTimerMs));
      return;
    }
    signal.removeEventListener('abort', cancel);
    callback();
  };

  signal.addEventListener('abort', cancel, { once: true });
  expireOrWait();
}
