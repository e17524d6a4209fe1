import { randomUUID } from 'node:crypto';
import type { Outcome } from '../../testkit/history.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

/** `never`: a write of unknown outcome stays so. `twice`: each request is sent two times at once. */
type RetryMode = 'never' | 'until-known' | 'twice';

/** Seldom enough not to saturate the machine. */
const pauseMs = 16;
const readerPauseMs = 12;

export const writerPosition = 'Added';

interface AddedEmployee {
  readonly id: number;
  readonly name: string;
  /** When the addition was acknowledged. */
  readonly at: number;
}

/** Clients that add employees under unique names, and one that reads those that were acknowledged. */
export class Writers {
  readonly #context: ClientContext;
  readonly #acknowledged: AddedEmployee[] = [];
  /** Idempotency keys for which two ids were returned, and acknowledged employees that a read did not find. */
  readonly duplicates: string[] = [];
  readonly missed: string[] = [];
  #reads = 0;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  get acknowledged(): readonly AddedEmployee[] {
    return this.#acknowledged;
  }

  get reads(): number {
    return this.#reads;
  }

  async runWriter(client: string, retryMode: RetryMode): Promise<void> {
    const { api, history, signal } = this.#context;
    let count = 0;
    await repeatUntilAborted(signal, pauseMs, async () => {
      const name = `${client} ${(count += 1)}`;
      const key = randomUUID();
      const write = () => api.add({ name, position: writerPosition, salary: 1 }, key);
      const complete = history.begin(client, { workload: 'add', name });
      const outcome = await this.#send(write, retryMode, name);
      complete(outcome);
      if (outcome.kind === 'ok' && outcome.value !== null)
        this.#acknowledged.push({ id: outcome.value, name, at: performance.now() });
    });
  }

  async runReader(): Promise<void> {
    const { api, signal, random } = this.#context;
    await repeatUntilAborted(signal, readerPauseMs, async () => {
      const employee = this.#acknowledged[Math.floor(random() * this.#acknowledged.length)];
      if (employee === undefined) return;
      const outcome = await api.salaryOf(employee.id, { consistency: 'LEADER' });
      if (outcome.kind !== 'ok') return;
      this.#reads += 1;
      if (outcome.value === null) this.missed.push(employee.name);
    });
  }

  async #send(write: () => Promise<Outcome>, retryMode: RetryMode, name: string): Promise<Outcome> {
    if (retryMode === 'never') return write();
    if (retryMode === 'until-known') return retryUntilKnown(write);
    const [one, other] = await Promise.all([write(), write()]);
    if (one.kind === 'ok' && other.kind === 'ok' && one.value !== other.value)
      this.duplicates.push(`${name} got the ids ${one.value} and ${other.value} for one idempotency key`);
    // Applied by one request is applied; otherwise, unknown for one is unknown.
    const withKind = (kind: Outcome['kind']) => [one, other].find((outcome) => outcome.kind === kind);
    return withKind('ok') ?? withKind('unknown') ?? one;
  }
}
