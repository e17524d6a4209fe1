import { stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type ClusterDefinition, parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import { type Configuration, validateConfiguration } from '../config/configuration.js';
import { messageOf } from '../base/errors.js';
import type { Gateway } from '../gateway.js';
import { asObject } from '../base/json.js';
import { operationsFolderOf } from '../extensions/load.js';
import { findSources } from '../extensions/sources.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { type ObservedShards, viewsOf } from '../shards/observed-shards.js';
import type { Terminal } from '../base/terminal.js';
import { NodeReloader } from './node-reloader.js';

/** A save is noticed within two intervals. */
const intervalMs = 150;

export type ReloadableGateway = Pick<Gateway, 'reload' | 'importedFiles' | 'operationWarnings'>;

interface ProjectWatcherOptions {
  readonly configuration: Configuration;
  readonly shards: ObservedShards;
  readonly gateway: ReloadableGateway;
  readonly terminal: Terminal;
  /** Of the shutdown. */
  readonly signal: AbortSignal;
}

/**
 * Serves config.yaml, operations/ and plugins.ts again after each save: all, or after a mistake none. Polls, because editors replace
 * files in different ways; a file can be half written until two polls agree.
 */
export class ProjectWatcher {
  readonly #options: ProjectWatcherOptions;
  readonly #nodes: NodeReloader;
  #warnings: readonly string[];
  /** Why the last save is not served. Nodes may accept it in another state, such as with a leader. */
  #refusal: { readonly message: string; readonly clusterState: string } | null = null;

  constructor(options: ProjectWatcherOptions) {
    this.#options = options;
    this.#nodes = new NodeReloader({ ...options, dataDir: options.configuration.settings.dataDir });
    this.#warnings = options.configuration.cluster.warnings;
  }

  /** Resolves after the signal. */
  async run(): Promise<void> {
    const { signal, configuration } = this.#options;
    this.#warn(configuration.cluster);
    await this.#reportFirstErasures();
    let last = await readVersion(this.#options);
    let dotEnvSavedAt = performance.timeOrigin;
    let handled = last.changedAt < performance.timeOrigin ? last.id : null;
    while (await delay(intervalMs, true, { signal }).catch(() => false)) {
      const current = await readVersion(this.#options);
      if (current.id !== last.id) {
        last = current;
      } else if (current.id !== handled) {
        handled = current.id;
        this.#refusal = null;
        await this.#reload();
      } else if (this.#refusal !== null && this.#refusal.clusterState !== this.#clusterState()) {
        await this.#reload();
      }
      const savedAt = await readDotEnvTime(configuration);
      if (savedAt > dotEnvSavedAt) this.#say('yellow', '.env has changed: stop and start again to apply it');
      dotEnvSavedAt = Math.max(savedAt, dotEnvSavedAt);
      await this.#nodes.catchUp().catch((error: unknown) => this.#say('yellow', messageOf(error)));
    }
  }

  async #reload(): Promise<void> {
    const { configuration, gateway } = this.#options;
    const { path } = configuration.cluster;
    const clusterState = this.#clusterState();
    try {
      const text = await readConfigText(path);
      const cluster = parseClusterConfig(path, text);
      validateConfiguration(configuration.settings, cluster);
      // First, so that an editor can show the mistake in an operation.
      await writeSpaceTypes(cluster).catch((error: unknown) => this.#say('yellow', messageOf(error)));
      const warnings = await this.#nodes.apply(cluster, text, (reloadNodes) =>
        gateway.reload(cluster, reloadNodes),
      );
      for (const warning of warnings) this.#say('yellow', warning);
      this.#refusal = null;
      this.#warn(cluster);
      this.#say('green', `Reloaded ${dirname(path)}`);
    } catch (error) {
      const message = `${messageOf(error)}\nNot reloaded: the last good version is still served`;
      if (message !== this.#refusal?.message) this.#say('yellow', message);
      this.#refusal = { message, clusterState };
    }
  }

  /** The file can have got `removed` while nothing was running. */
  async #reportFirstErasures(): Promise<void> {
    const { declaration } = this.#options.configuration.cluster;
    const spaces = Object.values(asObject(declaration.given));
    if (!spaces.some((space) => 'removed' in asObject(space))) return;
    try {
      for (const line of await this.#nodes.describeFirstErasures()) this.#say('yellow', line);
    } catch (error) {
      this.#say('yellow', messageOf(error));
    }
  }

  /** Prints the new warnings. */
  #warn(cluster: ClusterDefinition): void {
    const warnings = [...cluster.warnings, ...this.#options.gateway.operationWarnings];
    for (const warning of warnings) if (!this.#warnings.includes(warning)) this.#say('yellow', warning);
    this.#warnings = warnings;
  }

  #clusterState(): string {
    return viewsOf(this.#options.shards)
      .map(({ leader, nodes }) => [leader, ...nodes.map(({ reach }) => reach)])
      .join();
  }

  #say(color: 'green' | 'yellow', text: string): void {
    const { terminal, signal } = this.#options;
    if (!signal.aborted) terminal.say(terminal.paint(color, text));
  }
}

/** 0 without the file. Settings, and the variables of the nodes, cannot change while they run. */
const readDotEnvTime = async ({ cluster }: Configuration): Promise<number> =>
  (await stat(join(dirname(cluster.path), '.env')).catch(() => null))?.ctimeMs ?? 0;

/** Written at the end of an installation of packages. */
const packageLists = ['package.json', 'node_modules/.package-lock.json'];

/** `id` changes whenever a file of the project is written, replaced, added or removed. */
async function readVersion({
  configuration: { cluster },
  gateway,
}: ProjectWatcherOptions): Promise<{ readonly id: string; readonly changedAt: number }> {
  const sources = await findSources(operationsFolderOf(cluster)).catch(() => new Map<string, string>());
  const paths = [
    cluster.path,
    ...packageLists.map((name) => join(dirname(cluster.path), name)),
    ...gateway.importedFiles.findChanged(),
    ...sources.values(),
  ].toSorted();
  const files = await Promise.all(paths.map((path) => stat(path).catch(() => null)));
  return {
    id: files.map((file, index) => [paths[index], file?.ino, file?.size, file?.ctimeMs].join()).join(),
    changedAt: Math.max(...files.map((file) => file?.ctimeMs ?? 0)),
  };
}
