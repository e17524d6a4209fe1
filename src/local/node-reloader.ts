import { isDeepStrictEqual } from 'node:util';
import { type ClusterDefinition, readConfigText } from '../config/cluster-config.js';
import { isMap } from '../config/scopes.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../errors.js';
import { uniqueKeysOf, type Space } from '../records/space.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';
import { appliedConfigIn, writeAppliedConfig } from './applied-config.js';
import { type ReloadStep, runReloadStep } from './node-console.js';

interface NodeReloaderOptions {
  readonly observer: ReplicaSetObserver;
  readonly dataDir: string;
  /** Of the shutdown. */
  readonly signal: AbortSignal;
}

/** Brings a saved config.yaml to the running nodes. Calls must not overlap. */
export class NodeReloader {
  readonly #options: NodeReloaderOptions;
  /** Nodes that have yet to read the applied configuration. */
  #outdated = new Set<string>();
  /** The text that `apply` completed last. */
  #text: string | null = null;

  constructor(options: NodeReloaderOptions) {
    this.#options = options;
  }

  /** Resolves when the reachable nodes serve `cluster`, parsed from `text`. Rejects with OperatorError, and restores the last one. */
  async apply(cluster: ClusterDefinition, text: string): Promise<void> {
    if (text === this.#text) return;
    const { observer, dataDir } = this.#options;
    const lastText = await readConfigText(appliedConfigIn(dataDir));
    checkReloadable(cluster, [lastText, text]);
    const { leader } = observer.view;
    if (leader === null)
      throw new OperatorError('There is no leader', ['the change is applied after the next election']);
    const prepared = await this.#run(leader, 'prepare', cluster.spaces.map(formatOf));
    try {
      await this.#onFollowers(leader, 'wait_for_position', prepared);
      await this.#reloadAll(leader, text);
      this.#text = text;
    } catch (error) {
      // `catchUp` reloads the nodes that this does not reach.
      await this.#reloadAll(leader, lastText).catch(() => {});
      throw error;
    }
  }

  /** Reloads nodes that were frozen or starting during `apply`, once each. Rejects with OperatorError. */
  async catchUp(): Promise<void> {
    for (const name of this.#outdated) {
      if (!this.#isReachable(name)) continue;
      this.#outdated.delete(name);
      await this.#run(name, 'reload');
    }
  }

  /** The leader is last: a follower does not serve a space whose format conflicts with its own declaration. */
  async #reloadAll(leader: string, text: string): Promise<void> {
    const { observer, dataDir } = this.#options;
    await writeAppliedConfig(dataDir, text);
    this.#outdated = new Set(observer.view.nodes.map(({ name }) => name));
    await this.#onFollowers(leader, 'reload');
    await this.#run(leader, 'reload');
    await this.#onFollowers(leader, 'wait_for_position', await this.#run(leader, 'wait_for_schema'));
  }

  async #onFollowers(leader: string, step: ReloadStep, argument?: unknown): Promise<void> {
    for (const { name } of this.#options.observer.view.nodes) {
      if (name === leader || !this.#isReachable(name)) continue;
      await this.#run(name, step, argument).catch((error: unknown) => {
        if (this.#isReachable(name)) throw error;
      });
    }
  }

  async #run(name: string, step: ReloadStep, argument: unknown = null): Promise<unknown> {
    const { observer, dataDir, signal } = this.#options;
    const lost = new AbortController();
    const stopWatching = observer.onView(() => void (this.#isReachable(name) || lost.abort()));
    const call = { dataDir, step, argument, signal: AbortSignal.any([signal, lost.signal]) };
    const result = await runReloadStep(name, call).finally(stopWatching);
    if (step === 'reload') this.#outdated.delete(name);
    return result;
  }

  #isReachable(name: string): boolean {
    return this.#options.observer.view.nodes.some((node) => node.name === name && node.reach === 'reachable');
  }
}

/** A reload accepts options with which a node cannot restart, or which cost the quorum or the login of the gateway. */
function checkReloadable({ path }: ClusterDefinition, texts: readonly [last: string, next: string]): void {
  const [last, next] = texts.map((text) => withoutRoleSettings(parseTarantoolYaml(text).value));
  if (isDeepStrictEqual(last, next)) return;
  throw new OperatorError(`Options outside of roles_cfg have changed in ${path}`, [
    `stop, and start again; a new node also starts with kill -USR2 ${process.pid}`,
  ]);
}

function withoutRoleSettings(scope: unknown): unknown {
  if (!isMap(scope)) return scope;
  const others = Object.entries(scope).filter(([key]) => key !== 'roles_cfg');
  return Object.fromEntries(others.map(([key, value]) => [key, withoutRoleSettings(value)]));
}

/** As `format_of` in records/layout.lua, with the unique keys and the values of enums. */
const formatOf = (space: Space) => ({
  name: space.name,
  is_existing: space.isExisting,
  unique: uniqueKeysOf(space).map((fields) => fields.map(({ name }) => name)),
  format: space.fields.map((field) => ({
    name: field.name,
    type: field.type,
    is_nullable: field.isNullable || field.default !== null,
    references: field.references,
    values: field.values,
  })),
});
