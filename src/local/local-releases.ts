import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { isObject } from '../base/json.js';
import { type ClusterDefinition, parseConfig, readConfigText } from '../config/cluster-config.js';
import { compileConfig } from '../config/compiled-config.js';
import { OperatorError } from '../base/errors.js';
import { formatQuantity } from '../base/quantities.js';
import type { ReportProgress } from '../base/terminal.js';
import { NodeSteps } from '../admin/node-steps.js';
import { reloadNodes } from '../admin/nodes/reload.js';
import { readLeaderProgress, reportPlanProgress, waitForChanges } from '../admin/release/leader-progress.js';
import { locatePlanMessages, planRelease, type ReleasePlan, releaseStages } from '../admin/release/plan.js';
import { describeExpiry } from '../admin/release/plan-text.js';
import { Release, storeDeclaration } from '../admin/release/release.js';
import { listUnconfirmed } from '../admin/release/retyped-fields.js';
import { upgradeStoredDeclarations } from '../admin/release/upgrade.js';
import { extendForSpaces } from '../admin/waits.js';
import { getOperationsFolder } from '../extensions/load.js';
import {
  findLeaderStatus,
  getUsedMemory,
  listReplicaSetViews,
  type ObservedShards,
} from '../shards/observed-shards.js';
import { getAppliedConfigPath, writeAppliedConfig } from './applied-config.js';
import { createConsoleEvaluator } from './node-console.js';
import { prefixWithShard, listShardViews } from './shard-reports.js';
import { printSlowProgress } from './slow-progress.js';
import { createMessageLocator } from '../config/message-locations.js';

interface LocalReleasesOptions {
  readonly shards: ObservedShards;
  /** The configuration with which the nodes have started. */
  readonly cluster: ClusterDefinition;
  /** The text of that configuration. */
  readonly text: string;
  readonly dataDir: string;
  /** The fields for which the user has confirmed another type in custom code. */
  readonly confirmedTypes: readonly string[];
  /** Aborted when the process shuts down. */
  readonly signal: AbortSignal;
  /** Prints a warning, or the progress of long work. */
  readonly print: (line: string) => void;
}

const chooseTimeouts = ({ spaces }: ClusterDefinition) => ({
  /** The wait until the leaders see that the gateway has the new configuration, which normally takes two seconds. */
  agreementMs: extendForSpaces(10_000, spaces),
  /** The wait until the followers have the changes of their leader. */
  replicationMs: extendForSpaces(20_000, spaces),
});

const unfinishedStartWarning =
  'The nodes are still applying config.yaml. Until that is done, a new index is not used, and writes that could break a new unique key or reference wait';

/** Reloads the gateway. The function must call `prepareNodes`, and switch to the new configuration only after that call has resolved. */
type ReloadGateway = (prepareNodes: () => Promise<void>) => Promise<void>;

/** Releases config.yaml to the local Tarantool nodes: at the start, and after each save. Calls must not overlap. */
export class LocalReleases {
  /** Runs administrative Lua functions on the nodes. */
  readonly #nodes: NodeSteps;
  readonly #dataDir: string;
  readonly #confirmedTypes: readonly string[];
  readonly #print: (line: string) => void;
  /** Aborted when the nodes first get another configuration than that of their start. */
  readonly #firstSave = new AbortController();
  /** The config.yaml of the start, or of the last successful `applySaved`. */
  #applied: { readonly cluster: ClusterDefinition; readonly text: string };

  constructor({ shards, cluster, text, dataDir, confirmedTypes, signal, print }: LocalReleasesOptions) {
    const evaluate = createConsoleEvaluator(dataDir, (node) => getUsedMemory(shards, node));
    this.#nodes = new NodeSteps(shards, { evaluate, signal });
    this.#dataDir = dataDir;
    this.#confirmedTypes = confirmedTypes;
    this.#print = print;
    this.#applied = { cluster, text };
  }

  /**
   * Stores the declaration with which the gateway starts, unless the leaders have it. Does not wait until they have applied it. Rejects
   * with OperatorError if a release would refuse the file, and then nothing is changed.
   */
  async applyAtStart(): Promise<void> {
    const { cluster, text } = this.#applied;
    const declaration = await compileConfig(cluster);
    const { digest, variant } = declaration.summary;
    const views = listReplicaSetViews(this.#nodes.shards);
    if (views.every((view) => findLeaderStatus(view)?.declaration?.digest === digest)) return;

    await upgradeStoredDeclarations(this.#nodes, cluster);
    const leaders = await readLeaderProgress(this.#nodes);
    const isChanged = leaders.some((leader) => leader.variant !== undefined && leader.variant !== variant);
    if (isChanged) {
      const plan = await this.#plan(cluster, text);
      if (plan.obstacles.length > 0)
        throw new OperatorError(`${cluster.path} cannot be applied to the stored data`, [
          ...plan.obstacles,
          'nothing was changed. Correct the file, or start with the former file to correct the rows',
        ]);
      this.#printWarnings(plan, cluster);
    }
    await storeDeclaration(this.#nodes, declaration);
  }

  /**
   * Applies `cluster`, which was parsed from `text`, to the nodes and the gateway. If the nodes or the gateway
   * refuse the change, restores the previous configuration and rejects with OperatorError.
   */
  async applySaved(cluster: ClusterDefinition, text: string, reloadGateway: ReloadGateway): Promise<void> {
    const previous = this.#applied;
    if (cluster === previous.cluster) {
      // Only the project's code can have changed, which the nodes do not need.
      await reloadGateway(async () => {});
      return;
    }

    // The nodes' copy differs from the last applied file after SIGUSR2 has added a node.
    const textOfNodes = await readConfigText(getAppliedConfigPath(this.#dataDir));
    checkReloadable(cluster.path, [textOfNodes, text]);
    assertLeaders(this.#nodes.shards);
    const plan = await this.#plan(cluster, text, previous.cluster);

    const timeouts = chooseTimeouts(cluster);
    const needsReload = differBeyond('roles.records', cluster.path, [previous.text, text]);
    const giveToNodes = async (configText: string) => {
      await writeAppliedConfig(this.#dataDir, configText);
      if (needsReload) await reloadNodes(this.#nodes, timeouts.agreementMs);
    };
    let needsRestoreOnFailure = false;
    const beforeStoring = async () => {
      needsRestoreOnFailure = true;
      this.#firstSave.abort();
      await giveToNodes(text);
    };
    const restore = async () => {
      await storeDeclaration(this.#nodes, await compileConfig(previous.cluster));
      await giveToNodes(textOfNodes);
    };

    const release = new Release({ nodes: this.#nodes, plan, beforeStoring, timeouts });
    const hasRebuild = plan.steps.some((step) => step.copy_bytes !== undefined);
    const prepareNodes = (onProgress: ReportProgress) =>
      release.begin(hasRebuild ? cancelAtNextSave(onProgress, { path: cluster.path, text }) : onProgress);
    try {
      await reloadGateway(() => this.#showProgress('Preparing the nodes', prepareNodes));
      await this.#showProgress('Switching the gateway', (onProgress) => release.switchGateways(onProgress));
    } catch (error) {
      // The caller reports the original failure, which an error here must not hide.
      if (needsRestoreOnFailure) await restore().catch(() => {});
      throw error;
    }
    this.#applied = { cluster, text };
    this.#printWarnings(plan, cluster);

    // Some steps can run only after the gateway has the new configuration.
    const hasFinalSteps = plan.steps.some(({ stage }) => stage === releaseStages.allAgree);
    const finish = () => this.#showProgress('Completing', (onProgress) => release.finish(onProgress));
    const waitingSteps = hasFinalSteps ? (await finish()).waiting : [];
    for (const step of waitingSteps) this.#print(`Not done yet: ${step}`);
  }

  /**
   * Shows the work on rows that the nodes have begun at their start, for a file that was saved while they were stopped, or for an
   * interrupted release. Resolves when that work ends or a release replaces it. Never rejects: other reports tell of failing nodes.
   */
  async showWorkAtStart(): Promise<void> {
    const nodes = this.#nodes.withSignal(this.#firstSave.signal);
    const wait = (onProgress: ReportProgress) => waitForChanges(nodes, onProgress);
    let hasWarned = false;
    const print = (line: string) => {
      if (!hasWarned) this.#print(unfinishedStartWarning);
      hasWarned = true;
      this.#print(line);
    };
    await printSlowProgress('Preparing the nodes', wait, print).catch(() => {});
  }

  async #plan(cluster: ClusterDefinition, text: string, applied?: ClusterDefinition): Promise<ReleasePlan> {
    const planning = planRelease(this.#nodes, cluster, { applied });
    const planOfLeaders = await this.#showProgress('Checking the stored rows', (onProgress) =>
      reportPlanProgress(planning, { nodes: this.#nodes, onProgress }),
    );
    const retypedFields = existsSync(getOperationsFolder(cluster)) ? planOfLeaders.retypedFields : [];
    const obstacles = [...planOfLeaders.obstacles, ...listUnconfirmed(retypedFields, this.#confirmedTypes)];
    return locatePlanMessages({ ...planOfLeaders, obstacles }, createMessageLocator(text));
  }

  #showProgress<T>(label: string, work: (onProgress: ReportProgress) => Promise<T>): Promise<T> {
    return printSlowProgress(label, work, this.#print);
  }

  #printWarnings(plan: ReleasePlan, cluster: ClusterDefinition): void {
    for (const warning of mergeRepeatedWarnings(listWarnings(plan), cluster.spaces)) this.#print(warning);
  }
}

/** Returns a function that reports as `onProgress` does. It throws once the file has another text, which cancels the rebuild. */
function cancelAtNextSave(
  onProgress: ReportProgress,
  { path, text }: { readonly path: string; readonly text: string },
): ReportProgress {
  let currentText = text;
  return (progress) => {
    if (currentText !== text)
      throw new OperatorError('The rebuild is canceled', ['config.yaml was saved again']);
    // An editor can be replacing the file just now.
    void readConfigText(path).then(
      (read) => (currentText = read),
      () => {},
    );
    onProgress(progress);
  };
}

/** Returns the warnings of a plan, and a line for each change that widens access, changes permissions, or erases data. */
function listWarnings(plan: ReleasePlan): string[] {
  const accessWarnings = plan.widenings.map((line) => `More access: ${line}`);
  const grantLines = plan.grantChanges.map((line) => `Permissions: ${line}`);
  const erasingSteps = plan.steps.filter((step) => step.work === 'erase');
  const erasureWarnings = erasingSteps.map((step) => `ERASES values: ${step.subject}: ${step.text}`);
  const droppingSteps = plan.steps.filter((step) => step.work === 'drop');
  const dropWarnings = droppingSteps.map(
    (step) => `ERASES ${formatQuantity(step.rows, 'row')}: ${step.subject}: ${step.text}`,
  );
  const expiringSteps = plan.steps.filter((step) => step.work === 'expire' && step.rows > 0);
  const expiryWarnings = expiringSteps.map((step) => `expires: ${step.subject} ${describeExpiry(step.rows)}`);
  return [
    ...plan.warnings,
    ...accessWarnings,
    ...grantLines,
    ...erasureWarnings,
    ...dropWarnings,
    ...expiryWarnings,
  ];
}

/** @throws OperatorError if a shard has no leader */
function assertLeaders(shards: ObservedShards): void {
  const leaderlessView = listShardViews(shards).find(({ leader }) => leader === null);
  if (leaderlessView === undefined) return;
  throw new OperatorError(prefixWithShard(leaderlessView.shard, 'There is no leader'), [
    'the change is applied after the next election',
  ]);
}

/**
 * Allows changes only in `roles_cfg`, which has the settings of the application. Tarantool could reload other options too. But it would
 * also accept values with which a node cannot restart, or which break the quorum or the login of the gateway.
 * @throws OperatorError if another option has changed
 */
function checkReloadable(path: string, texts: TwoTexts): void {
  if (!differBeyond('roles_cfg', path, texts)) return;
  throw new OperatorError(`Options outside of roles_cfg have changed in ${path}`, [
    `stop, and start again; a new node also starts with kill -USR2 ${process.pid}`,
  ]);
}

type TwoTexts = readonly [string, string];

/** True if two versions of config.yaml differ in more than the values of this key. */
function differBeyond(key: string, path: string, texts: TwoTexts): boolean {
  const [first, second] = texts.map((text) => omitKey(parseConfig(path, text).document, key));
  return !isDeepStrictEqual(first, second);
}

/** Returns a copy of parsed YAML without a key, also in nested maps. */
function omitKey(scope: unknown, omitted: string): unknown {
  if (!isObject(scope)) return scope;
  const otherEntries = Object.entries(scope).filter(([key]) => key !== omitted);
  return Object.fromEntries(otherEntries.map(([key, value]) => [key, omitKey(value, omitted)]));
}
