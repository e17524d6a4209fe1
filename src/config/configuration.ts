import { join, resolve } from 'node:path';
import type { TrustedManifest } from '../graphql/trusted-documents.js';
import { ConfigError } from '../base/errors.js';
import { packageRoot } from '../base/package-root.js';
import { type ClusterDefinition, type Login, readClusterConfig } from './cluster-config.js';
import { isVariableSet } from './environment.js';
import { readLogin } from './login.js';
import { inspectPermissionSettings, warnOfPermissionSettings } from './permission-settings.js';
import { explainWayToProject, findPlainConfig } from './plain-config.js';
import { type ProjectSearchResult, findNearestProject } from './project-config.js';
import { readTrustedManifest } from './setting-files.js';
import { type Settings, warnOfSettingNames, parseSettings } from './settings.js';

/** The gateway's settings from the environment, and the content of the files that they name. */
export interface Configuration {
  readonly settings: Settings;
  readonly cluster: ClusterDefinition;
  /** The YAML that `cluster` was parsed from. Only a test gateway has it, and then does not read the file again. */
  readonly configText?: string;
  readonly login: Login;
  /** The allowlist of GraphQL documents; null if every document is accepted. */
  readonly trustedManifest: TrustedManifest | null;
  readonly warnings: readonly string[];
}

/**
 * Reads the settings, but not the files that they name. `project` is the result of the search for a config.yaml
 * from the working directory upwards; null if CLUSTER_CONFIG names the file. Rejects with ConfigError.
 */
export async function readSettings(environment: NodeJS.ProcessEnv) {
  const cwd = process.cwd();
  const isConfigNamed = isVariableSet(environment, 'CLUSTER_CONFIG');
  const project = isConfigNamed ? null : await findNearestProject(cwd);
  const settings = parseSettings(environment, { cwd, packageRoot, projectConfig: project?.path });
  return { cwd, project, settings };
}

export interface ReadingOptions {
  /**
   * True for a command that works on a running cluster, such as `release`. Mistakes in the settings of permissions are then only
   * warnings: such a command grants no permission, and must be able to roll back to a file that lacks one.
   */
  readonly toleratesPermissionMistakes?: boolean;
}

/**
 * Reads the environment and the files that it names. Rejects with ConfigError, also when settings and files
 * conflict.
 */
export async function readConfiguration(
  environment: NodeJS.ProcessEnv,
  { toleratesPermissionMistakes = false }: ReadingOptions = {},
): Promise<Configuration> {
  const { cwd, project, settings } = await readSettings(environment);
  const cluster = await readClusterConfig(settings.clusterConfig);

  const tarantoolUser = findImpliedUser(cluster, environment) ?? settings.tarantoolUser;
  const { login, warnings: loginWarnings } = await readLogin(
    { ...settings, tarantoolUser },
    { cluster, environment },
  );
  if (!toleratesPermissionMistakes) assertValidPermissions(settings, cluster);
  validateConfiguration(settings, cluster);
  const trustedManifest = await readTrustedManifest(settings);

  const projectWarnings = project === null ? [] : await warnOfOtherConfig(project, cwd, cluster);
  const warnings = [
    ...projectWarnings,
    ...warnOfSettingNames(environment),
    ...loginWarnings,
    ...warnOfPermissionSettings(settings, cluster),
    ...warnOfShortTimeout(settings, cluster),
    ...cluster.warnings,
  ];
  return { settings, cluster, login, trustedManifest, warnings };
}

/**
 * Returns the only user of a config.yaml for nodes without our Lua role, as the command `adopt` writes it.
 * Undefined for other files, and if TARANTOOL_USER is set.
 */
function findImpliedUser(cluster: ClusterDefinition, environment: NodeJS.ProcessEnv): string | undefined {
  if (environment['TARANTOOL_USER']?.trim()) return undefined;
  if (!cluster.isSelectOnly || cluster.users.size !== 1) return undefined;
  const [onlyUser] = cluster.users.keys();
  return onlyUser;
}

/** Resolves to a warning if `cluster` is from another config.yaml than the user may expect. */
async function warnOfOtherConfig(
  project: ProjectSearchResult,
  cwd: string,
  cluster: ClusterDefinition,
): Promise<readonly string[]> {
  const problem = explainProjectProblem(project, cwd);
  if (problem === null) return [];

  const plainPath = project.path === undefined ? await findPlainConfig(cwd) : null;
  if (plainPath === null) return [`${problem}: using ${cluster.path}`];

  const lines = [
    `${join(cwd, plainPath)} is not used, because it describes only Tarantool nodes, and no gateway.`,
    `This command uses the example of the package instead, with its own nodes and rows: ${cluster.path}`,
    await explainWayToProject(cwd, plainPath),
  ];
  return [lines.join('\n')];
}

/** Returns why the gateway may use another config.yaml than the user expects; null if there is no reason. */
function explainProjectProblem(project: ProjectSearchResult, cwd: string): string | null {
  if (project.problem !== undefined) return project.problem;
  if (project.path !== undefined) return null;
  // In a clone of this repository, the bundled example is the expected configuration.
  if (cwd === resolve(packageRoot)) return null;
  return `No config.yaml of a project is in ${cwd} or above`;
}

/** @throws ConfigError if the settings do not fit config.yaml */
export function validateConfiguration(settings: Settings, cluster: ClusterDefinition): void {
  assertResultsOutliveRetries(settings, cluster);
}

function assertValidPermissions(settings: Settings, cluster: ClusterDefinition): void {
  const { mistakes } = inspectPermissionSettings(settings, cluster);
  if (mistakes.length > 0) throw new ConfigError('Invalid settings', mistakes);
}

/**
 * A write can be retried until its deadline. If the nodes had deleted its result by then, they would apply it
 * twice.
 */
function assertResultsOutliveRetries(
  { requestTimeoutMs }: Settings,
  { timing, path }: ClusterDefinition,
): void {
  if (requestTimeoutMs <= timing.idempotencyTtlMs) return;
  throw new ConfigError('Conflicting settings', [
    `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, but the nodes keep results of writes for ${timing.idempotencyTtlMs} ms: lower it, or raise idempotency_ttl (seconds) under roles_cfg["roles.records"] in ${path}`,
  ]);
}

function warnOfShortTimeout(
  { requestTimeoutMs }: Settings,
  { timing }: ClusterDefinition,
): readonly string[] {
  if (requestTimeoutMs >= timing.failoverMs) return [];
  return [
    `REQUEST_TIMEOUT_MS is ${requestTimeoutMs}, but a failover can take ${Math.round(timing.failoverMs)} ms if the leader freezes: requests will time out`,
  ];
}
