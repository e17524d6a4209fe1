/* How commands connect to the nodes: to the whole cluster, following its leaders as a gateway does, or briefly to one node. */

import { once } from 'node:events';
import type { Address } from '../base/address.js';
import { systemClock, createTimeoutSignal } from '../base/clock.js';
import { getErrorMessage, OperatorError } from '../base/errors.js';
import type { ClusterDefinition, Login } from '../config/cluster-config.js';
import { ConfigWatcher } from '../config/config-watcher.js';
import type { Configuration } from '../config/configuration.js';
import { type Log, silentLog } from '../observability/log.js';
import { buildPollFields, commandGreeting } from '../records/protocol/declaration.js';
import type { ReplicaSetView } from '../replicaset/view.js';
import { createNodeOpener } from '../select-only/select-only-node.js';
import { getUsedMemory, waitForViews } from '../shards/observed-shards.js';
import { OpenShards } from '../shards/open-shards.js';
import type { NodePhase } from '../tarantool/node.js';
import { NodeError } from '../tarantool/errors.js';
import type { TarantoolNode } from '../tarantool/node.js';
import { sendRequest } from '../tarantool/operations.js';
import { connectToNodeOnce } from './checks/cluster-facts.js';
import type { EvaluateOnNode } from './node-steps.js';
import { installWhereMissing } from './release/installer.js';
import { scaleTimeout } from './waits.js';

export interface ClusterConnectionOptions {
  /**
   * True for a command that reads or writes rows. Like a gateway, it then tells the nodes with each status poll which version of the
   * declared spaces it uses, and installs them on a cluster that has none. Other commands must leave this false: the nodes would count them as gateways, and the release of a new
   * config.yaml would wait for them to switch to that file.
   */
  readonly accessesRows?: boolean;
}

/** The limit of a call, unless the node has much data. The slowest calls read all rows, to plan a release or to write a snapshot. */
const evaluationTimeoutMs = 600_000;

/** Opens connections whose calls the nodes serve even if a release has replaced the rules of the command's file. */
function createCommandOpener(cluster: ClusterDefinition): ReturnType<typeof createNodeOpener> {
  const openNode = createNodeOpener(cluster);
  if (cluster.isSelectOnly) return openNode;

  return (options) => {
    function onPhase(phase: NodePhase): void {
      // If this call fails, so does the connection, and the next one begins anew.
      if (phase.phase === 'ready')
        sendRequest(node, commandGreeting, systemClock.now() + evaluationTimeoutMs).catch(() => {});
      options.onPhase?.(phase);
    }
    const node = openNode({ ...options, onPhase });
    return node;
  };
}

/** The connections of a command to all nodes of config.yaml, as the gateway's Tarantool user. The constructor does not connect. */
export class ClusterConnection {
  readonly configuration: Configuration;
  /** The replica sets. A cluster without sharding has one. */
  readonly shards: OpenShards;
  readonly #accessesRows: boolean;
  #cluster: ClusterDefinition;

  constructor(configuration: Configuration, { accessesRows = false }: ClusterConnectionOptions = {}) {
    const { settings, cluster, login } = configuration;
    this.configuration = configuration;
    this.#accessesRows = accessesRows;
    this.#cluster = cluster;
    this.shards = new OpenShards({
      ...settings,
      ...login,
      cluster,
      createNodeOpener: () => createCommandOpener(cluster),
      pollFields: (node) =>
        accessesRows ? buildPollFields(cluster.spaces, { ...node, isCommand: true }) : {},
      clock: systemClock,
      log: silentLog,
    });
  }

  /** The replica sets and nodes that the connection has now. They change only after `followNodes`. */
  get cluster(): Pick<ClusterDefinition, 'replicaSets' | 'nodes'> {
    return this.#cluster;
  }

  /** For a command that runs for long: follows the shards and nodes of config.yaml. Returns a function that ends this. */
  followNodes(log: Log): () => Promise<void> {
    const { cluster, login, settings } = this.configuration;
    const onNodes = (next: ClusterDefinition) => {
      this.#cluster = next;
      this.shards.changeShards(next.replicaSets);
    };
    const watcher = new ConfigWatcher({ cluster, login, settings, log, onNodes });
    watcher.start();
    return () => watcher.stop();
  }

  /** Begins to connect, runs `work`, and disconnects. */
  async runConnected<T>(work: () => Promise<T>): Promise<T> {
    const installation = { getServed: () => this.configuration.cluster, clock: systemClock, log: silentLog };
    const stopInstalling = this.#accessesRows ? installWhereMissing(this.shards, installation) : undefined;
    try {
      this.shards.start();
      return await work();
    } finally {
      stopInstalling?.();
      await this.shards.stop();
    }
  }

  /** Waits until the observed state of each replica set has met `condition`. Also resolves at the timeout and at the signal. */
  async waitUntil(
    condition: (view: ReplicaSetView) => boolean,
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<void> {
    await waitForViews(this.shards, condition, createTimeoutSignal(timeoutMs, signal)).catch(() => {});
  }

  /**
   * Returns a function that evaluates Lua on a node. The gateway's user lacks that privilege, so each call opens its own connection
   * with `login`, the login of an operator.
   */
  createEvaluator(login: Login): EvaluateOnNode {
    return async (name, expression, signal) => {
      const address = this.#cluster.nodes.find((node) => node.name === name);
      if (address === undefined) throw new Error(`There is no node ${name}`);

      const timeoutMs = scaleTimeout(evaluationTimeoutMs, getUsedMemory(this.shards, name));
      try {
        return await withNodeConnection(address, login, (node) =>
          evaluateLua(node, expression, { signal, timeoutMs }),
        );
      } catch (cause) {
        // A missing privilege has the code NOT_READY.
        const isRefused = cause instanceof NodeError && ['ACCESS_DENIED', 'NOT_READY'].includes(cause.code);
        const asUser = ` as user ${JSON.stringify(login.user)}, who needs the role super`;
        const title = `Cannot call ${name}${isRefused ? asUser : ''}`;
        throw new OperatorError(title, [getErrorMessage(cause)], { cause });
      }
    };
  }
}

/** True if each node is known to be either reachable or unreachable. */
export function hasPolledAllNodes({ nodes }: ReplicaSetView): boolean {
  return nodes.every(({ reach }) => reach !== 'unknown');
}

/** Connects to one node for the duration of `work`. Rejects with NodeError if the first attempt to connect fails. */
export async function withNodeConnection<T>(
  address: Address & { readonly name: string },
  login: Login,
  work: (node: TarantoolNode) => Promise<T>,
): Promise<T> {
  const { node, failure } = await connectToNodeOnce(address, { login, clock: systemClock });
  try {
    if (failure !== null) throw failure;
    return await work(node);
  } finally {
    node.stop();
  }
}

/** Resolves to the string that a Lua expression yields. A call cannot be canceled, so the signal closes the connection. */
async function evaluateLua(
  node: TarantoolNode,
  expression: string,
  { signal, timeoutMs }: { signal: AbortSignal; timeoutMs: number },
): Promise<string> {
  signal.throwIfAborted();
  // Aborting `callEnded` removes the listener from `signal`. `once` then rejects, which is ignored.
  const callEnded = new AbortController();
  once(signal, 'abort', { signal: callEnded.signal }).then(
    () => node.stop(),
    () => {},
  );

  try {
    // `dostring` is Tarantool's function that runs Lua source. `node.call` expects each reply to be a map with a `status`.
    const code = `return {status = 'ok', text = ${expression}}`;
    const reply = await node.call('dostring', [code], systemClock.now() + timeoutMs);
    return String(reply['text']);
  } finally {
    callEnded.abort();
  }
}
