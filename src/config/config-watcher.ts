import { stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { asError, ConfigError } from '../base/errors.js';
import type { Log } from '../observability/log.js';
import {
  type ClusterDefinition,
  type Login,
  chooseLogin,
  parseClusterConfig,
  readConfigText,
} from './cluster-config.js';
import { validateConfiguration } from './configuration.js';
import { namesOf } from './instances.js';
import type { Settings } from './settings.js';

const defaultIntervalMs = 1_000;

interface ConfigWatcherOptions {
  /** The configuration at the start. */
  readonly cluster: ClusterDefinition;
  readonly login: Login;
  readonly settings: Settings;
  readonly log: Log;
  /** Called whenever shards, nodes or their addresses have changed. */
  readonly onNodes: (cluster: ClusterDefinition) => void;
  /** True under `start`, which applies changed spaces itself. */
  readonly reloadsSpaces?: boolean;
  readonly intervalMs?: number;
}

/**
 * Watches config.yaml, so that shards and nodes can be added and removed without a restart. Polls, because editors,
 * container volumes and ConfigMaps each replace the file in a different way.
 *
 * A changed file can be half written, so it is used once two polls have read the same text. An invalid file is logged once and
 * changes nothing.
 */
export class ConfigWatcher {
  readonly #options: ConfigWatcherOptions;
  readonly #stopping = new AbortController();
  #cluster: ClusterDefinition;
  /** The text that was accepted or rejected last. */
  #lastProcessed: string | null = null;
  #lastRead: string | null = null;
  /** Of the file that `#lastRead` is from. */
  #fileVersion: string | null = null;
  #isRejected = false;
  /** Checks run one after the other. */
  #checks: Promise<void> = Promise.resolve();

  constructor(options: ConfigWatcherOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
  }

  /** The last valid content of the file. */
  get cluster(): ClusterDefinition {
    return this.#cluster;
  }

  start(): void {
    void this.#poll();
  }

  /** Checks the file now and treats it as complete. Never rejects. */
  checkNow(): Promise<void> {
    return this.#enqueue('complete');
  }

  /** After this resolves, `onNodes` is not called again. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#checks;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      await this.#enqueue('maybe half written');
      await delay(this.#options.intervalMs ?? defaultIntervalMs, undefined, { signal, ref: false }).catch(
        () => {},
      );
    }
  }

  #enqueue(state: 'complete' | 'maybe half written'): Promise<void> {
    this.#checks = this.#checks.then(() => this.#check(state));
    return this.#checks;
  }

  async #check(state: 'complete' | 'maybe half written'): Promise<void> {
    const { path } = this.#cluster;
    const version = await fileVersion(path);
    // Reading the unchanged file would be most of the work of an idle gateway.
    if (state !== 'complete' && version === this.#fileVersion && this.#lastRead === this.#lastProcessed)
      return;
    this.#fileVersion = version;
    const read = await readConfigText(path).catch(asError);
    if (this.#stopping.signal.aborted) return;
    const text = typeof read === 'string' ? read : read.message;
    const isUnchanged = text === this.#lastRead;
    this.#lastRead = text;
    if (text === this.#lastProcessed || (state !== 'complete' && !isUnchanged)) return;
    this.#lastProcessed = text;
    try {
      if (typeof read !== 'string') throw read;
      this.#apply(read);
      this.#isRejected = false;
    } catch (error) {
      this.#reject(asError(error));
    }
  }

  /** @throws ConfigError when the file is invalid */
  #apply(text: string): void {
    const { settings, log, onNodes } = this.#options;
    const last = this.#cluster;
    const next = parseClusterConfig(last.path, text);
    validateConfiguration(settings, next);
    if (!next.replicaSets.some(({ name }) => last.replicaSets.some((known) => known.name === name))) {
      const problem = `the replica set is ${namesOf(next.replicaSets)} instead of ${namesOf(last.replicaSets)}: restart the gateway to use it`;
      throw new ConfigError(`Invalid cluster configuration ${last.path}`, [problem]);
    }
    if (next.bucketCount !== last.bucketCount) {
      log.warn({}, `${describeShardingChange(last, next)}. The node list stays unchanged`);
      return;
    }
    this.#warnOfRestart(last, next);
    this.#cluster = next;
    const nodes = next.nodes.map(({ name }) => name);
    if (addressesOf(next) !== addressesOf(last)) {
      log.info({ nodes }, `Node list changed in ${last.path}; reconnecting`);
      onNodes(next);
    } else if (this.#isRejected) log.info({ nodes }, `${last.path} is valid again; node list unchanged`);
  }

  /** @throws ConfigError when the gateway has no login any more */
  #warnOfRestart(last: ClusterDefinition, next: ClusterDefinition): void {
    const { settings, login, log, reloadsSpaces = false } = this.#options;
    // A password from the environment or a file does not depend on config.yaml.
    const isPasswordSet = settings.tarantoolPassword !== null || settings.tarantoolPasswordFile !== null;
    const { user, password } = chooseLogin(next, {
      user: login.user,
      password: isPasswordSet ? login.password : null,
    });
    if (password !== login.password)
      log.warn({ user }, `The password of ${user} has changed; restart the gateway to use it`);
    if (!reloadsSpaces && next.declaration.hash !== last.declaration.hash) {
      const fix = next.isPlain ? 'restart the gateway' : 'run employee-gateway release';
      log.warn({}, `The declared spaces have changed; ${fix} to use them`);
    }
    if (next.isPlain !== last.isPlain)
      log.warn({}, 'The roles have changed; restart the gateway when the nodes have them');
  }

  /** Accepts every error: no content of the file may end the gateway. */
  #reject(error: Error): void {
    this.#isRejected = true;
    const nodes = this.#cluster.nodes.map(({ name }) => name);
    const details = error instanceof ConfigError ? { nodes } : { nodes, err: error };
    this.#options.log.error(details, `${error.message}. The node list stays unchanged`);
  }
}

/** Changes whenever the file is replaced or written; null without a file. */
async function fileVersion(path: string): Promise<string | null> {
  const status = await stat(path, { bigint: true }).catch(() => null);
  return status && [status.dev, status.ino, status.size, status.mtimeNs, status.ctimeNs].join();
}

const addressesOf = ({ replicaSets }: ClusterDefinition): string =>
  replicaSets
    .flatMap((shard) =>
      shard.nodes.map(({ name, host, port, isAnonymous }) => [shard.name, name, host, port, isAnonymous]),
    )
    .join();

function describeShardingChange(last: ClusterDefinition, next: ClusterDefinition): string {
  if (last.bucketCount === null) return 'Sharding was added; restart the gateway when the nodes have it';
  if (next.bucketCount === null) return 'Sharding was removed; the gateway uses it until its restart';
  return `sharding.bucket_count cannot change once there are buckets; set it to ${last.bucketCount} again`;
}
