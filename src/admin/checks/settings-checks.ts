import { stat } from 'node:fs/promises';
import { type Algorithm, isSymmetric } from '../../auth/algorithms.js';
import { readKeyFile } from '../../auth/create-authenticator.js';
import { permissionsWith } from '../../auth/field-permissions.js';
import { isLoopbackHost } from '../../auth/loopback.js';
import {
  accessModeOf,
  defaultCredentials,
  maxConnectionsOf,
  rateLimitOf,
  usersWithDefaultPassword,
  webFeaturesOf,
} from '../../config/access-mode.js';
import type { Configuration } from '../../config/configuration.js';
import { readNextPasswordFile } from '../../config/setting-files.js';
import type { Settings } from '../../config/settings.js';
import { fieldPermissionsOf, readOf } from '../../records/model/permissions.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';
import { withoutRulesAndOptions } from './remaining-warnings.js';
import { rulesCheck } from './rules-check.js';
import { writeOnlyCheck } from './write-only-check.js';

/** The configuration, and facts about the files that it names. */
interface SettingsFacts extends Configuration {
  /** Accepted signatures of tokens; empty without tokens. */
  readonly algorithms: readonly Algorithm[];
  readonly files: readonly {
    readonly setting: string;
    readonly path: string;
    readonly isSecret: boolean;
    /** File mode bits. */
    readonly mode: number;
  }[];
}

/** Rejects with ConfigError if JWT_KEY_FILE is invalid. */
export async function gatherSettingsFacts(configuration: Configuration): Promise<SettingsFacts> {
  const { settings, cluster, trustedManifest } = configuration;
  const { jwtKeyFile, jwtJwksUrl, jwtAlgorithms, tarantoolPasswordFile } = settings;
  const ofUrl = jwtJwksUrl === null ? [] : jwtAlgorithms;
  const ofFile = jwtKeyFile === null ? null : await readKeyFile(jwtKeyFile, jwtAlgorithms);
  const algorithms = ofFile?.algorithms ?? ofUrl;
  const warnings = [...configuration.warnings, ...(ofFile?.warnings ?? [])];
  const hasOwnPasswords = [...cluster.users].some(
    ([user, password]) => password !== null && password !== defaultCredentials.get(user),
  );
  const nextFile = settings.tarantoolNextPasswordFile;
  const hasNextPassword = nextFile !== null && (await readNextPasswordFile(nextFile)) !== null;
  const named = [
    { setting: 'TARANTOOL_PASSWORD_FILE', path: tarantoolPasswordFile, isSecret: true },
    { setting: 'TARANTOOL_NEXT_PASSWORD_FILE', path: hasNextPassword ? nextFile : null, isSecret: true },
    { setting: 'JWT_KEY_FILE', path: jwtKeyFile, isSecret: algorithms.some(isSymmetric) },
    {
      setting: 'TRUSTED_DOCUMENTS_MANIFEST',
      path: trustedManifest === null ? null : settings.trustedDocumentsManifest,
      isSecret: false,
    },
    { setting: 'CLUSTER_CONFIG', path: cluster.path, isSecret: hasOwnPasswords },
  ];
  const files = await Promise.all(
    named.map(async ({ path, ...rest }) =>
      path === null ? [] : [{ ...rest, path, mode: (await stat(path)).mode }],
    ),
  );
  return { ...configuration, warnings, algorithms, files: files.flat() };
}

const isLocalOnly = (settings: Settings): boolean => accessModeOf(settings) === 'loopback-only';

/**
 * Checks of settings with which a gateway starts; the start itself rejects worse ones (access-mode.ts, settings.ts). Errors are
 * what an unauthenticated client can exploit.
 */
export const settingsChecks: Readonly<Record<string, Check<SettingsFacts>>> = {
  authentication: {
    rule: 'Clients need a token or are visitors, or only this machine can connect.',
    run: ({ settings }) => {
      const mode = accessModeOf(settings);
      if (settings.anonymousPermissions !== null)
        return ok(
          mode === 'token-required' ? 'clients without a token are visitors' : 'all clients are visitors',
        );
      if (mode === 'token-required') return ok('clients need a token');
      return mode === 'loopback-only'
        ? ok(`no token needed, and only this machine can connect to ${settings.host}`)
        : error(
            `DANGEROUSLY_ALLOW_UNAUTHENTICATED accepts every client that reaches ${settings.host}`,
            'unset it, and set JWT_JWKS_URL or JWT_KEY_FILE',
          );
    },
  },
  visitors: {
    rule: 'Visitors can only read spaces, or only this machine can connect.',
    run: ({ settings, cluster: { spaces } }) => {
      const given = settings.anonymousPermissions;
      if (given === null) return ok('off');
      const others = given.filter((permission) => !spaces.some(({ name }) => permission === readOf(name)));
      if (others.length === 0 || isLocalOnly(settings)) return ok(given.join(', ') || 'no permissions');
      const text = `every client has ${others.join(', ')} without a token`;
      return others.includes('cluster:manage')
        ? error(text, 'remove cluster:manage from ANONYMOUS_PERMISSIONS')
        : warning(text, 'shorten ANONYMOUS_PERMISSIONS, unless this is intended');
    },
  },
  proxies: {
    rule: 'If visitors connect from other machines, the proxy in front is trusted to report their addresses.',
    run: ({ settings }) =>
      settings.anonymousPermissions === null || isLocalOnly(settings) || settings.trustedProxies.length > 0
        ? ok(settings.trustedProxies.join(', ') || 'none is trusted')
        : warning('all visitors behind a proxy share the limits of its address', 'set TRUSTED_PROXIES'),
  },
  rules: rulesCheck,
  'write-only': writeOnlyCheck,
  passwords: {
    rule: 'Nodes that other machines can reach have no default passwords.',
    run: ({ cluster, login }) => {
      const users = usersWithDefaultPassword(cluster, login).join(', ');
      if (users === '') return ok('no default passwords');
      const exposed = cluster.nodes
        .flatMap(({ host, listen }) => [host, ...listen.map((address) => address.host)])
        .find((host) => !isLoopbackHost(host));
      return exposed === undefined
        ? ok(`${users} have default passwords, and only this machine can reach the nodes`)
        : error(
            `default passwords of ${users}, and other machines can reach ${exposed}`,
            'change them (docs/operations.md)',
          );
    },
  },
  user: {
    rule: 'The gateway does not log in to the nodes as `admin`, `replicator` or `guest`.',
    run: ({ login: { user } }) =>
      ['admin', 'replicator', 'guest'].includes(user)
        ? error(`TARANTOOL_USER is ${user}, which has other privileges`, 'set TARANTOOL_USER to gateway')
        : ok(user),
  },
  'password-source': {
    rule: 'The password is in a file: an environment is visible in `/proc` and inherited by child processes.',
    run: ({ settings }) =>
      settings.tarantoolPassword === null
        ? ok(settings.tarantoolPasswordFile ?? settings.clusterConfig)
        : warning('TARANTOOL_PASSWORD is in the environment', 'use TARANTOOL_PASSWORD_FILE instead'),
  },
  files: {
    rule: 'Other users of the machine can neither read files with secrets nor write any file that the settings name.',
    run: ({ files }) => {
      const found = files.flatMap(({ setting, path, isSecret, mode }) => {
        if ((mode & 0o002) !== 0)
          return [error(`every user can write ${setting} ${path}`, `chmod o-w ${path}`)];
        return isSecret && (mode & 0o004) !== 0
          ? [error(`every user can read ${setting} ${path}`, `chmod o-r ${path}`)]
          : [];
      });
      return found.length === 0 ? ok(files.map(({ setting }) => setting).join(', ')) : found;
    },
  },
  warnings: {
    rule: 'The gateway starts without a warning, such as one about a misspelt setting.',
    run: ({ warnings, cluster }) => {
      const others = withoutRulesAndOptions(warnings, cluster);
      return others.length === 0
        ? ok('none')
        : others.map((text): Finding => ({ level: 'warning', text, fix: null }));
    },
  },
  introspection: {
    rule: 'Introspection is off, or only this machine can connect.',
    run: ({ settings }) => {
      if (!webFeaturesOf(settings).introspection) return ok('off');
      return isLocalOnly(settings)
        ? ok('on, for this machine only')
        : warning('introspection is on', 'unset INTROSPECTION, unless every client may read the schema');
    },
  },
  'web-uis': {
    rule: 'The web UIs are off, or only this machine can connect.',
    run: ({ settings }) => {
      const pages = webFeaturesOf(settings).pages.join(', ');
      if (pages === '') return ok('off');
      return isLocalOnly(settings)
        ? ok(`${pages}, for this machine only`)
        : warning(`${pages} can be opened by every client`, 'unset WEB_UIS, unless this is intended');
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
      return ok(corsOrigins.join(', ') || 'no other origins');
    },
  },
  algorithms: {
    rule: 'Tokens have asymmetric signatures: a key that verifies tokens cannot sign them.',
    run: ({ algorithms }) => {
      const symmetric = algorithms.filter(isSymmetric).join(', ');
      return symmetric === ''
        ? ok(algorithms.join(', ') || 'no tokens')
        : warning(
            `${symmetric}: the secret in JWT_KEY_FILE can also sign tokens`,
            'use a key pair, such as for ES256',
          );
    },
  },
  roles: {
    rule: 'No role can both read private fields and manage the cluster.',
    run: ({ settings: { jwtRolePermissions }, cluster: { spaces } }) => {
      if (jwtRolePermissions.size === 0) return ok('no roles');
      const rolesWith = (permission: string) =>
        [...jwtRolePermissions].filter(([, granted]) => granted.includes(permission)).map(([role]) => role);
      const list = permissionsWith(spaces)
        .map((permission) => `${permission}: ${rolesWith(permission).join(', ') || 'no role'}`)
        .join('; ');
      const managers = rolesWith('cluster:manage');
      const privateFields = spaces.flatMap(({ fields }) => fieldPermissionsOf(fields));
      const both = [...new Set(privateFields.flatMap(rolesWith))].filter((role) => managers.includes(role));
      return both.length === 0
        ? ok(list)
        : warning(
            `${both.join(', ')} can read private fields and manage the cluster (${list})`,
            'use two roles in JWT_ROLE_PERMISSIONS',
          );
    },
  },
  'trusted-documents': {
    rule: 'If there is a manifest of trusted documents, other documents are rejected.',
    run: ({ trustedManifest, settings: { trustedDocumentsManifest } }) => {
      if (trustedManifest === null) return ok('every document is accepted');
      const known = `${trustedManifest.texts.size} documents in ${trustedDocumentsManifest}`;
      return trustedManifest.mode === 'enforce'
        ? ok(known)
        : warning(
            `${known}; others are accepted and logged`,
            'set TRUSTED_DOCUMENTS to enforce once the log has no others',
          );
    },
  },
  'rate-limit': {
    rule: 'Operations per second of one subject are limited, or only this machine can connect.',
    run: ({ settings }) =>
      checkSubjectLimit(settings, {
        setting: 'RATE_LIMIT',
        value: rateLimitOf(settings),
        // A gateway serves some thousands per second.
        max: 1_000,
        risk: 'one subject can saturate the gateway',
      }),
  },
  'connection-limit': {
    rule: 'WebSockets and event streams of one subject are limited, or only this machine can connect.',
    run: ({ settings }) =>
      checkSubjectLimit(settings, {
        setting: 'MAX_CONNECTIONS_PER_SUBJECT',
        value: maxConnectionsOf(settings),
        // A gateway serves some tens of thousands of subscribers.
        max: 10_000,
        risk: 'one subject can fill the memory of the gateway',
      }),
  },
  limits: {
    rule: 'No limit is so high that a few requests can saturate the gateway or fill its memory.',
    run: ({ settings }) => {
      const high = maxima(settings).filter(({ value, max }) => value > max);
      return high.length === 0
        ? ok('all in the usual range')
        : high.map(({ setting, value, max }) =>
            warning(`${setting} is ${value}, far above its default`, `lower it to ${max} or less`),
          );
    },
  },
};

interface SubjectLimit {
  readonly setting: string;
  /** 0: no limit. */
  readonly value: number;
  readonly max: number;
  readonly risk: string;
}

function checkSubjectLimit(settings: Settings, { setting, value, max, risk }: SubjectLimit): Finding {
  if (value > max) return warning(`${setting} is ${value}: ${risk}`, `lower it to ${max} or less`);
  if (value > 0) return ok(String(value));
  return isLocalOnly(settings)
    ? ok('no limit, for this machine only')
    : error(`${setting} is 0: ${risk}`, `unset ${setting}`);
}

/** Several times the defaults. */
const maxima = (settings: Settings) => [
  { setting: 'MAX_DEPTH', value: settings.maxDepth, max: 50 },
  { setting: 'MAX_COST', value: settings.maxCost, max: 200_000 },
  { setting: 'REQUEST_TIMEOUT_MS', value: settings.requestTimeoutMs, max: 60_000 },
  { setting: 'MAX_WAITING_REQUESTS', value: settings.maxWaitingRequests, max: 100_000 },
  { setting: 'MAX_WAITING_BYTES', value: settings.maxWaitingBytes, max: 2 ** 30 },
  { setting: 'JWT_CLOCK_TOLERANCE_MS', value: settings.jwtClockToleranceMs, max: 30_000 },
];
