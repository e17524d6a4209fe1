import { resolve } from 'node:path';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { permissionsWith } from '../auth/field-permissions.js';
import { describeUnknown, findUnknownPermissions } from '../auth/roles.js';
import { ConfigError } from '../base/errors.js';
import { packageRoot } from '../base/package-root.js';
import { type ClusterDefinition, type Login, readClusterConfig } from './cluster-config.js';
import { bareValueOf } from './environment.js';
import { readLogin } from './login.js';
import { findNearestProject } from './project-config.js';
import { readTrustedManifest } from './setting-files.js';
import { type Settings, checkNames, parseSettings } from './settings.js';

/** The settings and the content of the files that they name. */
export interface Configuration {
  readonly settings: Settings;
  readonly cluster: ClusterDefinition;
  /** In a test gateway: the text that `cluster` is from. The file at its path is then not read again. */
  readonly configText?: string;
  readonly login: Login;
  /** Null if every document is accepted. */
  readonly trustedManifest: TrustedManifest | null;
  readonly warnings: readonly string[];
}

/** The settings alone, and the project that was found from the working directory. Rejects with ConfigError. */
export async function readSettings(environment: NodeJS.ProcessEnv) {
  const cwd = process.cwd();
  const project =
    bareValueOf(environment['CLUSTER_CONFIG'] ?? '') === '' ? await findNearestProject(cwd) : null;
  const settings = parseSettings(environment, { cwd, packageRoot, projectConfig: project?.path });
  return { cwd, project, settings };
}

/** Reads the environment and the files that it names. Rejects with ConfigError, also when settings and files conflict. */
export async function readConfiguration(environment: NodeJS.ProcessEnv): Promise<Configuration> {
  const { cwd, project, settings } = await readSettings(environment);
  const cluster = await readClusterConfig(settings.clusterConfig);
  // The config.yaml of `adopt` has one user.
  const isUserImplied = cluster.isPlain && cluster.users.size === 1 && !environment['TARANTOOL_USER']?.trim();
  const [tarantoolUser = settings.tarantoolUser] = isUserImplied ? cluster.users.keys() : [];
  const { login, warnings: loginWarnings } = await readLogin(
    { ...settings, tarantoolUser },
    { cluster, environment },
  );
  validateConfiguration(settings, cluster);
  const trustedManifest = await readTrustedManifest(settings);
  // In a clone, the example is the project.
  const isMissing = project !== null && project.path === undefined && cwd !== resolve(packageRoot);
  const problem =
    project?.problem ?? (isMissing ? `No config.yaml of a project is in ${cwd} or above` : null);
  const warnings = [
    ...(problem === null ? [] : [`${problem}: using ${cluster.path}`]),
    ...checkNames(environment),
    ...loginWarnings,
    ...warningsAbout(settings, cluster),
    ...cluster.warnings,
  ];
  return { settings, cluster, login, trustedManifest, warnings };
}

/**
 * A write can be retried until its deadline. If the nodes had deleted its result by then, they would apply it twice.
 * @throws ConfigError
 */
export function validateConfiguration(
  { requestTimeoutMs, jwtRolePermissions, anonymousPermissions }: Settings,
  { timing, path, spaces }: ClusterDefinition,
): void {
  const known = permissionsWith(spaces);
  const unknown = [
    ...findUnknownPermissions(jwtRolePermissions, known).map((problem) => `JWT_ROLE_PERMISSIONS: ${problem}`),
    ...describeUnknown(anonymousPermissions ?? [], known).map(
      (problem) => `ANONYMOUS_PERMISSIONS: ${problem}`,
    ),
  ];
  if (unknown.length > 0) throw new ConfigError('Invalid settings', unknown);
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
