import { z } from 'zod';
import type { GraphQLClient } from '../../testkit/graphql-client.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Transfer } from '../checks/check-restores.js';

/* The workload of --archive. Each transfer moves 1 from one vault to the other, and adds a receipt, so a restored state shows which it has. */

const clientCount = 4;
const pauseMs = 20;
/** Longer than the deadline of the gateway. */
const responseTimeoutMs = 15_000;
const writesTimeoutMs = 30_000;

const key = { name: 'id', type: 'unsigned' };
export const ledgerSpaces = {
  vaults: { fields: [key, { name: 'balance', type: 'integer' }], rows: [1, 2].map((id) => [id, 0]) },
  receipts: { fields: [key, { name: 'number', type: 'unsigned' }] },
};

const transferMutation = `mutation ($receipt: AddReceiptInput!) @transaction {
  from: updateVault(input: { id: 1, increment: { balance: -1 } }) { __typename }
  to: updateVault(input: { id: 2, increment: { balance: 1 } }) { __typename }
  addReceipt(input: $receipt) { __typename }
}`;

/** A Lua expression whose value fits `storedLedgerSchema`. */
export const ledgerExpression = `{
  withdrawn = 0 - box.space.vaults:get(1)[2],
  deposited = box.space.vaults:get(2)[2],
  numbers = box.space.receipts:pairs():map(function(row) return row[2] end):totable(),
}`;
export const storedLedgerSchema = z.object({
  withdrawn: z.number(),
  deposited: z.number(),
  numbers: z.array(z.number()),
});

/** Sends transfers, without retries, and records their times. The cluster must have `ledgerSpaces`. */
export class LedgerClients {
  readonly #client: GraphQLClient;
  readonly #transfers: Transfer[] = [];
  readonly #stopped = new AbortController();
  #running: readonly Promise<void>[] = [];
  #acknowledgedCount = 0;

  constructor(client: GraphQLClient) {
    this.#client = client;
  }

  get transfers(): readonly Transfer[] {
    return this.#transfers;
  }

  start(): void {
    const runClient = () => repeatUntilAborted(this.#stopped.signal, pauseMs, () => this.#transfer());
    this.#running = Array.from({ length: clientCount }, runClient);
  }

  /** Rejects unless `count` more transfers are acknowledged in time. */
  async waitForTransfers(count: number): Promise<void> {
    const wanted = this.#acknowledgedCount + count;
    await waitFor('transfers are acknowledged', () => this.#acknowledgedCount >= wanted, {
      timeoutMs: writesTimeoutMs,
    });
  }

  /** Resolves when each transfer in flight has its response. Idempotent. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await Promise.all(this.#running);
  }

  async #transfer(): Promise<void> {
    const number = this.#transfers.length;
    const transfer = { number, beganAt: Date.now(), acknowledgedAt: null };
    this.#transfers.push(transfer);

    const signal = AbortSignal.timeout(responseTimeoutMs);
    const result = await this.#client.ask({
      query: transferMutation,
      variables: { receipt: { number } },
      signal,
    });
    if (result.kind !== 'data') return;
    this.#transfers[number] = { ...transfer, acknowledgedAt: Date.now() };
    this.#acknowledgedCount += 1;
  }
}
