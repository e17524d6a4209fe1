import { setTimeout as delay } from 'node:timers/promises';
import { timeoutSignal } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import { explainNotWritable } from '../replicaset/view.js';
import { nodesOf, type ObservedShards } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import { NodeError, type NodeErrorCode } from '../tarantool/errors.js';
import { Waits } from './waits.js';

/** A module of records/operator, and one of its functions. */
export type Step = `${string}.${string}`;

/** Evaluates a Lua expression on a node, as an operator: the gateway's user may not. Resolves to a text that has its value. */
export type Evaluate = (node: string, expression: string, signal: AbortSignal) => Promise<string>;

/** The node has run the step, and that has failed. */
export class StepRefusedError extends OperatorError {}

/** The step has failed by a change of the leader or by a conflict, and can be repeated. */
class StepInterruptedError extends StepRefusedError {}

/** The reply of operator/steps.lua. */
interface StepReply {
  readonly result?: unknown;
  readonly refusal?: string;
  readonly is_transient?: boolean;
}

export const expressionOf = (step: Step, argument: unknown): string =>
  `require('records.operator.steps').run('${step}', '${Buffer.from(JSON.stringify(argument ?? null)).toString('hex')}')`;

/** @throws OperatorError */
export function resultOf(node: string, output: string): unknown {
  const [, reply] = /^(?:- )?reply_([\da-f]+)$/m.exec(output) ?? [];
  if (reply === undefined) throw new OperatorError(`${node} does not answer`, [output]);
  const {
    result,
    refusal,
    is_transient: isTransient,
  }: StepReply = JSON.parse(Buffer.from(reply, 'hex').toString());
  if (refusal === undefined) return result;
  const problems = refusal.split(/(?<!:)\n\s*/);
  // Nodes of version 0.5 tell it only by the text.
  if (isTransient ?? refusal.startsWith('Not the leader'))
    throw new StepInterruptedError(`${node} refuses`, problems);
  throw new StepRefusedError(`${node} refuses`, problems);
}

const connectionFailures: ReadonlySet<NodeErrorCode> = new Set([
  'NOT_CONNECTED',
  'CONNECTION_LOST',
  'TIMEOUT',
]);

function canRepeatAfter(error: unknown): error is OperatorError {
  if (error instanceof StepInterruptedError) return true;
  if (!(error instanceof OperatorError)) return false;
  return error.cause instanceof NodeError && connectionFailures.has(error.cause.code);
}

/** Longer than two elections. */
const defaultTimeoutMs = 15_000;
const retryDelayMs = 100;
/** A long step can meet several failovers. One that this many leaders have failed to complete probably deposes them. */
const maxRenewals = 10;

export interface NodeStepsOptions {
  readonly evaluate: Evaluate;
  readonly signal: AbortSignal;
  /** How long a step waits for a leader, or for a node that accepts it. */
  readonly timeoutMs?: number;
  /** Tells the operator what a command waits for. */
  readonly report?: (text: string) => void;
}

interface Call {
  readonly step: Step;
  readonly argument?: unknown;
  /** Ends the wait for the reply. The node can still complete the step. */
  readonly abandon?: AbortSignal;
}

type Attempt =
  | { readonly isDone: true; readonly result: unknown }
  | { readonly isDone: false; readonly reasons: readonly string[] };

type Shard = ObservedShards['all'][number];

/** Runs steps on the nodes of a cluster. All methods reject with OperatorError, or with the reason of the signal. */
export class NodeSteps {
  readonly shards: ObservedShards;
  readonly signal: AbortSignal;
  readonly #options: NodeStepsOptions;
  readonly #timeoutMs: number;

  constructor(shards: ObservedShards, options: NodeStepsOptions) {
    this.shards = shards;
    this.signal = options.signal;
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? defaultTimeoutMs;
  }

  withTimeout(timeoutMs: number): NodeSteps {
    return new NodeSteps(this.shards, { ...this.#options, timeoutMs });
  }

  /** Creates waits that are reported to the operator. */
  createWaits(): Waits {
    return new Waits((text) => this.#options.report?.(text));
  }

  isReachable(name: string): boolean {
    return nodesOf(this.shards).some((node) => node.name === name && node.reach === 'reachable');
  }

  /** Tries once. Resolves to undefined if the node is unreachable, or if a fault or a failover interrupts the step. */
  async onNode(name: string, step: Step, argument?: unknown): Promise<unknown> {
    const attempt = await this.#attempt(name, { step, argument });
    return attempt.isDone ? attempt.result : undefined;
  }

  /** Like `onNode`, and also resolves to undefined if the node has not replied within `withinMs`. */
  async briefly(name: string, call: { step: Step; argument?: unknown; withinMs: number }): Promise<unknown> {
    const attempt = await this.#attempt(name, {
      ...call,
      abandon: timeoutSignal(call.withinMs),
    });
    return attempt.isDone ? attempt.result : undefined;
  }

  /** Repeats an interrupted step. Resolves when it is done, or when the node is unreachable. */
  async whileReachable(name: string, step: Step): Promise<void> {
    const waits = this.createWaits();
    while (this.isReachable(name)) {
      const attempt = await this.#attempt(name, { step });
      if (attempt.isDone) return;
      const wait = { text: name, timeoutMs: this.#timeoutMs };
      if (waits.update([wait], performance.now()).length > 0)
        throw new OperatorError(`${name} does not complete the command`, attempt.reasons);
      await this.pause();
    }
  }

  /** Repeats the step on the next leader if this one fails or is deposed. */
  async onLeader(shard: Shard, step: Step, argument?: unknown): Promise<{ node: string; result: unknown }> {
    const waits = this.createWaits();
    const wait = { text: `a leader of ${shard.name}`, timeoutMs: this.#timeoutMs };
    const triedTerms = new Set<number>();
    let reasons: readonly string[] = ['it does not accept writes'];
    for (;;) {
      const { leader: node, term } = shard.replicaSet.view;
      if (node !== null) {
        const attempt = await this.#attemptUntilReplaced(shard, node, { step, argument });
        if (attempt.isDone) return { node, result: attempt.result };
        reasons = attempt.reasons;
        // The wait begins again with the failure of each new leader.
        if (!triedTerms.has(term) && triedTerms.size < maxRenewals) waits.update([], performance.now());
        triedTerms.add(term);
      }
      if (waits.update([wait], performance.now()).length > 0) {
        const explanation = explainNotWritable(shard.replicaSet.view);
        throw new OperatorError(`${shard.name} has no leader`, [
          ...(explanation === null ? reasons : [explanation]),
          'see NoLeader in docs/runbook.md',
        ]);
      }
      await this.pause();
    }
  }

  async pause(): Promise<void> {
    await delay(retryDelayMs, undefined, { signal: this.signal });
  }

  /** A leader that is cut off from its peers, or whose disk hangs, stays reachable and never completes a commit. */
  async #attemptUntilReplaced({ replicaSet }: Shard, node: string, call: Call): Promise<Attempt> {
    const replaced = new AbortController();
    const stopWatching = replicaSet.onView(() => {
      const { leader } = replicaSet.view;
      if (leader !== null && leader !== node) replaced.abort();
    });
    try {
      return await this.#attempt(node, { ...call, abandon: replaced.signal });
    } finally {
      stopWatching();
    }
  }

  async #attempt(name: string, { step, argument, abandon }: Call): Promise<Attempt> {
    if (!this.isReachable(name)) return { isDone: false, reasons: [`${name} is unreachable`] };
    // Its status tells, not `require`: a process of version 0.4 would load newer files that have been copied to its host.
    if (nodesOf(this.shards).some((node) => node.name === name && node.status?.declaration === undefined))
      throw new OperatorError(`${name} is too old for this command`, [
        'first restart it with this version of the package: docs/maintenance.md',
      ]);
    const lost = new AbortController();
    const stopWatching = attachToShards(this.shards, ({ replicaSet }) =>
      replicaSet.onView(() => void (this.isReachable(name) || lost.abort())),
    );
    const abandoned = abandon === undefined ? lost.signal : AbortSignal.any([lost.signal, abandon]);
    try {
      const signal = AbortSignal.any([this.signal, abandoned]);
      const output = await this.#options.evaluate(name, expressionOf(step, argument), signal);
      return { isDone: true, result: resultOf(name, output) };
    } catch (error) {
      this.signal.throwIfAborted();
      if (canRepeatAfter(error)) return { isDone: false, reasons: error.problems };
      if (error instanceof StepRefusedError) throw error;
      // A poll notices a lost connection at about the same time.
      await this.pause();
      if (!abandoned.aborted) throw error;
      return { isDone: false, reasons: [`${name} does not reply`] };
    } finally {
      stopWatching();
    }
  }
}
