import { stat } from 'node:fs/promises';
import { type Algorithm, isSymmetric } from '../../auth/algorithms.js';
import { readKeyFile } from '../../auth/create-authenticator.js';
import { isLoopbackHost } from '../../auth/loopback.js';
import { RemoteKeys } from '../../auth/remote-keys.js';
import { systemClock } from '../../base/clock.js';
import {
  decideAccessMode,
  isDefaultPassword,
  decideMaxConnections,
  decideRateLimit,
  findExposedNodeHost,
  findUsersWithDefaultPassword,
  decideWebFeatures,
  servesVisitors,
} from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { readConfiguredPassword } from '../../config/login.js';
import { readNextPasswordFile } from '../../config/setting-files.js';
import type { Settings } from '../../config/settings.js';
import { silentLog } from '../../observability/log.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, unexamined, warning } from './findings.js';
import { type IssuerFacts, issuersCheck } from './issuers-check.js';
import { rolesCheck, visitorsCheck } from './permission-checks.js';
import { omitRuleAndOptionWarnings } from './remaining-warnings.js';
import { rulesCheck } from './rules-check.js';

/** The configuration, and facts about the files that it names. */
interface SettingsFacts extends Configuration, Pick<IssuerFacts, 'jwks'> {
  /** The accepted signature algorithms of tokens; empty if tokens are not used. */
  readonly algorithms: readonly Algorithm[];
  readonly files: readonly SettingFile[];
  /** The password of each Tarantool user, also from a file or a variable. Null if this process cannot read it. */
  readonly passwords: ReadonlyMap<string, string | null>;
  /** True if the project has a route that needs no token. */
  readonly hasPublicRoutes?: boolean;
}

/** A file that a setting names. */
interface SettingFile {
  readonly setting: string;
  readonly path: string;
  readonly isSecret: boolean;
  /** File mode bits. */
  readonly mode: number;
}

/** Reads what `settingsChecks` need beside the configuration. Rejects with ConfigError if JWT_KEY_FILE is invalid. */
export async function gatherSettingsFacts(configuration: Configuration): Promise<SettingsFacts> {
  const { jwtKeyFile, jwtJwksUrl, jwtAlgorithms, jwtIssuer } = configuration.settings;
  const warnings = [...configuration.warnings];
  let algorithms: readonly Algorithm[] = [];
  let jwks: IssuerFacts['jwks'] = null;
  if (jwtKeyFile !== null) {
    const keyFile = await readKeyFile(jwtKeyFile, jwtAlgorithms);
    algorithms = keyFile.algorithms;
    jwks = keyFile.jwks;
    warnings.push(...keyFile.warnings);
  } else if (jwtJwksUrl !== null) {
    algorithms = jwtAlgorithms;
    if (jwtIssuer.length > 1) {
      const keys = new RemoteKeys({ url: new URL(jwtJwksUrl), clock: systemClock, log: silentLog });
      jwks = await keys.fetchAll().catch(() => null);
    }
  }

  const files = await inspectFiles(configuration, algorithms);
  const passwords = await readPasswords(configuration);
  return { ...configuration, warnings, algorithms, jwks, files, passwords };
}

async function readPasswords({ cluster }: Configuration): Promise<SettingsFacts['passwords']> {
  const passwords = new Map<string, string | null>();
  for (const user of cluster.users.keys())
    passwords.set(user, await readConfiguredPassword(user, { cluster, environment: process.env }));
  return passwords;
}

/** Resolves to the files that the gateway uses, with their modes. */
async function inspectFiles(
  { settings, cluster, trustedManifest }: Configuration,
  algorithms: readonly Algorithm[],
): Promise<readonly SettingFile[]> {
  const hasSecretPasswords = [...cluster.users].some(
    ([user, password]) => password !== null && !isDefaultPassword(user, password),
  );
  const nextFile = settings.tarantoolNextPasswordFile;
  const hasNextPassword = nextFile !== null && (await readNextPasswordFile(nextFile)) !== null;
  const manifestFile = trustedManifest === null ? null : settings.trustedDocumentsManifest;

  // The path is null if the file is not in use.
  const candidates = [
    { setting: 'TARANTOOL_PASSWORD_FILE', path: settings.tarantoolPasswordFile, isSecret: true },
    { setting: 'TARANTOOL_NEXT_PASSWORD_FILE', path: hasNextPassword ? nextFile : null, isSecret: true },
    { setting: 'JWT_KEY_FILE', path: settings.jwtKeyFile, isSecret: algorithms.some(isSymmetric) },
    { setting: 'TRUSTED_DOCUMENTS_MANIFEST', path: manifestFile, isSecret: false },
    { setting: 'CLUSTER_CONFIG', path: cluster.path, isSecret: hasSecretPasswords },
  ];
  const files = await Promise.all(
    candidates.map(async ({ setting, path, isSecret }) => {
      if (path === null) return null;
      const { mode } = await stat(path);
      return { setting, isSecret, path, mode };
    }),
  );
  return files.filter((file) => file !== null);
}

const isLocalOnly = (settings: Settings): boolean => decideAccessMode(settings) === 'loopback-only';

/**
 * The checks of the command `check` about settings that are risky, but not so bad that the gateway refuses to start
 * (access-mode.ts and settings.ts refuse those). A setting that an unauthenticated client can exploit is an error.
 *
 * A subject is the user of a token, or the address of a client without a token.
 */
export const settingsChecks: Readonly<Record<string, DeploymentCheck<SettingsFacts>>> = {
  authentication: {
    rule: 'Clients need a token or are visitors, or only this machine can connect.',
    run: ({ settings, cluster }) => {
      const mode = decideAccessMode(settings);
      if (servesVisitors(settings, cluster))
        return ok(
          mode === 'token-required' ? 'clients without a token are visitors' : 'all clients are visitors',
        );
      if (mode === 'token-required') return ok('clients need a token');
      if (mode === 'visitors-only')
        return error(
          'with TRUSTED_PROXIES no client is local, so only public routes are served',
          'set JWT_JWKS_URL or JWT_KEY_FILE, or ANONYMOUS_PERMISSIONS. DANGEROUSLY_ALLOW_UNAUTHENTICATED=true gives every client all permissions',
        );
      return mode === 'loopback-only'
        ? ok(`no token needed, and only this machine can connect to ${settings.host}`)
        : error(
            `DANGEROUSLY_ALLOW_UNAUTHENTICATED accepts every client that reaches ${settings.host}`,
            'unset it, and set JWT_JWKS_URL or JWT_KEY_FILE',
          );
    },
  },
  visitors: visitorsCheck,
  proxies: {
    rule: 'With visitors or public routes on a network, the proxy in front is trusted to report addresses.',
    run: ({ settings, hasPublicRoutes = false }) => {
      if (settings.trustedProxies.length > 0) return ok(settings.trustedProxies.join(', '));
      const hasVisitors = settings.anonymousPermissions !== null;
      if (isLocalOnly(settings) || !(hasVisitors || hasPublicRoutes)) return ok('none is trusted');
      const clients = hasVisitors ? 'visitors' : 'callers of public routes';
      return warning(`all ${clients} behind a proxy share the limits of its address`, 'set TRUSTED_PROXIES');
    },
  },
  rules: rulesCheck,
  passwords: {
    rule: 'Nodes that other machines can reach have no default passwords.',
    run: ({ cluster, login, passwords }) => {
      const users = findUsersWithDefaultPassword({ users: passwords }, login).join(', ');
      const unknown = [...passwords.keys()].filter(
        (user) => user !== login.user && passwords.get(user) === null,
      );
      const note =
        unknown.length === 0 ? '' : `; not examined, because unknown on this host: ${unknown.join(', ')}`;
      if (users === '') return ok(`no default passwords${note}`);

      const exposedHost = findExposedNodeHost(cluster);
      return exposedHost === undefined
        ? ok(`${users} have default passwords, and only this machine can reach the nodes${note}`)
        : error(
            `default passwords of ${users}, and other machines can reach ${exposedHost}`,
            'change them (docs/operations.md)',
          );
    },
  },
  user: {
    rule: 'The gateway does not log in to the nodes as `admin`, `replicator` or `guest`.',
    run: ({ login: { user }, cluster, settings }) => {
      if (!['admin', 'replicator', 'guest'].includes(user)) return ok(user);
      const text = `TARANTOOL_USER is ${user}, which has other privileges`;
      if (!cluster.isSelectOnly) return error(text, 'set TARANTOOL_USER to gateway');

      // Nodes without our role have no user `gateway`. A first look at them from this machine needs no change of the nodes.
      const fix =
        'before you serve other machines, create a user that can only read the declared spaces, and set TARANTOOL_USER to its name';
      return isLocalOnly(settings) ? warning(text, fix) : error(text, fix);
    },
  },
  'password-source': {
    // An environment is visible in /proc, and inherited by child processes.
    rule: 'The password is in a file, not in the environment.',
    run: ({ settings }) =>
      settings.tarantoolPassword === null
        ? ok(settings.tarantoolPasswordFile ?? settings.clusterConfig)
        : warning('TARANTOOL_PASSWORD is in the environment', 'use TARANTOOL_PASSWORD_FILE instead'),
  },
  files: {
    rule: 'Other users of the machine can neither read files with secrets nor write any file that the settings name.',
    run: ({ files }) => {
      const problems = files.flatMap(checkFileMode);
      if (problems.length > 0) return problems;
      return ok(files.map(({ setting }) => setting).join(', '));
    },
  },
  'unsafe-options': {
    rule: 'No option of `config.yaml` lets the nodes lose rows or differ.',
    run: ({ cluster: { unsafeOptions } }) => {
      if (unsafeOptions.length === 0) return ok('config.yaml has none');
      return unsafeOptions.map(({ risk, fix }) =>
        error(risk, `${fix} in config.yaml, and restart the nodes one at a time`),
      );
    },
  },
  warnings: {
    rule: 'The gateway starts without a warning.',
    run: ({ warnings, cluster }) => {
      // Access rules and Tarantool options have checks of their own.
      const remainingWarnings = omitRuleAndOptionWarnings(warnings, cluster);
      if (remainingWarnings.length === 0) return ok('none');
      return remainingWarnings.map((text): CheckVerdict => ({ level: 'warning', text, fix: null }));
    },
  },
  introspection: {
    rule: 'Introspection is off, or only this machine can connect.',
    run: ({ settings }) => {
      if (!decideWebFeatures(settings).introspection) return ok('off');
      return isLocalOnly(settings)
        ? ok('on, for this machine only')
        : warning('introspection is on', 'unset INTROSPECTION, unless every client may read the schema');
    },
  },
  'web-uis': {
    rule: 'The web UIs are off, local, or only a console with sign-in.',
    run: ({ settings }) => {
      const pages = decideWebFeatures(settings).pages.join(', ');
      if (pages === '') return ok('off');
      if (pages === 'console' && settings.consoleClientId !== null) return ok('console, with sign-in');
      return isLocalOnly(settings)
        ? ok(`${pages}, for this machine only`)
        : warning(`${pages} can be opened by every client`, 'set WEB_UIS=off, unless this is intended');
    },
  },
  cors: {
    rule: 'Origins that browsers may use the API from have https.',
    run: ({ settings: { corsOrigins } }) => {
      const unencrypted = corsOrigins.filter((origin) => {
        const { protocol, hostname } = new URL(origin);
        return protocol === 'http:' && !isLoopbackHost(hostname);
      });
      if (unencrypted.length > 0)
        return error(
          `pages of ${unencrypted.join(', ')} can be changed on their way to the browser`,
          'use https in CORS_ORIGINS',
        );
      return corsOrigins.length === 0 ? unexamined('no other origins') : ok(corsOrigins.join(', '));
    },
  },
  algorithms: {
    rule: 'Tokens have asymmetric signatures.',
    run: ({ algorithms }) => {
      if (algorithms.length === 0) return unexamined('no tokens');
      const symmetric = algorithms.filter(isSymmetric).join(', ');
      return symmetric === ''
        ? ok(algorithms.join(', '))
        : warning(
            `${symmetric}: the secret in JWT_KEY_FILE can also sign tokens`,
            'use a key pair, such as for ES256',
          );
    },
  },
  issuers: issuersCheck,
  roles: rolesCheck,
  'trusted-documents': {
    rule: 'If there is a manifest of trusted documents, other documents are rejected.',
    run: ({ trustedManifest, settings: { trustedDocumentsManifest } }) => {
      if (trustedManifest === null) return unexamined('without a manifest, every document is accepted');
      const manifestSummary = `${trustedManifest.texts.size} documents in ${trustedDocumentsManifest}`;
      return trustedManifest.mode === 'enforce'
        ? ok(manifestSummary)
        : warning(
            `${manifestSummary}; others are accepted and logged`,
            'set TRUSTED_DOCUMENTS to enforce once the log has no others',
          );
    },
  },
  'rate-limit': {
    rule: 'Operations per second of one subject are limited, or only this machine can connect.',
    run: ({ settings }) =>
      checkSubjectLimit(settings, {
        setting: 'RATE_LIMIT',
        value: decideRateLimit(settings),
        // A gateway serves some thousand operations per second.
        max: 1_000,
        risk: 'one subject can saturate the gateway',
      }),
  },
  'connection-limit': {
    rule: 'WebSockets and event streams of one subject are limited, or only this machine can connect.',
    run: ({ settings }) =>
      checkSubjectLimit(settings, {
        setting: 'MAX_CONNECTIONS_PER_SUBJECT',
        value: decideMaxConnections(settings),
        // A gateway serves some tens of thousands of subscribers.
        max: 10_000,
        risk: 'one subject can fill the memory of the gateway',
      }),
  },
  limits: {
    rule: 'No limit is so high that a few requests can saturate the gateway or fill its memory.',
    run: ({ settings }) => {
      const excessiveLimits = listLimits(settings).filter(({ value, max }) => value > max);
      if (excessiveLimits.length === 0) return ok('all in the usual range');
      return excessiveLimits.map(({ setting, value, max }) =>
        warning(`${setting} is ${value}, far above its default`, `lower it to ${max} or less`),
      );
    },
  },
};

const worldWritableBit = 0o002;
const worldReadableBit = 0o004;

function checkFileMode({ setting, path, isSecret, mode }: SettingFile): readonly CheckVerdict[] {
  if ((mode & worldWritableBit) !== 0)
    return [error(`every user can write ${setting} ${path}`, `chmod o-w ${path}`)];
  if (isSecret && (mode & worldReadableBit) !== 0)
    return [error(`every user can read ${setting} ${path}`, `chmod o-r ${path}`)];
  return [];
}

interface SubjectLimit {
  readonly setting: string;
  /** The limit in effect; 0 means no limit. */
  readonly value: number;
  /** The highest limit that gets no warning. */
  readonly max: number;
  readonly risk: string;
}

function checkSubjectLimit(settings: Settings, { setting, value, max, risk }: SubjectLimit): CheckVerdict {
  if (value > max) return warning(`${setting} is ${value}: ${risk}`, `lower it to ${max} or less`);
  if (value > 0) return ok(String(value));
  return isLocalOnly(settings)
    ? ok('no limit, for this machine only')
    : error(`${setting} is 0: ${risk}`, `unset ${setting}`);
}

/** Returns each limit with the highest value that gets no warning, which is several times its default. */
const listLimits = (settings: Settings) => [
  { setting: 'MAX_DEPTH', value: settings.maxDepth, max: 50 },
  { setting: 'MAX_COST', value: settings.maxCost, max: 200_000 },
  { setting: 'REQUEST_TIMEOUT_MS', value: settings.requestTimeoutMs, max: 60_000 },
  { setting: 'MAX_WAITING_REQUESTS', value: settings.maxWaitingRequests, max: 100_000 },
  { setting: 'MAX_WAITING_BYTES', value: settings.maxWaitingBytes, max: 2 ** 30 },
  { setting: 'JWT_CLOCK_TOLERANCE_MS', value: settings.jwtClockToleranceMs, max: 30_000 },
];
