import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { createTimeoutSignal } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import { explainNotWritable } from '../replicaset/view.js';
import { listAllNodes, type ObservedShards } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import { hasExceededSlice, NodeError, type NodeErrorCode } from '../tarantool/errors.js';
import { prepareStepCall, StepRefusedError, type StepCall } from './steps/step-protocol.js';
import type { NodeStepArguments, NodeStepName, NodeStepResult } from './steps/step-table.js';
import { WaitTracker } from './waits.js';

/** Evaluates a Lua expression on a node, with the privileges of an operator. Resolves to output that contains its value. */
export type EvaluateOnNode = (node: string, expression: string, signal: AbortSignal) => Promise<string>;

/** The default wait for a leader, which is longer than two elections. */
const defaultTimeoutMs = 15_000;
const retryDelayMs = 100;
/**
 * How often a new leader restarts the timeout of a step. A long step can meet several failovers. But if this many leaders have failed
 * to complete it, the step itself probably causes the failovers.
 */
const maxTimeoutRestarts = 10;

export interface NodeStepsOptions {
  readonly evaluate: EvaluateOnNode;
  readonly signal: AbortSignal;
  /** How long a step waits for a leader, or for a node that accepts it. */
  readonly timeoutMs?: number;
  /** Tells the operator what a command waits for. */
  readonly report?: (text: string) => void;
}

/** The outcome of one call. A step that is not done was interrupted, and can be repeated. */
type Attempt<Result> =
  | { readonly isDone: true; readonly result: Result }
  | { readonly isDone: false; readonly reasons: readonly string[]; readonly waitsForIndex?: boolean };

type Shard = ObservedShards['all'][number];

/**
 * Runs steps on the nodes of a cluster, and handles failovers and lost connections. A step is a Lua function that does a part of a
 * command: steps/step-table.ts lists them. All methods reject with OperatorError, or with the reason of the signal.
 */
export class NodeSteps {
  readonly shards: ObservedShards;
  readonly signal: AbortSignal;
  readonly #options: NodeStepsOptions;
  readonly #timeoutMs: number;

  constructor(shards: ObservedShards, options: NodeStepsOptions) {
    this.shards = shards;
    this.signal = options.signal;
    // Each running call listens to the signal.
    setMaxListeners(0, options.signal);
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? defaultTimeoutMs;
  }

  withTimeout(timeoutMs: number): NodeSteps {
    return new NodeSteps(this.shards, { ...this.#options, timeoutMs });
  }

  /** Returns steps that also end when `signal` aborts. */
  withSignal(signal: AbortSignal): NodeSteps {
    return new NodeSteps(this.shards, { ...this.#options, signal: AbortSignal.any([this.signal, signal]) });
  }

  /** Returns steps before each of which the node runs these Lua statements. */
  withPreamble(statements: string): NodeSteps {
    const evaluate: EvaluateOnNode = (node, expression, signal) =>
      this.#options.evaluate(node, `(function() ${statements} return ${expression} end)()`, signal);
    return new NodeSteps(this.shards, { ...this.#options, evaluate });
  }

  /** Creates a tracker that reports long waits to the operator. */
  createWaitTracker(): WaitTracker {
    return new WaitTracker((text) => this.#options.report?.(text));
  }

  isReachable(name: string): boolean {
    return listAllNodes(this.shards).some((node) => node.name === name && node.reach === 'reachable');
  }

  /** Tries a step once. Resolves to undefined if the node is unreachable, or if a fault or a failover interrupts the step. */
  async tryOnNode<Name extends NodeStepName>(
    node: string,
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<NodeStepResult<Name> | undefined> {
    const attempt = await this.#attempt(node, prepareStepCall(step, ...args));
    return attempt.isDone ? attempt.result : undefined;
  }

  /** Works like `tryOnNode`, and also resolves to undefined if the node has not replied within `timeoutMs`. */
  async tryWithTimeout<Name extends NodeStepName>(
    { node, timeoutMs }: { node: string; timeoutMs: number },
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<NodeStepResult<Name> | undefined> {
    const attempt = await this.#attempt(node, prepareStepCall(step, ...args), createTimeoutSignal(timeoutMs));
    return attempt.isDone ? attempt.result : undefined;
  }

  /**
   * Works like `tryOnNode`, but ignores the status polls, which take a node for unreachable after a second of silence. Waits for the
   * reply until the connection fails or `abandon` aborts.
   */
  async tryDespiteSilence<Name extends NodeStepName>(
    { node, abandon }: { node: string; abandon: AbortSignal },
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<NodeStepResult<Name> | undefined> {
    const attempt = await this.#call(node, prepareStepCall(step, ...args), [abandon]);
    return attempt.isDone ? attempt.result : undefined;
  }

  /** Runs a step on the leader of a shard. If that node fails or is deposed, repeats the step on the next leader. */
  async runOnLeader<Name extends NodeStepName>(
    shard: Shard,
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<{ node: string; result: NodeStepResult<Name>; isRepeated: boolean }> {
    const call = prepareStepCall(step, ...args);
    const waits = this.createWaitTracker();
    const wait = { text: `a leader of ${shard.name}`, timeoutMs: this.#timeoutMs };
    const triedTerms = new Set<number>();
    let lastReasons: readonly string[] = ['it does not accept writes'];
    let waitsForIndex = false;

    for (;;) {
      const { leader, term } = shard.replicaSet.view;
      if (leader !== null) {
        const attempt = await this.#attemptUntilReplaced(shard, leader, call);
        if (attempt.isDone) return { node: leader, result: attempt.result, isRepeated: triedTerms.size > 0 };

        lastReasons = attempt.reasons;
        waitsForIndex = attempt.waitsForIndex === true;
        // The timeout restarts at the first failure of each new leader.
        const isNewLeader = !triedTerms.has(term);
        if (isNewLeader && triedTerms.size < maxTimeoutRestarts) waits.reset();
        triedTerms.add(term);
      }

      const timedOut = waits.update([wait], performance.now());
      if (timedOut.length > 0 && waitsForIndex)
        throw new OperatorError('Repeat this command when the index is built', lastReasons);
      if (timedOut.length > 0 && leader !== null && lastReasons.some(hasExceededSlice))
        throw new OperatorError(`${leader} is too busy for this command`, [
          ...lastReasons,
          'try again later',
        ]);
      if (timedOut.length > 0) throw createNoLeaderError(shard, lastReasons);
      await this.pause();
    }
  }

  /** Waits for the time between two attempts. */
  async pause(): Promise<void> {
    await delay(retryDelayMs, undefined, { signal: this.signal });
  }

  /**
   * Calls a leader, and stops waiting for its reply when another node leads. A leader that is cut off from its peers, or whose disk
   * hangs, stays reachable and never completes a commit.
   */
  async #attemptUntilReplaced<Result>(
    { replicaSet }: Shard,
    node: string,
    call: StepCall<Result>,
  ): Promise<Attempt<Result>> {
    const replaced = new AbortController();
    const stopWatching = replicaSet.onView(() => {
      const { leader } = replicaSet.view;
      if (leader !== null && leader !== node) replaced.abort();
    });
    try {
      return await this.#attempt(node, call, replaced.signal);
    } finally {
      stopWatching();
    }
  }

  /** Calls a node once. Stops waiting if the node becomes unreachable or `abandon` aborts; the node can still complete the step. */
  async #attempt<Result>(
    node: string,
    call: StepCall<Result>,
    abandon?: AbortSignal,
  ): Promise<Attempt<Result>> {
    if (!this.isReachable(node)) return { isDone: false, reasons: [`${node} is unreachable`] };

    const unreachable = new AbortController();
    const stopWatching = attachToShards(this.shards, ({ replicaSet }) =>
      replicaSet.onView(() => {
        if (!this.isReachable(node)) unreachable.abort();
      }),
    );
    const signals = abandon === undefined ? [unreachable.signal] : [unreachable.signal, abandon];
    try {
      return await this.#call(node, call, signals);
    } finally {
      stopWatching();
    }
  }

  /** Calls a node once. Stops waiting if one of `abandonSignals` aborts. */
  async #call<Result>(
    node: string,
    call: StepCall<Result>,
    abandonSignals: readonly AbortSignal[],
  ): Promise<Attempt<Result>> {
    const abandoned = new AbortController();
    const abandonCall = () => abandoned.abort();
    // AbortSignal.any() would leave a reference in the signal of the command for each call, and `archive` makes millions of calls.
    const signals = [this.signal, ...abandonSignals];
    for (const signal of signals) signal.addEventListener('abort', abandonCall);
    if (signals.some(({ aborted }) => aborted)) abandonCall();

    try {
      const output = await this.#options.evaluate(node, call.expression, abandoned.signal);
      return { isDone: true, result: call.parseOutput(node, output) };
    } catch (error) {
      this.signal.throwIfAborted();
      if (error instanceof StepRefusedError && error.code === 'CONSTRAINT_PENDING')
        return { isDone: false, reasons: error.problems, waitsForIndex: true };
      if (error instanceof OperatorError && canRepeatAfter(error))
        return { isDone: false, reasons: error.problems };
      if (error instanceof StepRefusedError) throw error;

      // Any other error is final, unless the call was abandoned. The node can have died just now, so the pause first gives the
      // status polls time to find it unreachable.
      await this.pause();
      if (!abandoned.signal.aborted && this.isReachable(node)) throw error;
      return { isDone: false, reasons: [`${node} does not reply`] };
    } finally {
      for (const signal of signals) signal.removeEventListener('abort', abandonCall);
    }
  }
}

const connectionFailures: ReadonlySet<NodeErrorCode> = new Set([
  'NOT_CONNECTED',
  'CONNECTION_LOST',
  'TIMEOUT',
]);

function canRepeatAfter(error: OperatorError): boolean {
  if (error.problems.some(hasExceededSlice)) return true;
  if (error instanceof StepRefusedError) return error.isTransient;
  return error.cause instanceof NodeError && connectionFailures.has(error.cause.code);
}

/** Explains the failure by the state of the replica set, or by the last attempt if that state looks healthy. */
function createNoLeaderError(shard: Shard, lastReasons: readonly string[]): OperatorError {
  const explanation = explainNotWritable(shard.replicaSet.view);
  const reasons = explanation === null ? lastReasons : [explanation];
  return new OperatorError(`${shard.name} has no leader`, [...reasons, 'see NoLeader in docs/runbook.md']);
}
