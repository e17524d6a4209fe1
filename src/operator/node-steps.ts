import { setTimeout as delay } from 'node:timers/promises';
import { OperatorError } from '../errors.js';
import { explainNotWritable } from '../replicaset/view.js';
import { nodesOf, type ObservedShards } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';

/** A module of records/operator, and one of its functions. */
export type Step = `${string}.${string}`;

/** Evaluates a Lua expression on a node, as an operator: the gateway's user may not. Resolves to a text that has its value. */
export type Evaluate = (node: string, expression: string, signal: AbortSignal) => Promise<string>;

/** The node has run the step, and that has failed. */
export class StepRefusedError extends OperatorError {}

export const expressionOf = (step: Step, argument: unknown): string =>
  `require('records.operator.steps').run('${step}', '${Buffer.from(JSON.stringify(argument ?? null)).toString('hex')}')`;

/** @throws OperatorError */
export function resultOf(node: string, output: string): unknown {
  const [, reply] = /^(?:- )?reply_([\da-f]+)$/m.exec(output) ?? [];
  if (reply === undefined) throw new OperatorError(`${node} does not answer`, [output]);
  const { result, refusal }: { result?: unknown; refusal?: string } = JSON.parse(
    Buffer.from(reply, 'hex').toString(),
  );
  if (refusal === undefined) return result;
  throw new StepRefusedError(`${node} refuses`, refusal.split(/(?<!:)\n\s*/));
}

/** Longer than two elections. */
const leaderTimeoutMs = 15_000;
const retryDelayMs = 100;

/** Runs steps on the nodes of a cluster. All methods reject with OperatorError, or with the reason of the signal. */
export class NodeSteps {
  readonly shards: ObservedShards;
  readonly signal: AbortSignal;
  readonly #evaluate: Evaluate;

  constructor(shards: ObservedShards, evaluate: Evaluate, signal: AbortSignal) {
    this.shards = shards;
    this.signal = signal;
    this.#evaluate = evaluate;
  }

  isReachable(name: string): boolean {
    return nodesOf(this.shards).some((node) => node.name === name && node.reach === 'reachable');
  }

  /** Resolves to undefined if the node is unreachable, or becomes so. */
  async onNode(name: string, step: Step, argument?: unknown): Promise<unknown> {
    if (!this.isReachable(name)) return undefined;
    // Its status tells, not `require`: a process of version 0.4 would load newer files that have been copied to its host.
    if (nodesOf(this.shards).some((node) => node.name === name && node.status?.declaration === undefined))
      throw new OperatorError(`${name} is too old for this command`, [
        'first restart it with this version of the package: docs/maintenance.md',
      ]);
    const lost = new AbortController();
    const stopWatching = attachToShards(this.shards, ({ replicaSet }) =>
      replicaSet.onView(() => void (this.isReachable(name) || lost.abort())),
    );
    try {
      return resultOf(
        name,
        await this.#evaluate(name, expressionOf(step, argument), AbortSignal.any([this.signal, lost.signal])),
      );
    } catch (error) {
      // A poll notices a lost connection at about the same time.
      if (!(error instanceof StepRefusedError)) await this.pause();
      if (error instanceof StepRefusedError || !lost.signal.aborted) throw error;
      return undefined;
    } finally {
      stopWatching();
    }
  }

  /** Repeats the step on the next leader if this one fails. */
  async onLeader(
    shard: ObservedShards['all'][number],
    step: Step,
    argument?: unknown,
  ): Promise<{ node: string; result: unknown }> {
    let giveUpAt = performance.now() + leaderTimeoutMs;
    for (;;) {
      const node = shard.replicaSet.view.leader;
      if (node !== null) {
        const result = await this.onNode(node, step, argument).catch(unlessDeposed);
        if (result !== undefined) return { node, result };
        if (node !== shard.replicaSet.view.leader) giveUpAt = performance.now() + leaderTimeoutMs;
      }
      if (performance.now() > giveUpAt)
        throw new OperatorError(`${shard.name} has no leader`, [
          explainNotWritable(shard.replicaSet.view) ?? 'it does not accept writes',
          'see NoLeader in docs/runbook.md',
        ]);
      await this.pause();
    }
  }

  async pause(): Promise<void> {
    await delay(retryDelayMs, undefined, { signal: this.signal });
  }
}

function unlessDeposed(error: unknown): undefined {
  if (error instanceof StepRefusedError && error.problems[0]?.startsWith('Not the leader')) return undefined;
  throw error;
}
