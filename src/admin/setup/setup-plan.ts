/* Decides all files that `employee-gateway setup` writes. Nothing is written here, so invalid input leaves the project as it was. */
import { dirname } from 'node:path';
import { ConfigError } from '../../base/errors.js';
import { findExposedNodeHost } from '../../config/access-mode.js';
import { type ClusterDefinition, parseClusterConfig, readConfigText } from '../../config/cluster-config.js';
import { assertSafeOptions } from '../../config/options/unsafe-options.js';
import { minTarantoolVersion, upgradeTarantoolAdvice } from '../../config/options/versions.js';
import { findNearestProject } from '../../config/project-config.js';
import { readProjectName } from '../../config/project-name.js';
import {
  decideExposure,
  defaultExposure,
  type Exposure,
  namesExposure,
  openProxyWarning,
} from './exposure.js';
import { buildGatewaySettings, choosesAuthentication, completeTrustedProxies } from './gateway-settings.js';
import type { HostChoices } from './hosts.js';
import { assertPortablePasswords, assertSecretPasswords, completePasswords } from './passwords.js';
import { type Deployment, deploymentPlanners } from './platforms.js';
import { generatedConfigMark, ProductionConfig } from './production-config.js';
import { computeChecksum, type GeneratedFile, ProjectFiles, readShippedFile } from './project-files.js';
import { parseState, type Platform, type SetupState, statePath } from './state.js';
import { dockerfilePath } from './tarantool-images.js';

export interface SetupChoices {
  /** Undefined keeps the platform of the previous run. */
  readonly platform: Platform | undefined;
  readonly hosts: HostChoices;
  /** The values of `--expose` and `--staff`. An empty list keeps the values of the previous run. */
  readonly exposure: Exposure;
  /** Allows new passwords, although an earlier run has generated some. */
  readonly allowsNewPasswords: boolean;
}

export interface SetupPlan {
  readonly project: ProjectFiles;
  readonly platform: Platform;
  readonly previous: SetupState | null;
  readonly deployment: Deployment;
  readonly exposures: SetupState['exposures'];
  readonly warnings: readonly string[];
  readonly config: GeneratedFile;
  /** The hash of the spaces and permissions of the project. */
  readonly declarationHash: string;
  readonly passwords: GeneratedFile;
  readonly overrides: GeneratedFile;
  readonly gatewaySettings: GeneratedFile;
  readonly lacksAuthentication: boolean;
}

/** Plans the files for the project in `cwd` or above. Rejects with OperatorError. */
export async function planSetup(cwd: string, choices: SetupChoices): Promise<SetupPlan> {
  const source = await readProjectConfig(cwd);
  const project = new ProjectFiles(dirname(source.path));
  const stateText = await project.read(statePath);
  const previous = stateText === null ? null : parseState(stateText);
  const platform = choices.platform ?? previous?.platform ?? 'systemd';
  const proxy = planProxy(choices.exposure, { platform, previous });

  const overrides = await preferExisting(project, await readShippedFile('deploy/overrides.yaml'));
  const firstSettings = await buildGatewaySettings(platform, await readProjectName(source.path));
  const gatewaySettings = completeTrustedProxies(await preferExisting(project, firstSettings), firstSettings);
  const productionConfig = new ProductionConfig(source.text, overrides.text);
  const deployment = await deploymentPlanners[platform]({
    config: productionConfig,
    choices: choices.hosts,
    previousHosts: previous?.hosts,
    gatewaySettings,
    exposure: proxy.exposures?.[platform],
    existingDockerfile: {
      text: await project.read(dockerfilePath),
      lastChecksum: previous?.checksums[dockerfilePath],
    },
  });
  const config = { path: deployment.configPath, text: productionConfig.toString() };
  const cluster = parseProductionConfig(config, source.declarationHash);

  const mustExist = hasRunFor(platform, previous) && !choices.allowsNewPasswords;
  const variables = productionConfig.listPasswordVariables();
  const passwords = await planPasswords(project, { platform, variables, mustExist });
  if (findExposedNodeHost(cluster) !== undefined)
    assertSecretPasswords(passwords.path, passwords.text, variables);

  const { declarationHash } = source;
  const lacksAuthentication = !choosesAuthentication(gatewaySettings);
  const files = { config, passwords, overrides, gatewaySettings };
  return {
    project,
    platform,
    previous,
    deployment,
    declarationHash,
    lacksAuthentication,
    exposures: proxy.exposures,
    warnings: [...proxy.warnings, ...warnOfRequiredVersions(deployment, previous)],
    ...files,
  };
}

/** `setup` cannot see the hosts of systemd, so it warns once, when an upgrade of the package has changed what they need. */
function warnOfRequiredVersions({ files }: Deployment, previous: SetupState | null): readonly string[] {
  const script = files.find(({ path }) => path === 'deploy/systemd/require-versions.sh');
  if (script === undefined || !hasRunFor('systemd', previous)) return [];
  if (previous?.checksums[script.path] === computeChecksum(script.text)) return [];
  return [`If a host has a Tarantool before ${minTarantoolVersion}, ${upgradeTarantoolAdvice}`];
}

function hasRunFor(platform: Platform, previous: SetupState | null): boolean {
  const generatedPaths = Object.keys(previous?.checksums ?? {});
  return generatedPaths.some((path) => path.startsWith(`deploy/${platform}/`));
}

/** @throws ConfigError */
function planProxy(
  given: Exposure,
  { platform, previous }: Pick<SetupPlan, 'platform' | 'previous'>,
): Pick<SetupPlan, 'exposures' | 'warnings'> {
  const exposures = previous?.exposures;
  if (platform === 'kubernetes') {
    if (namesExposure(given))
      throw new ConfigError('--expose and --staff are not for Kubernetes', [
        'list the paths in your Ingress',
      ]);
    return { exposures, warnings: [] };
  }

  const current = hasRunFor(platform, previous) ? exposures?.[platform] : defaultExposure;
  const exposure = decideExposure(given, current);
  if (exposure === undefined) return { exposures, warnings: [openProxyWarning] };
  return { exposures: { ...exposures, [platform]: exposure }, warnings: [] };
}

/** Reads the config.yaml that the user edits. CLUSTER_CONFIG is ignored, because it often names the file of production. */
async function readProjectConfig(cwd: string): Promise<GeneratedFile & { readonly declarationHash: string }> {
  const { path, problem = 'run setup in the folder of your config.yaml' } = await findNearestProject(cwd);
  if (path === undefined) throw new ConfigError(`No project is in ${cwd} or above`, [problem]);

  const text = await readConfigText(path);
  if (text.startsWith(generatedConfigMark))
    throw new ConfigError(`${path} was written by setup`, ['run setup in the top folder of your project']);

  const cluster = parseClusterConfig(path, text);
  if (cluster.isSelectOnly)
    throw new ConfigError('The nodes lack the role roles.records', [
      'setup does not work in select-only mode. Run `employee-gateway serve` beside the existing nodes',
    ]);
  assertSafeOptions(cluster);
  return { path, text, declarationHash: cluster.declaration.hash };
}

async function preferExisting(project: ProjectFiles, file: GeneratedFile): Promise<GeneratedFile> {
  return { path: file.path, text: (await project.read(file.path)) ?? file.text };
}

/** @throws ConfigError if the overrides have made the file invalid or unsafe, or have changed its declaration */
function parseProductionConfig({ path, text }: GeneratedFile, declarationHash: string): ClusterDefinition {
  const cluster = parseClusterConfig(`${path} (config.yaml with deploy/overrides.yaml)`, text);
  if (cluster.declaration.hash !== declarationHash)
    throw new ConfigError('deploy/overrides.yaml changes spaces or access', [
      'declare both only in the config.yaml of the project',
    ]);
  assertSafeOptions({ ...cluster, path: 'deploy/overrides.yaml' });
  return cluster;
}

interface PasswordOptions {
  readonly platform: Platform;
  readonly variables: readonly string[];
  readonly mustExist: boolean;
}

async function planPasswords(project: ProjectFiles, options: PasswordOptions): Promise<GeneratedFile> {
  const path = `deploy/${options.platform}/passwords.env`;
  const existingText = await project.read(path);
  // A fresh clone lacks the file. With other passwords, restarted nodes could not replicate with the running nodes.
  if ((existingText ?? '').trim() === '' && options.mustExist)
    throw new ConfigError(`${path} is ${existingText === null ? 'missing' : 'empty'}`, [
      'git ignores this file, so copy it from the machine that first ran setup. For a new cluster, give --new-passwords',
    ]);

  const text = completePasswords(existingText, options.variables);
  if (options.platform === 'systemd') assertPortablePasswords(path, text);
  return { path, text };
}
