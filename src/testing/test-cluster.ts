import { createTimeoutSignal } from '../base/clock.js';
import { getErrorMessage, OperatorError } from '../base/errors.js';
import type { LocalNodes } from '../local/local-nodes.js';
import { getConsoleSocketPath, getNodeDirectory } from '../node-setup/node-command.js';
import { evaluateInConsole, createConsoleEvaluator } from '../local/node-console.js';
import { prepareStepCall, type StepCall } from '../admin/steps/step-protocol.js';
import { type ReplicaSetObserver, waitForView } from '../replicaset/replica-set.js';
import { explainNotWritable, isSetUp, type NodeView, type ReplicaSetView } from '../replicaset/view.js';
import { type ObservedShards, findLeaderStatus, listAllNodes } from '../shards/observed-shards.js';
import { restoreRowsScript, saveRowsScript } from './reset-scripts.js';

/** The time limit for each wait. An election takes a second, or several seconds on a busy machine. */
const timeoutMs = 30_000;
/** With fewer nodes, no majority remains after the leader is killed. */
const minNodesForFailover = 3;

/** Matches what Tarantool's console prints around a result: everything up to the YAML item, and the closing `...`. */
const consoleFramePattern = /^[^]*?---\n- |\n\.\.\.\n$/g;

/** Returns a Lua expression of one line for any string. */
const toLuaString = (text: string): string => `('${Buffer.from(text).toString('hex')}'):fromhex()`;

interface ScriptCall {
  readonly script: string;
  /** The only argument of the script. */
  readonly input: unknown;
}

/**
 * Resets the data of the local Tarantool nodes of a test, and causes failovers. A view is what the gateway currently knows about a
 * replica set. Call one method at a time. All methods reject with OperatorError.
 */
export class TestCluster {
  constructor(
    private readonly nodes: LocalNodes,
    private readonly shards: ObservedShards,
    private readonly dataDir: string,
  ) {}

  /** Waits for the migrations, and copies the rows for `reset`. */
  async save(): Promise<void> {
    // No shard is copied while another shard can still send buckets to it.
    for (const { replicaSet } of this.shards.all) await this.#waitForStableLeader(replicaSet);
    await this.runOnLeaders(saveRowsScript);
  }

  /** Restores the rows that `save` has copied. */
  reset(): Promise<void> {
    return this.runOnLeaders(restoreRowsScript);
  }

  /** Kills the leader of a shard, and restarts it after the election. Resolves to its name when it follows the new leader. */
  async killLeader(shardName: string | undefined): Promise<string> {
    const replicaSet = this.#findReplicaSet(shardName);
    if (replicaSet.view.nodes.length < minNodesForFailover)
      throw new OperatorError('Cannot kill the leader', ['a failover needs a replica set of three nodes']);

    const oldLeader = await this.#waitForStableLeader(replicaSet);
    this.nodes.process(oldLeader)?.signal('SIGKILL');
    try {
      await this.#waitFor(replicaSet, ({ leader }) => leader !== null && leader !== oldLeader);
    } finally {
      await this.nodes.process(oldLeader)?.exited;
      await this.nodes.start([oldLeader]);
    }

    await this.#waitForStableLeader(replicaSet);
    return oldLeader;
  }

  /** Returns the replica set of the named shard, or of the first shard if no name is given. */
  #findReplicaSet(shardName: string | undefined): ReplicaSetObserver {
    const shards = this.shards.all;
    const shard = shardName == null ? shards[0] : shards.find(({ name }) => name === shardName);
    if (shard !== undefined) return shard.replicaSet;

    const knownNames = shards.map(({ name }) => name).join(', ');
    throw new OperatorError(`Unknown shard ${shardName}`, [`use ${knownNames}`]);
  }

  /** Runs a Lua script on each leader. Resolves when all nodes have the changes, because a test can read from any node. */
  async runOnLeaders(script: string, input: unknown = null): Promise<void> {
    for (const { replicaSet } of this.shards.all) {
      const leader = await this.#waitForStableLeader(replicaSet);
      const signal = createTimeoutSignal(timeoutMs);
      await this.#waitForMigrations(leader, signal);
      await this.#runScript(leader, { script, input }, signal);

      // This step also returns the leader's replication position, which now includes the changes of the script.
      const position = await this.#runStep(leader, prepareStepCall('release.wait_for_schema'), signal);
      for (const { name } of replicaSet.view.nodes) {
        await this.#runStep(name, prepareStepCall('release.wait_for_position', position), signal);
      }
    }
  }

  /** Runs a Lua script that writes nothing on every node. */
  async runOnAllNodes(script: string, input: unknown): Promise<void> {
    const signal = createTimeoutSignal(timeoutMs);
    for (const { name } of listAllNodes(this.shards)) await this.#runScript(name, { script, input }, signal);
  }

  async #waitForMigrations(leader: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#runStep(leader, prepareStepCall('release.wait_for_schema'), signal);
    } catch (error) {
      // Only the log of the node says why a migration has failed.
      const logLines = await this.nodes.process(leader)?.lastLogLines();
      throw new OperatorError(`${getErrorMessage(error)}\n${logLines}`, []);
    }
  }

  /** Calls a step, one of the administrative Lua functions of a node, through the node's console. */
  async #runStep<Result>(node: string, call: StepCall<Result>, signal: AbortSignal): Promise<Result> {
    const evaluateOnNode = createConsoleEvaluator(this.dataDir);
    const output = await evaluateOnNode(node, call.expression, signal);
    return call.parseOutput(node, output);
  }

  async #runScript(node: string, { script, input }: ScriptCall, signal: AbortSignal): Promise<void> {
    // The console reads a single line, so the script is sent in hex. The rollback ends the transaction of a failed script.
    const line = [
      `local input = require('json').decode(${toLuaString(JSON.stringify(input))})`,
      `local ok, err = pcall(loadstring(${toLuaString(script)}, 'test'), input)`,
      'box.rollback()',
      "return ok and 'finished' or tostring(err)",
    ].join(' ');

    const path = getConsoleSocketPath(getNodeDirectory(this.dataDir, node));
    const output = await evaluateInConsole(line, { path, signal });
    const hasFinished = /^- finished$/m.test(output);
    if (hasFinished) return;

    const luaError = output.replace(consoleFramePattern, '');
    throw new OperatorError(`${node} cannot prepare its data for the test`, [luaError]);
  }

  /** Resolves to the name of the leader when all other nodes follow it, and the shard has its share of the buckets. */
  async #waitForStableLeader(replicaSet: ReplicaSetObserver): Promise<string> {
    const stableView = await this.#waitFor(replicaSet, (view) => {
      const { leader, nodes } = view;
      if (leader === null) return false;
      return nodes.every((node) => this.#isNodeReady(node, leader)) && hasFinishedRebalancing(view);
    });
    return stableView.leader ?? '';
  }

  #isNodeReady(node: NodeView, leader: string): boolean {
    const { name, status } = node;
    // After a restart, the view can still have the status of the killed process.
    const isCurrentProcess = status?.pid === this.nodes.pids.get(name);
    if (!isSetUp(node) || !isCurrentProcess) return false;
    if (name === leader) return true;

    const links = status?.replication ?? [];
    return links.some(({ peer, upstream }) => peer === leader && upstream?.status === 'follow');
  }

  #waitFor(replicaSet: ReplicaSetObserver, condition: (view: ReplicaSetView) => boolean) {
    return waitForView(replicaSet, condition, createTimeoutSignal(timeoutMs)).catch(() => {
      throw new OperatorError(`The nodes are not ready after ${timeoutMs / 1000} s`, [
        explainNotWritable(replicaSet.view) ?? 'a node does not follow the leader, or buckets still move',
      ]);
    });
  }
}

/** True if a shard has its target number of buckets, and no bucket is moving. Always true without sharding. */
function hasFinishedRebalancing(view: ReplicaSetView): boolean {
  const buckets = findLeaderStatus(view)?.buckets;
  if (buckets === undefined) return true;
  const { active, target, sending, receiving, garbage } = buckets;
  return active === target && sending + receiving + garbage === 0;
}
