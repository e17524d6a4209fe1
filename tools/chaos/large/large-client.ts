import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { GraphQLClient, type GraphQLResult } from '../../testkit/graphql-client.js';
import { buildTransaction, type Step } from './large-writes.js';

/** The codes after which a client repeats its request. Any other error is a defect. */
const passingCodes: ReadonlySet<string> = new Set(['CLUSTER_UNAVAILABLE', 'OUTCOME_UNKNOWN']);
/** Longer than any series of faults without a leader. */
const patienceMs = 90_000;
const retryPauseMs = 200;

const countSchema = z.object({ parts: z.object({ totalCount: z.number() }) });
const importErrorSchema = z.object({
  errors: z.array(z.object({ message: z.string(), extensions: z.object({ code: z.string() }) })).min(1),
});

/** A request has failed in a way that no fault explains, or for too long. */
export class LargeWriteError extends Error {}

/** Repeats each request with its idempotency key until it succeeds. Its methods reject with LargeWriteError. */
export class LargeClient {
  /** The receipts of all acknowledged transactions. */
  readonly receipts: string[] = [];
  repeatedCount = 0;
  readonly #url: string;
  readonly #client: GraphQLClient;

  constructor(url: string) {
    this.#url = url;
    this.#client = new GraphQLClient(url);
  }

  async write(receipt: string, steps: readonly Step[]): Promise<void> {
    const transaction = buildTransaction(receipt, steps);
    await this.#repeat(receipt, (signal) => this.#client.ask({ ...transaction, signal }));
    this.receipts.push(receipt);
  }

  async importParts(idempotencyKey: string, file: string): Promise<void> {
    await this.#repeat(idempotencyKey, async (signal) => {
      const headers = { 'content-type': 'text/csv', 'idempotency-key': idempotencyKey };
      try {
        const response = await fetch(`${this.#url}/import/parts.csv`, {
          method: 'POST',
          headers,
          body: file,
          signal,
        });
        return toImportResult(response.ok, await response.text());
      } catch (error) {
        return { kind: 'unanswered', problem: String(error) };
      }
    });
  }

  async countParts(crateId: number): Promise<number> {
    const query = `{ parts(filter: { crateId: { eq: ${crateId} } }) { totalCount } }`;
    const data = await this.#repeat(`count of crate ${crateId}`, (signal) =>
      this.#client.ask({ query, signal }),
    );
    return countSchema.parse(data).parts.totalCount;
  }

  async #repeat(name: string, send: (signal: AbortSignal) => Promise<GraphQLResult>): Promise<unknown> {
    const signal = AbortSignal.timeout(patienceMs);
    for (;;) {
      const result = await send(signal);
      if (result.kind === 'data') return result.data;
      if (result.kind === 'unanswered')
        throw new LargeWriteError(`${name} got no response: ${result.problem}`);

      const cause = result.problems.find(({ code }) => code !== 'TRANSACTION_ABORTED');
      if (cause === undefined || !passingCodes.has(cause.code))
        throw new LargeWriteError(`${name} got ${cause?.code}: ${cause?.message}`);
      this.repeatedCount += 1;
      await delay(retryPauseMs);
    }
  }
}

function toImportResult(isOk: boolean, body: string): GraphQLResult {
  if (isOk) return { kind: 'data', data: {} };
  const [error] = importErrorSchema.safeParse(JSON.parse(body)).data?.errors ?? [];
  const code = error?.extensions.code ?? 'no error code';
  return { kind: 'refused', code, problems: [{ code, message: error?.message ?? body, extensions: {} }] };
}
