import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { type ClusterDefinition, parseConfigInSlices, readConfigText } from '../config/cluster-config.js';
import { type Configuration, validateConfiguration } from '../config/configuration.js';
import { warnOfPermissionSettings } from '../config/permission-settings.js';
import { getErrorMessage } from '../base/errors.js';
import type { Gateway } from '../gateway.js';
import { getOperationsFolder } from '../extensions/load.js';
import { findSources } from '../extensions/sources.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { type ObservedShards, listReplicaSetViews } from '../shards/observed-shards.js';
import type { Terminal } from '../base/terminal.js';
import type { LocalReleases } from './local-releases.js';
import { describeUnsafeDeclarations } from './unsafe-declarations.js';
import { omitLine } from '../config/message-locations.js';

/** A saved file is reloaded within two intervals, because two polls in a row must see the same state. */
const pollIntervalMs = 150;

export type ReloadableGateway = Pick<
  Gateway,
  'reload' | 'showRefusedSave' | 'importedFiles' | 'operationWarnings'
>;

interface ProjectWatcherOptions {
  readonly configuration: Configuration;
  readonly shards: ObservedShards;
  readonly gateway: ReloadableGateway;
  readonly localReleases: LocalReleases;
  readonly terminal: Terminal;
  /** Aborted when the process shuts down. */
  readonly signal: AbortSignal;
}

interface ReloadFailure {
  readonly message: string;
  /** The leaders and reachable nodes at the time of the failure. */
  readonly clusterState: string;
}

/**
 * Watches the files of the user's project (config.yaml, operations/ and plugins.ts), and reloads the gateway and the Tarantool nodes
 * after each save. If any file has a mistake, the previous version of all files stays in use. The watcher polls, because editors
 * replace files in different ways.
 */
export class ProjectWatcher {
  readonly #options: ProjectWatcherOptions;
  #printedWarnings: readonly string[];
  /** Why the last save was not applied; null if it was applied. */
  #failure: ReloadFailure | null = null;
  /** Changes of .env up to this time are either in effect or already reported. */
  #dotEnvHandledUntil = performance.timeOrigin;

  constructor(options: ProjectWatcherOptions) {
    this.#options = options;
    // The launcher has already printed these warnings.
    this.#printedWarnings = options.configuration.warnings.map(omitLine);
  }

  /** Watches until the process shuts down. */
  async run(): Promise<void> {
    this.#printNewWarnings(this.#options.configuration.cluster);
    void this.#options.localReleases.showWorkAtStart();

    const initialVersion = await readProjectVersion(this.#options);
    let previousFingerprint = initialVersion.fingerprint;
    // A file that was saved after this process started may be newer than what the gateway has loaded.
    const wasSavedDuringStart = initialVersion.changedAt >= performance.timeOrigin;
    let handledFingerprint = wasSavedDuringStart ? null : initialVersion.fingerprint;

    while (await this.#waitForNextPoll()) {
      const { fingerprint } = await readProjectVersion(this.#options);
      // An editor may still be writing a file, so the reload waits until two polls in a row see the same fingerprint.
      const isStable = fingerprint === previousFingerprint;
      previousFingerprint = fingerprint;

      if (isStable && fingerprint !== handledFingerprint) {
        handledFingerprint = fingerprint;
        this.#failure = null;
        await this.#reload();
      } else if (isStable && this.#shouldRetryReload()) {
        await this.#reload();
      }

      await this.#reportDotEnvChange();
    }
  }

  /** Resolves to true after the interval, or to false at shutdown. */
  #waitForNextPoll(): Promise<boolean> {
    const { signal } = this.#options;
    return delay(pollIntervalMs, true, { signal }).catch(() => false);
  }

  /** True if the cluster has changed since a reload failed. The nodes may accept the files now, for example with a new leader. */
  #shouldRetryReload(): boolean {
    return this.#failure !== null && this.#failure.clusterState !== this.#describeClusterState();
  }

  async #reload(): Promise<void> {
    const { configuration, gateway, localReleases } = this.#options;
    const { path } = configuration.cluster;
    const clusterState = this.#describeClusterState();
    try {
      const text = await readConfigText(path);
      const { cluster } = await parseConfigInSlices(path, text);
      validateConfiguration(configuration.settings, cluster);

      // The TypeScript types are written before a mistake in the project's code can fail the reload, so that an editor can show
      // that mistake.
      await writeSpaceTypes(cluster).catch((error: unknown) => this.#printError(error));
      await localReleases.applySaved(cluster, text, (prepareNodes) => gateway.reload(cluster, prepareNodes));

      this.#failure = null;
      gateway.showRefusedSave(null);
      this.#printNewWarnings(cluster);
      this.#print('green', `Reloaded ${dirname(path)}`);
    } catch (error) {
      const reason = getErrorMessage(error);
      gateway.showRefusedSave(reason);
      const message = `${reason}\nNot reloaded: the last good version is still served`;
      const isRepeated = message === this.#failure?.message;
      if (!isRepeated) this.#print('yellow', message);
      this.#failure = { message, clusterState };
    }
  }

  /** .env is not reloaded, because the settings of the gateway and the environment of the nodes cannot change while they run. */
  async #reportDotEnvChange(): Promise<void> {
    const projectFolder = dirname(this.#options.configuration.cluster.path);
    const file = await statOrNull(join(projectFolder, '.env'));
    if (file === null || file.ctimeMs <= this.#dotEnvHandledUntil) return;

    this.#print('yellow', '.env has changed: stop and start again to apply it');
    this.#dotEnvHandledUntil = file.ctimeMs;
  }

  #printNewWarnings(cluster: ClusterDefinition): void {
    const { configuration, gateway } = this.#options;
    const permissionWarnings = warnOfPermissionSettings(configuration.settings, cluster);
    const unsafeDeclarations = describeUnsafeDeclarations({ ...configuration, cluster });
    const warnings = [
      ...cluster.warnings,
      ...permissionWarnings,
      ...unsafeDeclarations,
      ...gateway.operationWarnings,
    ];
    const newWarnings = warnings.filter((warning) => !this.#printedWarnings.includes(omitLine(warning)));
    for (const warning of mergeRepeatedWarnings(newWarnings, cluster.spaces)) this.#print('yellow', warning);
    this.#printedWarnings = warnings.map(omitLine);
  }

  /** Returns a string that changes whenever a leader is elected, or a node becomes reachable or unreachable. */
  #describeClusterState(): string {
    const shardStates = listReplicaSetViews(this.#options.shards).map(({ leader, term, nodes }) => ({
      leader,
      term,
      reachability: nodes.map(({ reach }) => reach),
    }));
    return JSON.stringify(shardStates);
  }

  #printError(error: unknown): void {
    this.#print('yellow', getErrorMessage(error));
  }

  #print(color: 'green' | 'yellow', text: string): void {
    const { terminal, signal } = this.#options;
    if (!signal.aborted) terminal.say(terminal.paint(color, text));
  }
}

/** npm writes these files at the end of an installation, so installing a package also causes a reload. */
const packageListFiles = ['package.json', 'node_modules/.package-lock.json'];

interface ProjectVersion {
  /** Changes whenever a file of the project is written, replaced, added or removed. */
  readonly fingerprint: string;
  /** The time of the latest change of a file, in milliseconds since 1970. */
  readonly changedAt: number;
}

async function readProjectVersion(options: ProjectWatcherOptions): Promise<ProjectVersion> {
  const paths = await listWatchedPaths(options);
  const files = await Promise.all(paths.map(statOrNull));

  const fileFingerprints = files.map((file, index) =>
    [paths[index], file?.ino, file?.size, file?.ctimeMs].join(),
  );
  const changeTimes = files.map((file) => file?.ctimeMs ?? 0);
  return { fingerprint: fileFingerprints.join(), changedAt: Math.max(...changeTimes) };
}

async function listWatchedPaths({ configuration, gateway }: ProjectWatcherOptions): Promise<string[]> {
  const { cluster } = configuration;
  // An unreadable folder must not end the watching: the reload reports the error.
  const sources = await findSources(getOperationsFolder(cluster)).catch(() => new Map<string, string>());
  const packageLists = packageListFiles.map((name) => join(dirname(cluster.path), name));
  const changedImports = gateway.importedFiles.findChanged();
  return [cluster.path, ...packageLists, ...changedImports, ...sources.values()].toSorted();
}

/** Resolves to null if the file is missing or inaccessible. */
const statOrNull = (path: string) => stat(path).catch(() => null);
