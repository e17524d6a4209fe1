import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { OperatorError } from '../../base/errors.js';
import { nodesOf } from '../../shards/observed-shards.js';
import { parseAs } from '../../tarantool/node-status.js';
import type { NodeSteps } from '../node-steps.js';
import type { Wait, Waits } from '../waits.js';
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
type Progress = z.output<typeof progressFields> & { readonly leader: string };
type Shard = NodeSteps['shards']['all'][number];

/** A reload takes milliseconds, unless it stores a user on a leader that has lost its quorum. */
const reloadTimeoutMs = 10_000;
/** Two polls: until then, the status of a node can be older than its reload. */
const statusDelayMs = 2_000;
/** After this time, a node that lacks a position is asked again: the leader can have changed. */
const positionTimeoutMs = 3_000;
/** For all steps of one stage. They take seconds for a million rows. */
const stageTimeoutMs = 3_600_000;

/** True for a step that the new gateways need. */
const isDue = ({ stage }: { readonly stage: number }) => stage <= stages.nodesAgree;
const hasFailed = ({ remaining }: Progress) => remaining.some((step) => isDue(step) && step.has_failed);

const describeReload = (node: string) => `${node} to read its file`;

/** The limits of single waits. */
interface ReleaseTimeouts {
  /** For a node that is unreachable. */
  readonly absenceMs: number;
  /** For nodes to read the file, for gateways to serve it, and for a leader to see that all have it. */
  readonly agreementMs: number;
  /** For a follower to have the changes of its leader. */
  readonly replicationMs: number;
}

interface ReleaseOptions {
  readonly nodes: NodeSteps;
  readonly hash: string;
  readonly plan: Plan;
  readonly timeouts: ReleaseTimeouts;
  /** Called before the first node reads its file. */
  readonly beforeReload?: () => Promise<void>;
}

/**
 * Brings a config.yaml that is on the hosts to the nodes and the gateways: call `begin`, `switchGateways` and `finish`, in this order.
 * They reject with OperatorError; the release can then be repeated, or that of another file.
 */
export class Release {
  readonly #options: ReleaseOptions;
  /** By the name of a node: when it has read the file. */
  readonly #reloadedAt = new Map<string, number>();
  readonly #waits: Waits;

  constructor(options: ReleaseOptions) {
    this.#options = options;
    this.#waits = options.nodes.createWaits();
  }

  /** The nodes that have not read the file. */
  get outdated(): readonly string[] {
    return nodesOf(this.#options.nodes.shards).flatMap(({ name }) =>
      this.#reloadedAt.has(name) ? [] : name,
    );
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
    await this.#waitForStragglers();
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
    const waitsForFollowers = nodes.createWaits();
    // The next leader can lack the last rows of a deposed one, and then no node ever reaches that position.
    for (let isReplicated = false; !isReplicated;) {
      const all = await this.#waitForStage(stages.nodesAgree, ({ remaining }) => !remaining.some(isDue));
      const obstacles = all.flatMap((progress) =>
        hasFailed(progress) ? progress.problems : progress.obstacles,
      );
      if (obstacles.length > 0)
        throw new OperatorError(
          'The nodes have the file, but cannot apply it; correct this, or release the former file',
          [...new Set(obstacles)],
        );
      isReplicated = await this.#waitForFollowers(all, waitsForFollowers);
    }
  }

  /** A gateway can read from any follower. Resolves to false if a leader has changed before they had its position. */
  async #waitForFollowers(all: readonly Progress[], waits: Waits): Promise<boolean> {
    const { nodes, timeouts } = this.#options;
    const shards = nodes.shards.all;
    const terms = shards.map(({ replicaSet }) => replicaSet.view.term);
    const hasSameLeader = ({ replicaSet: { view } }: Shard, at: number) =>
      view.term === terms[at] && view.leader === all[at]?.leader;
    for (;;) {
      const lagging = await Promise.all(
        shards.map((shard, at) => this.#findLagging(shard, all[at]?.position)),
      );
      const names = lagging.flat();
      if (names.length === 0) return true;
      const awaited = names.map((name) => ({
        text: `${name} to catch up`,
        timeoutMs: timeouts.replicationMs,
      }));
      if (waits.update(awaited, performance.now()).length > 0)
        throw new OperatorError(`The changes of the leader have not reached ${names.join(', ')}`, [
          'employee-gateway topology shows the replication; then release again',
        ]);
      await nodes.pause();
      if (!shards.every(hasSameLeader)) return false;
    }
  }

  /** Resolves to the reachable nodes that lack the position. */
  async #findLagging({ replicaSet }: Shard, position: unknown): Promise<readonly string[]> {
    const { nodes } = this.#options;
    const call = {
      step: 'release.wait_for_position',
      argument: position,
      withinMs: positionTimeoutMs,
    } as const;
    const lagging: string[] = [];
    for (const { name } of replicaSet.view.nodes) {
      const result = await nodes.briefly(name, call);
      if (result === undefined && nodes.isReachable(name)) lagging.push(name);
    }
    return lagging;
  }

  /** Reloads the reachable nodes that have not read the file, or have restarted with another one. */
  async #reloadNodes(): Promise<void> {
    const { nodes, hash } = this.#options;
    for (const { name, reach, status } of nodesOf(nodes.shards)) {
      const isStatusNewer = performance.now() > (this.#reloadedAt.get(name) ?? 0) + statusDelayMs;
      if (reach === 'reachable' && isStatusNewer && status?.declaration?.hash !== hash)
        this.#reloadedAt.delete(name);
    }
    const leaders = nodes.shards.all.map(({ replicaSet }) => replicaSet.view.leader);
    // The leaders last: nothing changes unless the other hosts have the file.
    const isLeader = (name: string) => Number(leaders.includes(name));
    for (const name of this.outdated.toSorted((a, b) => isLeader(a) - isLeader(b))) await this.#reload(name);
  }

  async #reload(name: string): Promise<void> {
    const { nodes, hash } = this.#options;
    const loaded = await nodes.briefly(name, { step: 'release.reload', withinMs: reloadTimeoutMs });
    if (loaded === hash) this.#reloadedAt.set(name, performance.now());
    else if (typeof loaded === 'string')
      throw new OperatorError(`${name} has read the declaration ${loaded}, not ${hash}`, [
        'put this config.yaml on its host, and release it again',
      ]);
  }

  async #readProgress(shard: Shard): Promise<Progress> {
    const { node, result } = await this.#options.nodes.onLeader(shard, 'release.progress');
    return { ...parseAs(progressFields, result, 'the progress of a release'), leader: node };
  }

  /** Resolves when each leader is done, or has failed, or cannot reach the stage in time. */
  async #waitForStage(stage: number, isDone: (progress: Progress) => boolean): Promise<readonly Progress[]> {
    const { nodes, hash } = this.#options;
    const giveUpAt = performance.now() + stageTimeoutMs;
    const isEnsured = (progress: Progress) => progress.hash === hash && progress.is_ensured;
    const hasEnded = (progress: Progress) =>
      isEnsured(progress) && (isDone(progress) || progress.remaining.some((step) => step.has_failed));
    for (;;) {
      await this.#reloadNodes();
      const all = await Promise.all(nodes.shards.all.map((shard) => this.#readProgress(shard)));
      const unfinished = all.filter((progress) => !hasEnded(progress));
      if (unfinished.length === 0) return all;
      const held = unfinished.filter((progress) => isEnsured(progress) && progress.stage < stage);
      const expired = this.#waits.update(this.#describeWaits(stage, held), performance.now());
      if (expired.length > 0 && held.length === unfinished.length) return all;
      const outdated = unfinished.find((progress) => progress.hash !== hash);
      if (outdated !== undefined && expired.some(({ text }) => text === describeReload(outdated.leader)))
        throw new OperatorError(`${outdated.leader} leads, but does not read its file`, [
          'see its log, and release again',
        ]);
      if (performance.now() > giveUpAt)
        throw new OperatorError(`${unfinished[0]?.leader} is still changing its spaces`, [
          'employee-gateway check shows its problems',
        ]);
      await nodes.pause();
    }
  }

  /** What keeps the leaders `held` from a stage. */
  #describeWaits(stage: number, held: readonly Progress[]): readonly Wait[] {
    const names = nodesOf(this.#options.nodes.shards).map(({ name }) => name);
    const causes = [
      ...this.#waitsForNodes(names),
      ...(stage === stages.allAgree ? this.#waitsForGateways() : []),
    ];
    if (causes.length > 0) return causes;
    const timeoutMs = this.#options.timeouts.agreementMs;
    return held.map(({ leader }) => ({ text: `${leader} to see that all nodes have the file`, timeoutMs }));
  }

  #waitsForNodes(names: readonly string[]): readonly Wait[] {
    const { nodes, timeouts } = this.#options;
    return names.flatMap((name) => {
      if (!nodes.isReachable(name))
        return { text: `${name}, which is unreachable`, timeoutMs: timeouts.absenceMs };
      return this.#reloadedAt.has(name)
        ? []
        : { text: describeReload(name), timeoutMs: timeouts.agreementMs };
    });
  }

  #waitsForGateways(): readonly Wait[] {
    const timeoutMs = this.#options.timeouts.agreementMs;
    return this.#otherGateways().map((other) => ({
      text: `the gateways that have the declaration ${other}`,
      timeoutMs,
    }));
  }

  /** The hashes of the other declarations that gateways still serve. */
  #otherGateways(): readonly string[] {
    const { nodes, hash } = this.#options;
    const statuses = nodesOf(nodes.shards).flatMap(
      ({ reach, status }) => (reach === 'reachable' && status?.declaration) || [],
    );
    const served = statuses.flatMap((status) =>
      status.hasGateways === true ? [status.hash, ...status.ofGateways] : status.ofGateways,
    );
    return [...new Set(served)].filter((other) => other !== hash);
  }

  async #waitForGateways(): Promise<void> {
    while (this.#isWaiting(this.#waitsForGateways())) await this.#options.nodes.pause();
  }

  /** No step needs these nodes and gateways any more, but they have yet to read the file. */
  async #waitForStragglers(): Promise<void> {
    for (;;) {
      await this.#reloadNodes();
      if (!this.#isWaiting([...this.#waitsForNodes(this.outdated), ...this.#waitsForGateways()])) return;
      await this.#options.nodes.pause();
    }
  }

  /** True until all waits have ended or timed out. */
  #isWaiting(waits: readonly Wait[]): boolean {
    return this.#waits.update(waits, performance.now()).length < waits.length;
  }
}
