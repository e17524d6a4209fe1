import { isDeepStrictEqual } from 'node:util';
import { type ClusterDefinition, readConfigText } from '../config/cluster-config.js';
import { isMap } from '../config/scopes.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../errors.js';
import { hasDefault, isShardedById, uniqueKeysOf, type Space } from '../records/model/space.js';
import { nodesOf, type ObservedShards } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import { appliedConfigIn, writeAppliedConfig } from './applied-config.js';
import { type ReloadStep, runReloadStep } from './node-console.js';
import { aboutShard, namedViewsOf } from './shard-reports.js';

/** The nodes of one replica set, by name. */
interface Roles {
  readonly leader: string;
  readonly followers: readonly string[];
}

interface NodeReloaderOptions {
  readonly shards: ObservedShards;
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
    const { shards, dataDir } = this.#options;
    const lastText = await readConfigText(appliedConfigIn(dataDir));
    checkReloadable(cluster, [lastText, text]);
    const all = rolesIn(shards);
    const formats = cluster.spaces.map(formatOf);
    for (const { leader } of all) await this.#run(leader, 'check', formats);
    let isChanged = false;
    try {
      for (const { leader, followers } of all) {
        const prepared = await this.#run(leader, 'prepare', formats);
        isChanged = true;
        await this.#onReachable(followers, 'wait_for_position', prepared);
      }
      await this.#reloadAll(all, text);
      this.#text = text;
    } catch (error) {
      // `catchUp` reloads the nodes that this does not reach.
      if (isChanged) await this.#reloadAll(all, lastText).catch(() => {});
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
  async #reloadAll(all: readonly Roles[], text: string): Promise<void> {
    const { shards, dataDir } = this.#options;
    await writeAppliedConfig(dataDir, text);
    this.#outdated = new Set(nodesOf(shards).map(({ name }) => name));
    for (const { leader, followers } of all) {
      await this.#onReachable(followers, 'reload');
      await this.#run(leader, 'reload');
    }
    // After all have reloaded: a shard creates a sharded space only when the home shard has it.
    for (const { leader, followers } of all)
      await this.#onReachable(followers, 'wait_for_position', await this.#run(leader, 'wait_for_schema'));
  }

  async #onReachable(names: readonly string[], step: ReloadStep, argument?: unknown): Promise<void> {
    for (const name of names) {
      if (!this.#isReachable(name)) continue;
      await this.#run(name, step, argument).catch((error: unknown) => {
        if (this.#isReachable(name)) throw error;
      });
    }
  }

  async #run(name: string, step: ReloadStep, argument: unknown = null): Promise<unknown> {
    const { shards, dataDir, signal } = this.#options;
    const lost = new AbortController();
    const stopWatching = attachToShards(shards, ({ replicaSet }) =>
      replicaSet.onView(() => void (this.#isReachable(name) || lost.abort())),
    );
    const call = { dataDir, step, argument, signal: AbortSignal.any([signal, lost.signal]) };
    const result = await runReloadStep(name, call).finally(stopWatching);
    if (step === 'reload') this.#outdated.delete(name);
    return result;
  }

  #isReachable(name: string): boolean {
    return nodesOf(this.#options.shards).some((node) => node.name === name && node.reach === 'reachable');
  }
}

/** @throws OperatorError if a shard has no leader */
function rolesIn(shards: ObservedShards): readonly Roles[] {
  return namedViewsOf(shards).map(({ shard, leader, nodes }) => {
    if (leader !== null)
      return { leader, followers: nodes.map(({ name }) => name).filter((name) => name !== leader) };
    throw new OperatorError(aboutShard(shard, 'There is no leader'), [
      'the change is applied after the next election',
    ]);
  });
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

/** As `format_of` in catalog/layout.lua, with the unique keys, the sharding key and the values of enums. */
const formatOf = (space: Space) => ({
  name: space.name,
  is_existing: space.isExisting,
  unique: uniqueKeysOf(space).map((fields) => fields.map(({ name }) => name)),
  sharding_key: space.shardingKey?.map(({ name }) => ({ name })),
  is_sharded_by_id: isShardedById(space.shardingKey),
  format: space.fields.map((field) => ({
    name: field.name,
    type: field.type,
    is_nullable: field.isNullable || hasDefault(field),
    references: field.references,
    values: field.values,
  })),
});
