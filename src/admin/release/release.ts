import { randomUUID } from 'node:crypto';
import { OperatorError } from '../../base/errors.js';
import type { ReportProgress } from '../../base/terminal.js';
import type { CompiledDeclaration } from '../../records/declaration/compile.js';
import type { DeclarationId } from '../../records/declaration/variant.js';
import { getUsedMemory, listAllNodes } from '../../shards/observed-shards.js';
import type { GatewayCode } from '../../tarantool/node-status.js';
import type { NodeSteps } from '../node-steps.js';
import { type CommandWait, describeTimeout, WaitTracker } from '../waits.js';
import { findOtherCode, listGatewayCode, listHosts } from './gateway-code.js';
import { describeWork, hasFailedStep, type LeaderProgress, readLeaderProgress } from './leader-progress.js';
import { listOutdatedCallers, type OutdatedCallers } from './outdated-callers.js';
import { releaseStages, type ReleasePlan } from './plan.js';
import { ProcessedRows } from './processed-rows.js';

/*
 * A release applies a changed config.yaml to a running cluster. The code here stores the compiled declaration on each shard, makes the
 * gateways load their files, and polls the progress of the leaders. Each leader changes its spaces by itself, in two stages: most steps
 * run at once, and the rest when all gateways have the file (`allAgree`).
 */

/** How long one call waits for a follower to catch up. Between the calls, the command checks whether the leader has changed. */
const positionTimeoutMs = 3_000;
/** How long a stage may process no row. The limit is long, because Tarantool does not show the progress of a direct build. */
const stageTimeoutMs = 3_600_000;

interface ReleaseTimeouts {
  /** How long to wait for gateways to serve the file, and for a leader to see that all do. */
  readonly agreementMs: number;
  /** How long to wait for a follower to have the changes of its leader. */
  readonly replicationMs: number;
  /** True if `replicationMs` is a total. Otherwise it restarts whenever the data of the follower has grown. */
  readonly isTotal?: boolean;
}

interface ReleaseOptions {
  readonly nodes: NodeSteps;
  readonly plan: ReleasePlan;
  readonly timeouts: ReleaseTimeouts;
  /** The digest of the custom code that the gateways must run. Absent if the caller reloads its own gateway. */
  readonly codeDigest?: string;
  /** Called before the first shard stores the declaration. */
  readonly beforeStoring: () => Promise<void>;
}

/** A gateway that is connected to a leader with another file, and has stopped calling. */
export interface SilentGateway {
  readonly host: string;
  readonly hash: string;
  /** True if the nodes refuse the gateway until it loads the released file. */
  readonly isRefused: boolean;
}

/** What is not done at the end of a release. */
interface ReleaseRemainder extends OutdatedCallers {
  /** The descriptions of the steps that have not run. */
  readonly waiting: readonly string[];
  readonly problems: readonly string[];
  readonly silentGateways: readonly SilentGateway[];
  /** The hosts of the gateways that have not loaded their files for this release. */
  readonly unreloadedHosts: readonly string[];
  /** The gateways that have loaded other custom code than the released one. */
  readonly otherCode: readonly GatewayCode[];
}

/** Makes a declaration the current one of each shard, whose leader then applies it. Rejects with OperatorError. */
export async function storeDeclaration(nodes: NodeSteps, declaration: CompiledDeclaration): Promise<void> {
  for (const shard of nodes.shards.all) await nodes.runOnLeader(shard, 'release.store', declaration);
}

/**
 * Releases a config.yaml that the gateways have on their hosts: call `begin`, `switchGateways` and `finish`, in this order. These methods reject
 * with OperatorError. The operator can then release the same file again, or another file.
 */
export class Release {
  readonly #options: ReleaseOptions;
  readonly #released: DeclarationId;
  readonly #waits: WaitTracker;
  /** The id of the last announcement, which each gateway reports when it has loaded its files. */
  #announcedId: string | undefined;
  /** Takes the progress of the method that is running. */
  #onProgress: ReportProgress | undefined;

  constructor(options: ReleaseOptions) {
    this.#options = options;
    const { hash, summary } = options.plan.declaration;
    this.#released = { hash, variant: summary.variant };
    this.#waits = options.nodes.createWaitTracker();
  }

  /** True if a space gets its first row-level rule. Nodes with that rule would refuse the gateways that still have the former file. */
  get #mustSwitchGatewaysFirst(): boolean {
    return this.#options.plan.spacesWithFirstRule.length > 0;
  }

  /** Resolves when the gateways can switch to the new file. */
  async begin(onProgress?: ReportProgress): Promise<void> {
    this.#onProgress = onProgress;
    const { obstacles } = this.#options.plan;
    if (obstacles.length > 0) throw new OperatorError('This declaration cannot be released', obstacles);
    // The nodes can still refuse this file from an earlier release. The announcement ends that before any gateway has the file.
    if (this.#mustSwitchGatewaysFirst) await this.#announce();
    else await this.#prepareNodes();
  }

  /** Makes the gateways reload. */
  async switchGateways(onProgress?: ReportProgress): Promise<void> {
    this.#onProgress = onProgress;
    if (this.#mustSwitchGatewaysFirst) {
      await this.#waitFor(() => [...this.#listGatewayWaits(), ...this.#listCommandWaits()]);
      await this.#prepareNodes();
    } else {
      await this.#announce();
    }
  }

  /** Announces the release on the leaders. Gateways see the announcement there, and reload. */
  async #announce(): Promise<void> {
    const { nodes } = this.#options;
    const announcement = { id: randomUUID(), ...this.#released };
    for (const shard of nodes.shards.all) await nodes.runOnLeader(shard, 'release.announce', announcement);
    this.#announcedId = announcement.id;
  }

  /** Waits for the steps of the last stage. Resolves to what is not done, and why. */
  async finish(onProgress?: ReportProgress): Promise<ReleaseRemainder> {
    this.#onProgress = onProgress;
    const leaders = await this.#waitForStage(releaseStages.allAgree, (progress) =>
      this.#isComplete(progress),
    );
    // No step may depend on the gateways, but their custom code does.
    await this.#waitFor(() => this.#listGatewayWaits());

    const outdatedCallers = this.#listOutdatedCallers();
    const codeRemainder = this.#compareCode();
    const silentGateways = await this.#retireOthers(leaders, outdatedCallers);

    const remainingSteps = leaders.flatMap(({ remaining }) => remaining);
    return {
      waiting: removeDuplicates(remainingSteps.map(({ text }) => text)),
      problems: removeDuplicates(leaders.flatMap(({ problems }) => problems)),
      silentGateways,
      ...outdatedCallers,
      ...codeRemainder,
    };
  }

  #listOutdatedCallers(): OutdatedCallers {
    return listOutdatedCallers(this.#options.nodes.shards, this.#released);
  }

  #compareCode(): Pick<ReleaseRemainder, 'unreloadedHosts' | 'otherCode'> {
    const { nodes, codeDigest } = this.#options;
    if (codeDigest === undefined) return { unreloadedHosts: [], otherCode: [] };

    const reachableNodes = listAllNodes(nodes.shards).filter(({ reach }) => reach === 'reachable');
    const gateways = listGatewayCode(reachableNodes.flatMap(({ status }) => status ?? []));
    const unreloaded = gateways.filter(
      ({ release }) => release !== undefined && release !== this.#announcedId,
    );
    const reloaded = gateways.filter((gateway) => !unreloaded.includes(gateway));
    return { unreloadedHosts: listHosts(unreloaded), otherCode: findOtherCode(reloaded, codeDigest) };
  }

  /**
   * Makes the nodes refuse the replaced rules, except for those of the gateways that still call. A leader does that by itself only when
   * no command has the former file either. Resolves to the gateways that have missed the release.
   */
  async #retireOthers(
    leaders: readonly LeaderProgress[],
    { gateways }: OutdatedCallers,
  ): Promise<readonly SilentGateway[]> {
    const { nodes } = this.#options;
    const silentGateways = new Map<string, SilentGateway>();
    for (const progress of leaders) {
      const request = { variant: this.#released.variant, in_use: gateways };
      const { result } = await nodes.runOnLeader(progress.shard, 'release.retire_others', request);
      if (result === null) continue;

      // Gateways also read from followers. One that still lags after this wait has no row from after the release.
      await this.#findLaggingNodes({ ...progress, position: result.position });
      for (const { host, hash, is_refused: isRefused } of result.silent_gateways)
        silentGateways.set(`${host} ${hash}`, { host, hash, isRefused });
    }
    return [...silentGateways.values()];
  }

  #isComplete(progress: LeaderProgress): boolean {
    // Operators often restart nodes after a release. Without the snapshot, a node would repeat the rebuild.
    if (progress.is_snapshot_due) return false;
    return !progress.is_changing || this.#isOnlyHeldByCommands(progress);
  }

  /** True if the leader has no step left, and only keeps the former declaration for a running command. */
  #isOnlyHeldByCommands({ remaining }: LeaderProgress): boolean {
    const { gateways, commands } = this.#listOutdatedCallers();
    return remaining.length === 0 && gateways.length === 0 && commands.length > 0;
  }

  /** Stores the declaration, and waits until leaders and followers have the changes that gateways with the new file need. */
  async #prepareNodes(): Promise<void> {
    const { nodes, plan, beforeStoring } = this.#options;
    await beforeStoring();
    await storeDeclaration(nodes, plan.declaration);

    const followerWaits = nodes.createWaitTracker();
    // After a failover, the loop starts again with the new leader. That leader can lack the last writes of the deposed leader, and
    // then the followers would never reach the position that was being waited for.
    let isReplicated = false;
    while (!isReplicated) {
      const leaders = await this.#waitForStage(releaseStages.atOnce, isReadyForGateways);
      const obstacles = leaders.flatMap((progress) => listObstacles(progress, plan));
      if (obstacles.length > 0)
        throw new OperatorError(
          'The nodes have the declaration, but cannot apply it; correct this, or release the former file',
          removeDuplicates(obstacles),
        );
      isReplicated = await this.#waitForFollowers(leaders, followerWaits);
    }
  }

  /**
   * Waits until all reachable followers have the writes of their leaders, because a gateway can read from any follower. Resolves to
   * true then, or to false if a leader changes first.
   */
  async #waitForFollowers(leaders: readonly LeaderProgress[], waits: WaitTracker): Promise<boolean> {
    const { nodes, timeouts } = this.#options;
    const initialTerms = new Map(leaders.map(({ shard }) => [shard, shard.replicaSet.view.term]));
    const isStillLeading = ({ shard, leader }: LeaderProgress) => {
      const { view } = shard.replicaSet;
      return view.term === initialTerms.get(shard) && view.leader === leader;
    };

    for (;;) {
      const laggingByShard = await Promise.all(leaders.map((progress) => this.#findLaggingNodes(progress)));
      const lagging = laggingByShard.flat();
      if (lagging.length === 0) return true;

      const currentWaits = lagging.map((name) => ({
        text: `${name} to catch up`,
        timeoutMs: timeouts.replicationMs,
        progress: timeouts.isTotal ? undefined : getUsedMemory(nodes.shards, name),
      }));
      const timedOut = waits.update(currentWaits, performance.now());
      if (timedOut.length > 0)
        throw new OperatorError(`The changes of the leader have not reached ${lagging.join(', ')}`, [
          'employee-gateway topology shows the replication; then release again',
        ]);

      await nodes.pause();
      if (!leaders.every(isStillLeading)) return false;
    }
  }

  /** Resolves to the reachable nodes of a shard that have not replicated up to the position of its leader. */
  async #findLaggingNodes({ shard, position }: LeaderProgress): Promise<readonly string[]> {
    const { nodes } = this.#options;
    const lagging: string[] = [];
    for (const { name } of shard.replicaSet.view.nodes) {
      const result = await nodes.tryWithTimeout(
        { node: name, timeoutMs: positionTimeoutMs },
        'release.wait_for_position',
        position,
      );
      // The step returns null once the node has the position. Undefined means a timeout or an interrupted call.
      const hasCaughtUp = result !== undefined;
      if (!hasCaughtUp && nodes.isReachable(name)) lagging.push(name);
    }
    return lagging;
  }

  /**
   * Polls the leaders, until each leader is done, has a failed step, or has waited too long for the gateways that the stage
   * needs. Resolves to the last progress of each leader.
   */
  async #waitForStage(
    stage: number,
    isDone: (progress: LeaderProgress) => boolean,
  ): Promise<readonly LeaderProgress[]> {
    const { nodes } = this.#options;
    const processedRows = new ProcessedRows();
    const stageWaits = new WaitTracker();
    // `is_ensured` means that the leader has added all spaces, fields and indexes that it can.
    const hasEnded = (progress: LeaderProgress) =>
      progress.is_ensured && (isDone(progress) || hasFailedStep(progress));

    for (;;) {
      const leaders = await readLeaderProgress(nodes);
      if (leaders.some(({ variant }) => variant !== this.#released.variant))
        throw new OperatorError('Another release has replaced this one', [
          'let it end, and then release the file that should stay',
        ]);
      const unfinished = leaders.filter((progress) => !hasEnded(progress));
      if (unfinished.length === 0) return leaders;

      // A leader is blocked if it is not yet allowed to begin the stage, because it has not seen the file on all gateways.
      const blocked = unfinished.filter((progress) => progress.is_ensured && progress.stage < stage);
      const timedOut = this.#waits.update(this.#listStageWaits(stage, blocked), performance.now());
      // If only blocked leaders are left and the wait is over, their steps stay undone. They run later, without this command.
      const areAllBlocked = blocked.length === unfinished.length;
      if (timedOut.length > 0 && areAllBlocked) return leaders;

      const rowCount = processedRows.record(leaders);
      const work = describeWork(leaders, rowCount);
      if (work !== null) this.#onProgress?.(work);

      const stageWait = { text: 'the stage', timeoutMs: stageTimeoutMs, progress: rowCount };
      const hasStalled = stageWaits.update([stageWait], performance.now()).length > 0;
      if (hasStalled)
        throw new OperatorError(
          `${unfinished[0]?.leader} is still changing its spaces after ${describeTimeout(stageWait)}`,
          ['employee-gateway check shows its problems'],
        );
      await nodes.pause();
    }
  }

  /** Returns what a stage waits for: the gateways without the file, or else the leaders that have yet to notice it. */
  #listStageWaits(stage: number, blockedLeaders: readonly LeaderProgress[]): readonly CommandWait[] {
    if (stage === releaseStages.atOnce) return [];
    const waits = [...this.#listGatewayWaits(), ...this.#listCommandWaits()];
    if (waits.length > 0) return waits;

    const timeoutMs = this.#options.timeouts.agreementMs;
    return blockedLeaders.map(({ leader }) => ({
      text: `${leader} to see that all shards and gateways have the declaration`,
      timeoutMs,
    }));
  }

  #listGatewayWaits(): readonly CommandWait[] {
    const timeoutMs = this.#options.timeouts.agreementMs;
    const hashes = this.#listOutdatedCallers().gateways;
    const texts = hashes.map((hash) => `the gateways that have the declaration ${hash}`);
    // A gateway with another declaration has not loaded its files either.
    if (texts.length === 0 && this.#compareCode().unreloadedHosts.length > 0)
      texts.push('the gateways to load their files');
    return texts.map((text) => ({ text, timeoutMs }));
  }

  #listCommandWaits(): readonly CommandWait[] {
    const timeoutMs = this.#options.timeouts.agreementMs;
    const hashes = this.#listOutdatedCallers().commands;
    return hashes.map((hash) => ({
      text: `the end of a command, such as export, that has the declaration ${hash}`,
      timeoutMs,
    }));
  }

  /** Resolves when there is nothing left to wait for, or when the time of each wait is up. */
  async #waitFor(listWaits: () => readonly CommandWait[]): Promise<void> {
    for (;;) {
      const waits = listWaits();
      const timedOut = this.#waits.update(waits, performance.now());
      if (timedOut.length === waits.length) return;
      await this.#options.nodes.pause();
    }
  }
}

/** True for a step that must be done before gateways serve the new file. */
const isNeededByGateways = (step: { readonly stage: number }) => step.stage === releaseStages.atOnce;

const isReadyForGateways = ({ remaining }: LeaderProgress) => !remaining.some(isNeededByGateways);

/** Returns what keeps gateways from serving the new file. After a failed step, any problem of the leader can be the reason. */
function listObstacles(
  { remaining, problems, obstacles }: LeaderProgress,
  { addedConstraints }: ReleasePlan,
): readonly string[] {
  const hasNeededStepFailed = remaining.some((step) => isNeededByGateways(step) && step.has_failed);
  if (hasNeededStepFailed) return problems;
  // Clients can have written such rows since the plan, as during a rebuild.
  const violations = problems.filter((problem) =>
    addedConstraints.some((start) => problem.startsWith(start)),
  );
  return [...obstacles, ...violations];
}

const removeDuplicates = (texts: readonly string[]) => [...new Set(texts)];
