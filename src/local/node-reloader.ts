import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { type ClusterDefinition, readConfigText } from '../config/cluster-config.js';
import { isMap } from '../config/scopes.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../base/errors.js';
import { NodeSteps } from '../admin/node-steps.js';
import { makePlan, stages } from '../admin/release/plan.js';
import { Release } from '../admin/release/release.js';
import { nodesOf, type ObservedShards } from '../shards/observed-shards.js';
import { parseAs } from '../tarantool/node-status.js';
import { appliedConfigIn, writeAppliedConfig } from './applied-config.js';
import { evaluateIn } from './node-console.js';
import { aboutShard, namedViewsOf } from './shard-reports.js';

interface NodeReloaderOptions {
  readonly shards: ObservedShards;
  readonly dataDir: string;
  /** Of the shutdown. */
  readonly signal: AbortSignal;
}

/** A save does not wait for a node that is down: `catchUp` reloads it. Nodes agree within a second of their reload. */
const timeouts = { absenceMs: 0, agreementMs: 10_000, replicationMs: 20_000 };

const fieldNames = z.array(z.string());

/** Switches the gateway, after `reloadNodes` has resolved. */
type ReloadGateway = (reloadNodes: () => Promise<void>) => Promise<void>;

/** Releases a saved config.yaml. Calls must not overlap. */
export class NodeReloader {
  readonly #nodes: NodeSteps;
  readonly #dataDir: string;
  /** Nodes that have yet to read the applied configuration. */
  #outdated = new Set<string>();
  /** The text that `apply` completed last. */
  #text: string | null = null;

  constructor({ shards, dataDir, signal }: NodeReloaderOptions) {
    this.#nodes = new NodeSteps(shards, { evaluate: evaluateIn(dataDir), signal });
    this.#dataDir = dataDir;
  }

  /** Resolves to warnings when `cluster`, parsed from `text`, is served. Rejects with OperatorError, and restores the last one. */
  async apply(
    cluster: ClusterDefinition,
    text: string,
    reloadGateway: ReloadGateway,
  ): Promise<readonly string[]> {
    if (text === this.#text) return reloadGateway(async () => {}).then(() => []);
    const lastText = await readConfigText(appliedConfigIn(this.#dataDir));
    checkReloadable(cluster, [lastText, text]);
    assertLeaders(this.#nodes.shards);
    const plan = await makePlan(this.#nodes, cluster);
    let isWritten = false;
    const beforeReload = async () => {
      isWritten = true;
      await writeAppliedConfig(this.#dataDir, text);
    };
    const release = new Release({
      nodes: this.#nodes,
      hash: cluster.declaration.hash,
      plan,
      beforeReload,
      timeouts,
    });
    try {
      await reloadGateway(() => release.begin());
      await release.switchGateways();
    } catch (error) {
      if (isWritten) await this.#restore(lastText);
      throw error;
    }
    [this.#text, this.#outdated] = [text, new Set(release.outdated)];
    if (plan.steps.some(({ stage }) => stage === stages.allAgree)) await release.finish();
    const erasures = plan.steps.flatMap((step) =>
      step.work === 'erase' ? `ERASES values: ${step.subject}: ${step.text}` : [],
    );
    const widenings = plan.widenings.map((line) => `More access: ${line}`);
    return [...plan.warnings, ...widenings, ...erasures];
  }

  /** Resolves to a line for each field that the nodes erase by the file with which they have started. Rejects with OperatorError. */
  async describeFirstErasures(): Promise<readonly string[]> {
    const replies = await Promise.all(
      this.#nodes.shards.all.map((shard) => this.#nodes.onLeader(shard, 'release.erasures')),
    );
    const fields = new Set(replies.flatMap(({ result }) => parseAs(fieldNames, result, 'a list of fields')));
    return [...fields].map((field) => `ERASES values: ${field} is listed as removed`);
  }

  /** Reloads nodes that were frozen or starting during `apply`, once each. Rejects with OperatorError. */
  async catchUp(): Promise<void> {
    for (const name of this.#outdated) {
      if (!this.#nodes.isReachable(name)) continue;
      this.#outdated.delete(name);
      await this.#nodes.whileReachable(name, 'release.reload');
    }
  }

  async #restore(text: string): Promise<void> {
    await writeAppliedConfig(this.#dataDir, text);
    this.#outdated = new Set(nodesOf(this.#nodes.shards).map(({ name }) => name));
    await this.catchUp().catch(() => {});
  }
}

/** @throws OperatorError if a shard has no leader */
function assertLeaders(shards: ObservedShards): void {
  const leaderless = namedViewsOf(shards).find(({ leader }) => leader === null);
  if (leaderless === undefined) return;
  throw new OperatorError(aboutShard(leaderless.shard, 'There is no leader'), [
    'the change is applied after the next election',
  ]);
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
