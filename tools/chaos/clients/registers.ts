import { randomUUID } from 'node:crypto';
import type { Outcome } from '../../testkit/history.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import type { RegisterAction } from '../checks/linearizability.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

/** An employee whose salary several clients read and write. */
interface Register {
  readonly id: number;
  readonly name: string;
  uses: number;
  /** The expected value of the next compare-and-set. */
  lastRead: number;
}

const pauseMs = 15;
const registerCount = 3;
/** A register is replaced after this many operations: the cost of the check grows faster than the history. */
const maxUses = 300;

export const registerPosition = 'Register';

/** Registers that clients share. Each value is written once, so that a read identifies its write. */
export class Registers {
  /** The first value of each register, by name. */
  readonly initials = new Map<string, number>();
  readonly #context: ClientContext;
  readonly #current: (Promise<Register | null> | null)[] = Array.from({ length: registerCount }, () => null);
  #lastValue = 0;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  async runClient(client: string): Promise<void> {
    const { signal, random, history } = this.#context;
    await repeatUntilAborted(signal, pauseMs, async () => {
      const register = await this.#take(Math.floor(random() * registerCount));
      if (register === null) return;
      const step = this.#draw(register);
      const complete = history.begin(client, { workload: 'register', register: register.name, step });
      const outcome = await this.#perform(register, step);
      if (outcome.kind === 'ok' && outcome.value !== null) register.lastRead = outcome.value;
      complete(outcome);
    });
  }

  async #take(index: number): Promise<Register | null> {
    const current = await (this.#current[index] ??= this.#create());
    if (current !== null && (current.uses += 1) <= maxUses) return current;
    this.#current[index] = null;
    return null;
  }

  async #create(): Promise<Register | null> {
    const initial = this.#nextValue();
    const name = `register ${initial}`;
    const row = { name, position: registerPosition, salary: initial };
    const key = randomUUID();
    const outcome = await retryUntilKnown(() => this.#context.api.add(row, key));
    if (outcome.kind !== 'ok' || outcome.value === null) return null;
    this.initials.set(name, initial);
    return { id: outcome.value, name, uses: 0, lastRead: initial };
  }

  #draw({ lastRead }: Register): RegisterAction {
    const choice = this.#context.random();
    if (choice < 0.45) return { kind: 'read' };
    const value = this.#nextValue();
    return choice < 0.65 ? { kind: 'write', value } : { kind: 'compare-and-set', expected: lastRead, value };
  }

  #perform({ id }: Register, step: RegisterAction): Promise<Outcome> {
    const { api, random } = this.#context;
    if (step.kind === 'read') {
      return api.salaryOf(id, { consistency: random() < 0.5 ? 'LEADER' : 'LINEARIZABLE' });
    }
    const condition = step.kind === 'write' ? {} : { expected: step.expected };
    return api.setSalary(id, { salary: step.value, ...condition, idempotencyKey: randomUUID() });
  }

  #nextValue(): number {
    return (this.#lastValue += 1);
  }
}
