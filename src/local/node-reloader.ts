import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { isObject } from '../base/json.js';
import { type ClusterDefinition, parseConfig, readConfigText } from '../config/cluster-config.js';
import { OperatorError } from '../base/errors.js';
import { formatQuantity } from '../base/quantities.js';
import type { ReportProgress } from '../base/terminal.js';
import { NodeSteps } from '../admin/node-steps.js';
import { reportPlanProgress, waitForChanges } from '../admin/release/leader-progress.js';
import { locatePlanMessages, planRelease, type ReleasePlan, releaseStages } from '../admin/release/plan.js';
import { describeExpiry } from '../admin/release/plan-text.js';
import { Release } from '../admin/release/release.js';
import { describeRetypedField } from '../admin/release/retyped-fields.js';
import { extendForSpaces } from '../admin/waits.js';
import { getOperationsFolder } from '../extensions/load.js';
import { getUsedMemory, listAllNodes, type ObservedShards } from '../shards/observed-shards.js';
import { getAppliedConfigPath, writeAppliedConfig } from './applied-config.js';
import { createConsoleEvaluator } from './node-console.js';
import { prefixWithShard, listShardViews } from './shard-reports.js';
import { printSlowProgress } from './slow-progress.js';
import { createMessageLocator } from '../config/message-locations.js';

interface NodeReloaderOptions {
  readonly shards: ObservedShards;
  /** The configuration with which the nodes have started. */
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  /** Aborted when the process shuts down. */
  readonly signal: AbortSignal;
  /** Prints a warning, or the progress of long work. */
  readonly print: (line: string) => void;
}

const chooseTimeouts = ({ spaces }: ClusterDefinition) => ({
  /** A release does not wait for a node that is down: `reloadOutdatedNodes` reloads that node later. */
  absenceMs: 0,
  /** The wait until all nodes report the new configuration, which normally takes less than a second. */
  agreementMs: extendForSpaces(10_000, spaces),
  /** The wait until the followers have the changes of their leader. */
  replicationMs: extendForSpaces(20_000, spaces),
});

const unfinishedStartWarning =
  'The nodes are still applying config.yaml. Until that is done, a new index is not used, and writes that could break a new unique key or reference wait';

/** Reloads the gateway. The function must call `reloadNodes`, and switch to the new configuration only after that call has resolved. */
type ReloadGateway = (reloadNodes: () => Promise<void>) => Promise<void>;

/**
 * Applies a saved config.yaml to the running local Tarantool nodes by a release, first to the nodes and then to the gateway. The nodes
 * read the "applied configuration", which is a copy of config.yaml in the data directory. Calls must not overlap.
 */
export class NodeReloader {
  /** Runs administrative Lua functions on the nodes. */
  readonly #nodes: NodeSteps;
  readonly #dataDir: string;
  readonly #print: (line: string) => void;
  /** Aborted when the nodes first get another configuration than that of their start. */
  readonly #firstRelease = new AbortController();
  /** Nodes that have yet to read the applied configuration. */
  #outdatedNodes = new Set<string>();
  /** The config.yaml of the start, or of the last successful `apply`. */
  #appliedCluster: ClusterDefinition;

  constructor({ shards, cluster, dataDir, signal, print }: NodeReloaderOptions) {
    const evaluate = createConsoleEvaluator(dataDir, (node) => getUsedMemory(shards, node));
    this.#nodes = new NodeSteps(shards, { evaluate, signal });
    this.#dataDir = dataDir;
    this.#print = print;
    this.#appliedCluster = cluster;
  }

  /**
   * Applies `cluster`, which was parsed from `text`, to the nodes and the gateway. If the nodes or the gateway
   * refuse the change, restores the previous configuration and rejects with OperatorError.
   */
  async apply(cluster: ClusterDefinition, text: string, reloadGateway: ReloadGateway): Promise<void> {
    if (cluster === this.#appliedCluster) {
      // Only the project's code can have changed, so the nodes need no reload.
      await reloadGateway(async () => {});
      return;
    }

    const previousText = await readConfigText(getAppliedConfigPath(this.#dataDir));
    checkReloadable(cluster.path, { previousText, text });
    assertLeaders(this.#nodes.shards);
    const plan = await this.#plan(cluster, text);

    let needsRestoreOnFailure = false;
    const release = new Release({
      nodes: this.#nodes,
      hash: cluster.declaration.hash,
      variant: cluster.declaration.variant,
      plan,
      beforeReload: async () => {
        needsRestoreOnFailure = true;
        this.#firstRelease.abort();
        await writeAppliedConfig(this.#dataDir, text);
      },
      timeouts: chooseTimeouts(cluster),
    });
    const hasRebuild = plan.steps.some((step) => step.copy_bytes !== undefined);
    const prepareNodes = (onProgress: ReportProgress) =>
      release.begin(hasRebuild ? cancelAtNextSave(onProgress, { path: cluster.path, text }) : onProgress);
    try {
      await reloadGateway(() => this.#showProgress('Preparing the nodes', prepareNodes));
      await this.#showProgress('Switching the gateway', (onProgress) => release.switchGateways(onProgress));
    } catch (error) {
      if (needsRestoreOnFailure) await this.#restore(previousText);
      throw error;
    }
    this.#outdatedNodes = new Set(release.outdatedNodes);
    this.#appliedCluster = cluster;
    for (const warning of mergeRepeatedWarnings(listWarnings(plan), cluster.spaces)) this.#print(warning);
    // A save needs no confirmation: it has written the new types, by which the editor shows the code to adapt.
    const retypedFields = existsSync(getOperationsFolder(cluster)) ? plan.retypedFields : [];
    for (const field of retypedFields) this.#print(describeRetypedField(field));

    // Some steps can run only after all nodes and gateways have the new configuration.
    const hasFinalSteps = plan.steps.some(({ stage }) => stage === releaseStages.allAgree);
    const finish = () => this.#showProgress('Completing', (onProgress) => release.finish(onProgress));
    const waitingSteps = hasFinalSteps ? (await finish()).waiting : [];
    const downNodes = release.outdatedNodes.filter((name) => !this.#nodes.isReachable(name));
    for (const name of downNodes) this.#print(`${name} is down: it gets this change when it runs again`);
    for (const step of waitingSteps) this.#print(`Not done yet: ${step}`);
  }

  /**
   * Shows the work on rows that the nodes have begun at their start, for a file that was saved while they were stopped, or for an
   * interrupted release. Resolves when that work ends or a release replaces it. Never rejects: other reports tell of failing nodes.
   */
  async showWorkAtStart(): Promise<void> {
    const nodes = this.#nodes.withSignal(this.#firstRelease.signal);
    const wait = (onProgress: ReportProgress) => waitForChanges(nodes, onProgress);
    let hasWarned = false;
    const print = (line: string) => {
      if (!hasWarned) this.#print(unfinishedStartWarning);
      hasWarned = true;
      this.#print(line);
    };
    await printSlowProgress('Preparing the nodes', wait, print).catch(() => {});
  }

  /**
   * Resolves to a warning for each field or space whose values the nodes erase, because the config.yaml with which they have started lists
   * it as removed. Rejects with OperatorError.
   */
  async describeErasuresAtStart(): Promise<readonly string[]> {
    const replies = await Promise.all(
      this.#nodes.shards.all.map((shard) => this.#nodes.runOnLeader(shard, 'release.erasures')),
    );
    const fields = replies.flatMap(({ result }) => result);
    const distinctFields = [...new Set(fields)];
    return distinctFields.map((field) => `ERASES values: ${field} is listed as removed`);
  }

  /** Reloads the nodes that missed an `apply` and are reachable now. Each node gets one attempt. Rejects with OperatorError. */
  async reloadOutdatedNodes(): Promise<void> {
    for (const name of this.#outdatedNodes) {
      if (!this.#nodes.isReachable(name)) continue;
      this.#outdatedNodes.delete(name);
      await this.#nodes.runWhileReachable(name, 'release.reload');
    }
  }

  async #plan(cluster: ClusterDefinition, text: string): Promise<ReleasePlan> {
    const planning = planRelease(this.#nodes, cluster, { applied: this.#appliedCluster });
    const planOfLeaders = await this.#showProgress('Checking the stored rows', (onProgress) =>
      reportPlanProgress(planning, { nodes: this.#nodes, onProgress }),
    );
    return locatePlanMessages(planOfLeaders, createMessageLocator(text));
  }

  #showProgress<T>(label: string, work: (onProgress: ReportProgress) => Promise<T>): Promise<T> {
    return printSlowProgress(label, work, this.#print);
  }

  /** Writes an earlier configuration back, and makes all nodes read it. */
  async #restore(text: string): Promise<void> {
    await writeAppliedConfig(this.#dataDir, text);
    this.#outdatedNodes = new Set(listAllNodes(this.#nodes.shards).map(({ name }) => name));
    // The caller reports the original failure, which an error here must not hide.
    await this.reloadOutdatedNodes().catch(() => {});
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
function checkReloadable(path: string, { previousText, text }: { previousText: string; text: string }): void {
  const previousOptions = omitRoleSettings(parseConfig(path, previousText).document);
  const newOptions = omitRoleSettings(parseConfig(path, text).document);
  if (isDeepStrictEqual(previousOptions, newOptions)) return;
  throw new OperatorError(`Options outside of roles_cfg have changed in ${path}`, [
    `stop, and start again; a new node also starts with kill -USR2 ${process.pid}`,
  ]);
}

/** Returns a copy of parsed YAML without the key `roles_cfg`, also in nested maps. */
function omitRoleSettings(scope: unknown): unknown {
  if (!isObject(scope)) return scope;
  const otherEntries = Object.entries(scope).filter(([key]) => key !== 'roles_cfg');
  return Object.fromEntries(otherEntries.map(([key, value]) => [key, omitRoleSettings(value)]));
}
