import { isLoopbackHost } from '../auth/loopback.js';
import { OperatorError } from '../base/errors.js';
import { pageNames, type PageName } from '../http/pages/page-names.js';
import type { ClusterDefinition, Login } from './cluster-config.js';
import type { Configuration } from './configuration.js';
import type { Settings } from './settings.js';

/**
 * Which clients the gateway accepts.
 *
 * | mode               | token needed | reachable from other machines                          |
 * | ------------------ | ------------ | ------------------------------------------------------ |
 * | `token-required`   | yes          | maybe                                                  |
 * | `visitors-only`    | no           | yes, with `ANONYMOUS_PERMISSIONS`                      |
 * | `loopback-only`    | no           | no                                                     |
 * | `public-allowed`   | no           | maybe: `DANGEROUSLY_ALLOW_UNAUTHENTICATED` is set      |
 * | `public-forbidden` | no           | yes, and that setting is missing: the start is refused |
 *
 * With `ANONYMOUS_PERMISSIONS`, a client without a token is a visitor in the first three modes.
 */
type AccessMode =
  'token-required' | 'visitors-only' | 'loopback-only' | 'public-allowed' | 'public-forbidden';

export function accessModeOf(settings: Settings): AccessMode {
  if (settings.jwtJwksUrl !== null || settings.jwtKeyFile !== null) return 'token-required';
  if (settings.dangerouslyAllowUnauthenticated) return 'public-allowed';
  if (settings.anonymousPermissions !== null && !servesOnlyThisMachine(settings)) return 'visitors-only';
  return isLoopbackHost(settings.host) ? 'loopback-only' : 'public-forbidden';
}

/** True for a loopback address that no proxy is declared for. Only then does `start` accept development tokens. */
export const servesOnlyThisMachine = ({ host, trustedProxies }: Settings): boolean =>
  isLoopbackHost(host) && trustedProxies.length === 0;

/** What is served beside the API: by default everything in mode `loopback-only`, and nothing in the others. */
export function webFeaturesOf(settings: Settings): {
  readonly introspection: boolean;
  readonly pages: readonly PageName[];
} {
  const isLocal = accessModeOf(settings) === 'loopback-only';
  const { introspection, webUis } = settings;
  return {
    introspection: introspection === null ? isLocal : introspection === 'on',
    pages: webUis ?? (isLocal ? pageNames : []),
  };
}

// A page of a front end sends about twenty operations at once; only a program goes on at this rate.
const defaultRateLimit = 100;

/** Operations per second of one subject; 0: no limit. */
export function rateLimitOf(settings: Settings): number {
  return settings.rateLimit ?? (accessModeOf(settings) === 'loopback-only' ? 0 : defaultRateLimit);
}

// More than the tabs of one person or the connections of one program. Without tokens, all clients behind a proxy share its address.
const defaultMaxConnections = 100;

/** WebSockets and event streams of one subject; 0: no limit. */
export function maxConnectionsOf(settings: Settings): number {
  return (
    settings.maxConnectionsPerSubject ??
    (accessModeOf(settings) === 'loopback-only' ? 0 : defaultMaxConnections)
  );
}

/** The users of the default config.yaml and of docs/sharding.md, with their public passwords. */
export const defaultCredentials: ReadonlyMap<string, string> = new Map([
  ['admin', 'admin'],
  ['replicator', 'topsecret'],
  ['gateway', 'gateway'],
  ['storage', 'storage'],
]);

/** The users in config.yaml, and the gateway's own, that have their default password. */
export function usersWithDefaultPassword(
  { users }: Pick<ClusterDefinition, 'users'>,
  login: Login,
): readonly string[] {
  const known = new Map<string, string | null>([...users, [login.user, login.password]]);
  return [...known]
    .filter(([user, password]) => defaultCredentials.get(user) === password)
    .map(([user]) => user);
}

/**
 * Checks that only permitted clients can reach the gateway.
 * @returns warnings to log at every start
 * @throws OperatorError when other machines could use it without a token, or with default passwords
 */
export function checkAccessMode({ settings, cluster, login }: Configuration): readonly string[] {
  const { host } = settings;
  const mode = accessModeOf(settings);
  const users = isLoopbackHost(host) ? [] : usersWithDefaultPassword(cluster, login);
  const problems = [
    ...(mode === 'public-forbidden' ? [authenticationRequired] : []),
    ...(users.length > 0
      ? [
          `default passwords: change those of ${users.join(', ')} in ${cluster.path} (docs/operations.md), ${orLoopback}`,
        ]
      : []),
  ];
  if (problems.length > 0) throw new OperatorError(`Refusing to listen on ${host}`, problems);
  return mode === 'public-allowed'
    ? [
        `DANGEROUSLY_ALLOW_UNAUTHENTICATED is set: every client that reaches ${host} can read and change all data, and transfer leadership`,
      ]
    : [];
}

const orLoopback = 'or set HOST to 127.0.0.1';

const authenticationRequired = `authentication is off and the address is not loopback: set JWT_JWKS_URL or JWT_KEY_FILE (docs/security.md), ${orLoopback}`;
