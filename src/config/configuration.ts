import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { permissionsWith } from '../auth/field-permissions.js';
import { findUnknownPermissions } from '../auth/roles.js';
import { ConfigError } from '../errors.js';
import { packageRoot } from '../package-root.js';
import { type ClusterDefinition, type Login, chooseLogin, readClusterConfig } from './cluster-config.js';
import { bareValueOf } from './environment.js';
import { readPasswordFile, readTrustedManifest } from './setting-files.js';
import { type Settings, checkNames, parseSettings } from './settings.js';

/** The settings and the content of the files that they name. */
export interface Configuration {
  readonly settings: Settings;
  readonly cluster: ClusterDefinition;
  readonly login: Login;
  /** Null if every document is accepted. */
  readonly trustedManifest: TrustedManifest | null;
  readonly warnings: readonly string[];
}

/** Reads the environment and the files that it names. Rejects with ConfigError, also when settings and files conflict. */
export async function readConfiguration(environment: NodeJS.ProcessEnv): Promise<Configuration> {
  const settings = parseSettings(environment, { cwd: process.cwd(), packageRoot });
  const cluster = await readClusterConfig(settings.clusterConfig);
  const { tarantoolUser: user, tarantoolPassword, tarantoolPasswordFile: file } = settings;
  const given = file === null ? tarantoolPassword : await readPasswordFile(file);
  const login = chooseLogin(cluster, {
    user,
    password: given && choosePassword(given, cluster.users.get(user)),
  });
  validateConfiguration(settings, cluster);
  const trustedManifest = await readTrustedManifest(settings);
  const warnings = [
    ...checkNames(environment),
    ...warningsAboutPassword(given, login),
    ...warningsAbout(settings, cluster),
    ...cluster.warnings,
  ];
  return { settings, cluster, login, trustedManifest, warnings };
}

/** Spaces and quotes around a password can belong to it. They do not if config.yaml has the password without them. */
const choosePassword = (given: string, known: string | null | undefined): string =>
  bareValueOf(given) === known ? known : given;

/** `given`: null for the password in config.yaml. */
const warningsAboutPassword = (given: string | null, { password }: Login): readonly string[] =>
  given === password && /^\s|\s$|^(["']).*\1$/.test(password)
    ? [
        'The password of the gateway is used with the spaces or quotes around it: remove them if the nodes reject the login',
      ]
    : [];

/**
 * A write can be retried until its deadline. If the nodes had deleted its result by then, they would apply it twice.
 * @throws ConfigError
 */
export function validateConfiguration(
  { requestTimeoutMs, jwtRolePermissions }: Settings,
  { timing, path, spaces }: ClusterDefinition,
): void {
  const unknown = findUnknownPermissions(jwtRolePermissions, permissionsWith(spaces));
  if (unknown.length > 0) {
    throw new ConfigError(
      'Invalid settings',
      unknown.map((problem) => `JWT_ROLE_PERMISSIONS: ${problem}`),
    );
  }
  if (requestTimeoutMs <= timing.idempotencyTtlMs) return;
  throw new ConfigError('Conflicting settings', [
    `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, but the nodes keep results of writes for ${timing.idempotencyTtlMs} ms: lower it, or raise idempotency_ttl (seconds) under roles_cfg["roles.records"] in ${path}`,
  ]);
}

function warningsAbout({ requestTimeoutMs }: Settings, { timing }: ClusterDefinition): readonly string[] {
  return requestTimeoutMs >= timing.failoverMs
    ? []
    : [
        `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, but a failover can take ${Math.round(timing.failoverMs)} ms if the leader freezes: requests will time out`,
      ];
}
