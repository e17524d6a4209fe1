import { randomBytes } from 'node:crypto';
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
 * | `visitors-only`    | no           | yes, with `ANONYMOUS_PERMISSIONS` or `TRUSTED_PROXIES` |
 * | `loopback-only`    | no           | no                                                     |
 * | `public-allowed`   | no           | maybe: `DANGEROUSLY_ALLOW_UNAUTHENTICATED` is set      |
 * | `public-forbidden` | no           | yes, and that setting is missing: the start is refused |
 *
 * If `ANONYMOUS_PERMISSIONS` is set, the first three modes accept a client without a token as a visitor, who has
 * only these permissions and those of `access.visitors`. Limits apply per subject: the user of a token, or the address
 * of a client without one.
 */
type AccessMode =
  'token-required' | 'visitors-only' | 'loopback-only' | 'public-allowed' | 'public-forbidden';

export function decideAccessMode(settings: Settings): AccessMode {
  if (settings.jwtJwksUrl !== null || settings.jwtKeyFile !== null) return 'token-required';
  if (settings.dangerouslyAllowUnauthenticated) return 'public-allowed';
  if (servesOnlyThisMachine(settings)) return 'loopback-only';
  const hasVisitorSetting = settings.anonymousPermissions !== null;
  return hasVisitorSetting || isLoopbackHost(settings.host) ? 'visitors-only' : 'public-forbidden';
}

/**
 * True if the gateway listens on a loopback address, and no proxy in front of it is declared. Only then does the
 * command `start` accept development tokens.
 */
export const servesOnlyThisMachine = ({ host, trustedProxies }: Settings): boolean =>
  isLoopbackHost(host) && trustedProxies.length === 0;

/**
 * True if `access.visitors` of config.yaml is enough to serve visitors, without ANONYMOUS_PERMISSIONS. A gateway with JWT
 * settings does not qualify: on a loopback address too, it normally serves other machines through a proxy.
 */
export function allowsLocalVisitors(settings: Settings): boolean {
  const mode = decideAccessMode(settings);
  return isLoopbackHost(settings.host) && (mode === 'loopback-only' || mode === 'visitors-only');
}

/** True if the command `serve` treats a request without a token as a visitor. */
export function servesVisitors(settings: Settings, { access }: Pick<ClusterDefinition, 'access'>): boolean {
  if (settings.anonymousPermissions !== null) return true;
  return access?.visitors != null && allowsLocalVisitors(settings);
}

export const closedToVisitorsWarning =
  'access.visitors has no effect on requests without a token where other machines can connect, unless the gateway has ANONYMOUS_PERMISSIONS: set it to none to serve visitors';

/**
 * Returns what is served beside the API. The default is everything in mode `loopback-only`. In the other modes it is nothing, or the
 * console if users can sign in to it.
 */
export function decideWebFeatures(settings: Settings): {
  readonly introspection: boolean;
  readonly pages: readonly PageName[];
} {
  const isLocal = decideAccessMode(settings) === 'loopback-only';
  const remotePages: readonly PageName[] = settings.consoleClientId === null ? [] : ['console'];
  const defaultPages = isLocal ? pageNames : remotePages;
  const { introspection, webUis } = settings;
  return {
    introspection: introspection === null ? isLocal : introspection === 'on',
    pages: webUis ?? defaultPages,
  };
}

/** Operations per second. A page of a front end sends about twenty operations at once, so a person stays below this rate. */
const defaultRateLimit = 100;

/** Returns the maximum number of operations per second of one subject; 0 means no limit. */
export function decideRateLimit(settings: Settings): number {
  if (settings.rateLimit !== null) return settings.rateLimit;
  return decideAccessMode(settings) === 'loopback-only' ? 0 : defaultRateLimit;
}

/**
 * More connections than the browser tabs of one person, or one program, need. The margin is for clients without
 * tokens behind a proxy, which all share its address.
 */
const defaultMaxConnections = 100;

/** Returns the maximum number of WebSockets and event streams of one subject; 0 means no limit. */
export function decideMaxConnections(settings: Settings): number {
  if (settings.maxConnectionsPerSubject !== null) return settings.maxConnectionsPerSubject;
  return decideAccessMode(settings) === 'loopback-only' ? 0 : defaultMaxConnections;
}

/** The users of the default config.yaml and of docs/sharding.md, with their public passwords. replicaset/exposure.lua has them too. */
export const defaultCredentials: ReadonlyMap<string, string> = new Map([
  ['admin', 'admin'],
  ['replicator', 'topsecret'],
  ['gateway', 'gateway'],
  ['storage', 'storage'],
]);

/** Returns a password for a new project. It has no character that Tarantool 2.6 would misread in the URI of a peer. */
export const generateDevelopmentPassword = (): string => `development-${randomBytes(6).toString('hex')}`;

/** True for a public password, and for a generated password, which is committed with the project and so is no secret either. */
export const isDefaultPassword = (user: string, password: string): boolean =>
  defaultCredentials.get(user) === password || /^development-[0-9a-f]{12}$/.test(password);

/** Returns the Tarantool users, from config.yaml and the gateway's login, that still have their default password. */
export function findUsersWithDefaultPassword(
  { users }: Pick<ClusterDefinition, 'users'>,
  login: Login,
): readonly string[] {
  const passwordsByUser = new Map(users);
  passwordsByUser.set(login.user, login.password);
  return [...passwordsByUser]
    .filter(([user, password]) => password !== null && isDefaultPassword(user, password))
    .map(([user]) => user);
}

/** Returns a host at which other machines can reach a node; undefined if all nodes are on loopback. */
export function findExposedNodeHost({ nodes }: Pick<ClusterDefinition, 'nodes'>): string | undefined {
  const addresses = nodes.flatMap((node) => [node, ...node.listen]);
  return addresses.map(({ host }) => host).find((host) => !isLoopbackHost(host));
}

/**
 * Checks that only permitted clients can reach the gateway.
 * @returns warnings to log at every start
 * @throws OperatorError when other machines could use it without a token, or with default passwords
 */
export function checkAccessMode({ settings, cluster, login }: Configuration): readonly string[] {
  const { host } = settings;
  const mode = decideAccessMode(settings);
  const exposedUsers = isLoopbackHost(host) ? [] : findUsersWithDefaultPassword(cluster, login);

  const problems: string[] = [];
  if (mode === 'public-forbidden') problems.push(authenticationRequired);
  if (exposedUsers.length > 0) {
    problems.push(
      `default passwords: change those of ${exposedUsers.join(', ')} in ${cluster.path} (docs/operations.md), ${loopbackAdvice}`,
    );
  }
  if (problems.length > 0) throw new OperatorError(`Refusing to listen on ${host}`, problems);

  if (mode !== 'public-allowed') return [];
  return [
    `DANGEROUSLY_ALLOW_UNAUTHENTICATED is set: every client that reaches ${host} can read and change all data, and transfer leadership`,
  ];
}

const loopbackAdvice = 'or set HOST to 127.0.0.1';

const authenticationRequired = `authentication is off and the address is not loopback: set JWT_JWKS_URL or JWT_KEY_FILE (docs/security.md), ${loopbackAdvice}`;
