import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { NodeError } from '../../../tarantool/errors.js';
import type { TarantoolNode } from '../../../tarantool/node.js';
import {
  callComparison,
  ComparisonRefusedError,
  type ComparisonRequest,
  maxLagSeconds,
  type RowRange,
} from './comparison-calls.js';

/** The results of one request by the name of the node, in the order of the nodes. */
export type ByNode<Result> = ReadonlyMap<string, Result>;

/** Why a node is left out of a comparison. */
export interface SkippedNode {
  readonly name: string;
  readonly reason: string;
}

/**
 * Sends each request of a comparison to all nodes of a replica set. A node that fails or lags is left out from then on. The methods
 * reject with ComparisonRefusedError if a node refuses the request, or if no leader logs its mark.
 */
export class ComparedNodes {
  readonly #nodes: Map<string, TarantoolNode>;
  readonly #skipped: SkippedNode[] = [];
  /** Why no further mark is tried. */
  #markProblem: string | null;

  constructor(nodes: readonly TarantoolNode[], { writableCount }: { readonly writableCount: number }) {
    this.#nodes = new Map(nodes.map((node) => [node.name, node]));
    // The writes of a second writable node have no fixed order relative to a mark.
    this.#markProblem = writableCount > 1 ? 'several nodes are writable' : null;
  }

  get names(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  get skipped(): readonly SkippedNode[] {
    return this.#skipped;
  }

  /** Each node reads its data when the request arrives, so a write in flight can make the results differ. */
  async askNow<Result>(request: ComparisonRequest, schema: z.ZodType<Result>): Promise<ByNode<Result>> {
    const calls = [...this.#nodes.values()].map(async (node): Promise<[string, Result][]> => {
      try {
        return [[node.name, await callComparison(node, request, schema)]];
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        this.#skip(node.name, error.message);
        return [];
      }
    });
    return new Map((await Promise.all(calls)).flat());
  }

  /** Each node lists a range, or counts its rows, at the same position of the log. */
  async askAtMark<Result>(range: RowRange | undefined, schema: z.ZodType<Result>): Promise<ByNode<Result>> {
    const id = randomUUID();
    await this.#logMark(id, range);

    const results = new Map<string, Result>();
    for (const [name, result] of await this.askNow({ compare: 'collect', id }, schema.optional())) {
      if (result === undefined) this.#skip(name, `a lag of more than ${maxLagSeconds} s`);
      else results.set(name, result);
    }
    return results;
  }

  /** Asks one node after another, because the leader can change during a comparison. */
  async #logMark(id: string, range: RowRange | undefined): Promise<void> {
    if (this.#markProblem !== null) throw new ComparisonRefusedError(this.#markProblem);

    const refusals = new Set<string>();
    for (const node of this.#nodes.values()) {
      try {
        await callComparison(node, { compare: 'mark', id, range }, z.literal(true));
        return;
      } catch (error) {
        if (error instanceof NodeError && error.code === 'TIMEOUT') {
          this.#markProblem = `${node.name} cannot commit a write`;
          throw new ComparisonRefusedError(this.#markProblem);
        }
        if (!(error instanceof NodeError || error instanceof ComparisonRefusedError)) throw error;
        refusals.add(error.message);
      }
    }
    throw new ComparisonRefusedError(`no compared node accepts a write (${[...refusals].join('; ')})`);
  }

  #skip(name: string, reason: string): void {
    if (this.#nodes.delete(name)) this.#skipped.push({ name, reason });
  }
}
