import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { OperatorError } from '../errors.js';
import { nodesOf } from '../shards/observed-shards.js';
import { parseAs } from '../tarantool/node-status.js';
import type { NodeSteps } from '../operator/node-steps.js';
import { stages, type Plan } from './plan.js';

const progressFields = z.object({
  hash: z.string(),
  /** True if the leader has added what it can. */
  is_ensured: z.boolean(),
  is_changing: z.boolean(),
  stage: z.number(),
  remaining: z.array(
    z.object({ stage: z.number(), text: z.string(), has_failed: z.boolean().default(false) }),
  ),
  problems: z.array(z.string()),
  /** The problems that keep a space from being served completely. */
  obstacles: z.array(z.string()),
  position: z.unknown(),
});
type Progress = z.output<typeof progressFields>;
type Shard = NodeSteps['shards']['all'][number];

/** Nodes agree within a second of their reload, and gateways have read their files within a few. */
const agreementTimeoutMs = 10_000;
/** For all steps of one stage. They take seconds for a million rows. */
const stageTimeoutMs = 3_600_000;

/** True for a step that the new gateways need. */
const isDue = ({ stage }: { readonly stage: number }) => stage <= stages.nodesAgree;
const hasFailed = ({ remaining }: Progress) => remaining.some((step) => isDue(step) && step.has_failed);

interface ReleaseOptions {
  readonly nodes: NodeSteps;
  readonly hash: string;
  readonly plan: Plan;
  /** Called before the first node reads its file. */
  readonly beforeReload?: () => Promise<void>;
}

/**
 * Brings a config.yaml that is on the hosts to the nodes and the gateways: call `begin`, `switchGateways` and `finish`, in this order.
 * They reject with OperatorError; the release can then be repeated, or that of another file.
 */
export class Release {
  readonly #options: ReleaseOptions;
  readonly #reloaded = new Set<string>();

  constructor(options: ReleaseOptions) {
    this.#options = options;
  }

  /** The nodes that have not read the file. */
  get outdated(): readonly string[] {
    return nodesOf(this.#options.nodes.shards).flatMap(({ name }) => (this.#reloaded.has(name) ? [] : name));
  }

  /** Resolves when gateways can have the new declaration. */
  async begin(): Promise<void> {
    const { obstacles, newlyRuled } = this.#options.plan;
    if (obstacles.length > 0) throw new OperatorError('This declaration cannot be released', obstacles);
    if (newlyRuled.length === 0) await this.#prepareNodes();
  }

  async switchGateways(): Promise<void> {
    const { nodes, hash, plan } = this.#options;
    const release = { id: randomUUID(), hash };
    for (const shard of nodes.shards.all) await nodes.onLeader(shard, 'release.announce', release);
    if (plan.newlyRuled.length === 0) return;
    await this.#waitForGateways();
    await this.#prepareNodes();
  }

  /** Waits for the steps that need all gateways. Resolves to what is not done, and why. */
  async finish(): Promise<{
    readonly waiting: readonly string[];
    readonly problems: readonly string[];
    readonly gateways: readonly string[];
  }> {
    const all = await this.#waitForStage(stages.allAgree, ({ is_changing: isChanging }) => !isChanging);
    await this.#waitForGateways();
    const distinct = (of: (progress: Progress) => readonly string[]) => [...new Set(all.flatMap(of))];
    return {
      waiting: distinct(({ remaining }) => remaining.map(({ text }) => text)),
      problems: distinct(({ problems }) => problems),
      gateways: this.#otherGateways(),
    };
  }

  async #prepareNodes(): Promise<void> {
    const { nodes, beforeReload } = this.#options;
    await beforeReload?.();
    const leaders = nodes.shards.all.map(({ replicaSet }) => replicaSet.view.leader);
    // The leaders last: nothing changes unless the other hosts have the file.
    const isLeader = (name: string) => Number(leaders.includes(name));
    for (const name of this.outdated.toSorted((a, b) => isLeader(a) - isLeader(b))) await this.#reload(name);
    const all = await this.#waitForStage(stages.nodesAgree, ({ remaining }) => !remaining.some(isDue));
    const obstacles = all.flatMap((progress) =>
      hasFailed(progress) ? progress.problems : progress.obstacles,
    );
    if (obstacles.length > 0)
      throw new OperatorError(
        'The nodes have the file, but cannot apply it; correct this, or release the former file',
        [...new Set(obstacles)],
      );
    // A gateway can read from any follower.
    for (const [at, { replicaSet }] of nodes.shards.all.entries())
      for (const { name } of replicaSet.view.nodes)
        await nodes.onNode(name, 'release.wait_for_position', all[at]?.position);
  }

  async #reload(name: string): Promise<void> {
    const { nodes, hash } = this.#options;
    const loaded = await nodes.onNode(name, 'release.reload');
    if (loaded === hash) this.#reloaded.add(name);
    else if (typeof loaded === 'string')
      throw new OperatorError(`${name} has read the declaration ${loaded}, not ${hash}`, [
        'put this config.yaml on its host, and release it again',
      ]);
  }

  /** Resolves when each leader is done, or has failed, or cannot reach the stage. */
  #waitForStage(stage: number, isDone: (progress: Progress) => boolean): Promise<readonly Progress[]> {
    const { nodes, hash } = this.#options;
    const startedAt = performance.now();
    const waitFor = async (shard: Shard): Promise<Progress> => {
      let [leader, hopeEndsAt] = ['', 0];
      while (performance.now() < startedAt + stageTimeoutMs) {
        const { node, result } = await nodes.onLeader(shard, 'release.progress');
        const progress = parseAs(progressFields, result, 'the progress of a release');
        if (progress.hash !== hash) await this.#reload(node);
        if (node !== leader || !progress.is_ensured || progress.stage >= stage)
          [leader, hopeEndsAt] = [node, performance.now() + agreementTimeoutMs];
        const isAbsent =
          this.outdated.length > 0 || !nodesOf(nodes.shards).every(({ name }) => nodes.isReachable(name));
        const isStuck =
          isAbsent || performance.now() > hopeEndsAt || progress.remaining.some((step) => step.has_failed);
        if (progress.hash === hash && progress.is_ensured && (isDone(progress) || isStuck)) return progress;
        await nodes.pause();
      }
      throw new OperatorError(`${shard.name} is still changing its spaces`, [
        'employee-gateway check shows its problems',
      ]);
    };
    return Promise.all(nodes.shards.all.map(waitFor));
  }

  /** The hashes of those that gateways have. */
  #otherGateways(): readonly string[] {
    const { nodes, hash } = this.#options;
    const statuses = nodesOf(nodes.shards).flatMap(
      ({ reach, status }) => (reach === 'reachable' && status?.declaration) || [],
    );
    return [...new Set(statuses.flatMap(({ ofGateways }) => ofGateways))].filter((other) => other !== hash);
  }

  async #waitForGateways(): Promise<void> {
    const endsAt = performance.now() + agreementTimeoutMs;
    while (this.#otherGateways().length > 0 && performance.now() < endsAt) await this.#options.nodes.pause();
  }
}
