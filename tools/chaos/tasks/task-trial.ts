import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '../../testkit/random.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Check } from '../checks/check.js';
import type { KilledGateway } from './killed-gateway.js';
import { checkPayments, paymentOperations, paymentStateSchema, readPaymentState } from './payments.js';
import { sendMutation, startTaskProject, type TrialOptions } from './task-project.js';

const clientCount = 4;
const orderPauseMs = 40;
/** The receiver responds slowly, so that each fault meets running tasks. */
const receiverDelayMs = 100;
/** Enough for a lease, and for the backoffs after several failed attempts. */
const drainTimeoutMs = 120_000;

/** Orders payments from two gateways that run tasks, and that are killed and frozen during the faults of the nodes. */
export class TaskTrial {
  readonly #options: TrialOptions;
  readonly #calls = new Map<number, string[]>();
  readonly #ordersEnded = new AbortController();
  readonly #released = new AbortController();
  #gateways: readonly KilledGateway[] = [];
  #clients: Promise<unknown> = Promise.resolve();
  #orderCount = 0;

  constructor(options: TrialOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    const project = {
      name: 'tasks',
      operations: paymentOperations,
      receive: this.#receive.bind(this),
      gatewayCount: 2,
    };
    this.#gateways = await startTaskProject(project, this.#options);
    this.#options.releases.defer(() => this.#released.abort());
    this.#clients = Promise.all(Array.from({ length: clientCount }, () => this.#runClient()));
  }

  /** Disturbs the gateways until `work` settles, and then settles like it. */
  async disturbDuring<T>(work: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const disturbances = this.#gateways.map((gateway, index) =>
      gateway.disturbRepeatedly(new SeededRandom(this.#options.seed + index + 1), ended.signal),
    );
    try {
      return await work;
    } finally {
      ended.abort();
      await Promise.all(disturbances);
    }
  }

  /** For a cluster that has recovered: ends the orders, and waits for their tasks. */
  async finish(): Promise<readonly Check[]> {
    const { cluster } = this.#options;
    this.#ordersEnded.abort();
    const readState = async () =>
      paymentStateSchema.parse(await cluster.evaluate(await cluster.waitForLeader(), readPaymentState));
    let areClientsDone = false;
    void this.#clients.then(() => (areClientsDone = true));
    const isDone = async () => {
      const { tasks, numbers, balances } = await readState();
      return (
        areClientsDone && tasks === 0 && numbers.length >= this.#orderCount && balances[2] === numbers.length
      );
    };
    // The checks report what is left.
    await waitFor('all tasks are complete', isDone, { timeoutMs: drainTimeoutMs }).catch(() => {});

    const count = (key: 'kills' | 'freezes') =>
      this.#gateways.reduce((sum, gateway) => sum + gateway[key], 0);
    const disturbances = `${count('kills')} kills and ${count('freezes')} freezes of gateways`;
    return checkPayments(
      { orderCount: this.#orderCount, calls: this.#calls, disturbances },
      await readState(),
    );
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const [, number, id = ''] = (request.url ?? '').split('/');
    this.#calls.set(Number(number), [...(this.#calls.get(Number(number)) ?? []), id]);
    setTimeout(() => response.end(), receiverDelayMs);
  }

  /** Repeats each order with its idempotency key, on the gateways in turn, until it is acknowledged. */
  async #runClient(): Promise<void> {
    const released = this.#released.signal;
    while (!this.#ordersEnded.signal.aborted && !released.aborted) {
      const number = this.#orderCount;
      this.#orderCount += 1;
      const order = `orderPayment(number: ${number}, idempotencyKey: "payment-${number}")`;
      let isAcknowledged = false;
      for (let turn = number; !isAcknowledged && !released.aborted; turn += 1) {
        isAcknowledged = await sendMutation(this.#gateways[turn % this.#gateways.length]?.url ?? '', order);
        await delay(orderPauseMs);
      }
    }
  }
}
