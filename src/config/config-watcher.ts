import { stat } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { asError, ConfigError } from '../base/errors.js';
import type { Log } from '../observability/log.js';
import {
  type ClusterDefinition,
  type Login,
  chooseLogin,
  parseConfigInSlices,
  readConfigText,
} from './cluster-config.js';
import { validateConfiguration } from './configuration.js';
import { joinItemNames } from './instances.js';
import type { Settings } from './settings.js';

const defaultIntervalMs = 1_000;

/** Whether another process may still be writing the file. */
type FileState = 'complete' | 'maybe half written';

interface ConfigWatcherOptions {
  /** The configuration at the start. */
  readonly cluster: ClusterDefinition;
  readonly login: Login;
  readonly settings: Settings;
  readonly log: Log;
  /** Called whenever shards, nodes or their addresses have changed. */
  readonly onNodes: (cluster: ClusterDefinition) => void;
  /** True under the command `start`, which applies changed spaces itself, so they need no warning. */
  readonly reloadsSpaces?: boolean;
  readonly intervalMs?: number;
}

/**
 * Watches config.yaml, so that shards and nodes can be added and removed without a restart. Polls, because editors,
 * container volumes and ConfigMaps each replace the file in a different way.
 *
 * A changed file can be half written, so it is used once two polls have read the same text. An invalid
 * file is logged once and changes nothing.
 */
export class ConfigWatcher {
  readonly #options: ConfigWatcherOptions;
  readonly #stopping = new AbortController();
  #cluster: ClusterDefinition;
  /** The content of the file (or the message of the read error) that was last accepted or rejected. */
  #lastProcessed: string | null = null;
  /** The content of the file (or the message of the read error) at the last read. */
  #lastRead: string | null = null;
  /** The result of `readFileVersion` just before the last read. */
  #fileVersion: string | null = null;
  /** True if the last processed content was invalid. */
  #isRejected = false;
  /** The end of the queue of checks, which run one after the other. */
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
    return this.#enqueueCheck('complete');
  }

  /** After this resolves, `onNodes` is not called again. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#checks;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    const intervalMs = this.#options.intervalMs ?? defaultIntervalMs;
    while (!signal.aborted) {
      await this.#enqueueCheck('maybe half written');
      // The delay rejects when the watcher is stopped.
      await delay(intervalMs, undefined, { signal, ref: false }).catch(() => {});
    }
  }

  #enqueueCheck(state: FileState): Promise<void> {
    this.#checks = this.#checks.then(() => this.#check(state));
    return this.#checks;
  }

  /** Reads the file, and processes its content if that is new and no longer being written. */
  async #check(state: FileState): Promise<void> {
    const { path } = this.#cluster;
    const isComplete = state === 'complete';

    const version = await readFileVersion(path);
    const isUpToDate = version === this.#fileVersion && this.#lastRead === this.#lastProcessed;
    // A poll skips an unchanged file: reading it every second would be most of the work of an idle gateway. `checkNow` always reads.
    if (isUpToDate && !isComplete) return;
    this.#fileVersion = version;

    const contentOrError = await readConfigText(path).catch(asError);
    if (this.#stopping.signal.aborted) return;

    // A read error is tracked like content, so it is logged once, and only if it persists.
    const text = typeof contentOrError === 'string' ? contentOrError : contentOrError.message;
    const isStable = isComplete || text === this.#lastRead;
    this.#lastRead = text;
    if (!isStable || text === this.#lastProcessed) return;

    this.#lastProcessed = text;
    await this.#applyOrReject(contentOrError);
  }

  async #applyOrReject(contentOrError: string | Error): Promise<void> {
    if (typeof contentOrError !== 'string') {
      this.#reject(contentOrError);
      return;
    }
    try {
      const { cluster } = await parseConfigInSlices(this.#cluster.path, contentOrError);
      if (this.#stopping.signal.aborted) return;
      this.#apply(cluster);
      this.#isRejected = false;
    } catch (error) {
      this.#reject(asError(error));
    }
  }

  /**
   * Makes `next` the current configuration, unless it changes the number of buckets, and reports changed nodes.
   * @throws ConfigError when the file is invalid
   */
  #apply(next: ClusterDefinition): void {
    const { settings, log, onNodes } = this.#options;
    const last = this.#cluster;
    validateConfiguration(settings, next);
    assertSameCluster(last, next);
    if (next.bucketCount !== last.bucketCount) {
      log.warn({}, `${describeShardingChange(last, next)}. The node list stays unchanged`);
      return;
    }

    this.#warnOfUnappliedChanges(last, next);
    this.#cluster = next;

    const nodes = next.nodes.map(({ name }) => name);
    if (serializeNodeList(next) !== serializeNodeList(last)) {
      log.info({ nodes }, `Node list changed in ${last.path}; reconnecting`);
      onNodes(next);
    } else if (this.#isRejected) {
      log.info({ nodes }, `${last.path} is valid again; node list unchanged`);
    }
  }

  /**
   * Logs the changes that the watcher cannot apply: those of the password, the spaces and the roles.
   * @throws ConfigError when the gateway has no login any more
   */
  #warnOfUnappliedChanges(last: ClusterDefinition, next: ClusterDefinition): void {
    const { settings, login, log, reloadsSpaces = false } = this.#options;
    // A password from the environment or a file does not depend on config.yaml.
    const isPasswordSet = settings.tarantoolPassword !== null || settings.tarantoolPasswordFile !== null;
    // Nor does one that config.yaml takes from there by a template.
    const isTemplate = next.users.get(login.user) === null;
    const { user, password } = chooseLogin(next, {
      user: login.user,
      password: isPasswordSet || isTemplate ? login.password : null,
    });
    if (password !== login.password)
      log.warn({ user }, `The password of ${user} has changed; restart the gateway to use it`);

    if (!reloadsSpaces && next.declaration.variant !== last.declaration.variant) {
      const fix = next.isSelectOnly ? 'restart the gateway' : 'run employee-gateway release';
      const hasSameSpaces = isDeepStrictEqual(next.declaration.given, last.declaration.given);
      const subject = hasSameSpaces ? 'The permissions under access have' : 'The declared spaces have';
      log.warn({}, `${subject} changed; ${fix} to use them`);
    }

    if (next.isSelectOnly !== last.isSelectOnly)
      log.warn({}, 'The roles have changed; restart the gateway when the nodes have them');
  }

  /** Logs why the file is not used. Even unexpected errors are only logged: no file may crash the gateway. */
  #reject(error: Error): void {
    this.#isRejected = true;
    // The command `start` prints the mistakes of a saved file itself.
    if (this.#options.reloadsSpaces === true && error instanceof ConfigError) return;

    const nodes = this.#cluster.nodes.map(({ name }) => name);
    const details = error instanceof ConfigError ? { nodes } : { nodes, err: error };
    this.#options.log.error(details, `${error.message}. The node list stays unchanged`);
  }
}

/** Resolves to a string that changes whenever the file is replaced or written; null without a file. */
async function readFileVersion(path: string): Promise<string | null> {
  const status = await stat(path, { bigint: true }).catch(() => null);
  if (status === null) return null;
  return [status.dev, status.ino, status.size, status.mtimeNs, status.ctimeNs].join();
}

/** @throws ConfigError if the two configurations have no replica set in common */
function assertSameCluster(last: ClusterDefinition, next: ClusterDefinition): void {
  const lastNames = last.replicaSets.map(({ name }) => name);
  if (next.replicaSets.some(({ name }) => lastNames.includes(name))) return;

  const problem = `the replica set is ${joinItemNames(next.replicaSets)} instead of ${joinItemNames(last.replicaSets)}: restart the gateway to use it`;
  throw new ConfigError(`Invalid cluster configuration ${last.path}`, [problem]);
}

/** Returns a string by which the node lists of two configurations can be compared. */
function serializeNodeList({ replicaSets }: ClusterDefinition): string {
  const nodes = replicaSets.flatMap((shard) =>
    shard.nodes.map(({ name, host, port, isAnonymous }) => [shard.name, name, host, port, isAnonymous]),
  );
  return nodes.join();
}

function describeShardingChange(last: ClusterDefinition, next: ClusterDefinition): string {
  if (last.bucketCount === null) return 'Sharding was added; restart the gateway when the nodes have it';
  if (next.bucketCount === null) return 'Sharding was removed; the gateway uses it until its restart';
  return `sharding.bucket_count cannot change once there are buckets; set it to ${last.bucketCount} again`;
}
