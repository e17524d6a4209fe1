import { randomUUID } from 'node:crypto';
import type { Outcome } from '../../testkit/history.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import type { DepartmentStep } from '../checks/check-references.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

interface Member {
  readonly id: number;
  readonly name: string;
}

const pauseMs = 25;
/** Few, so that employees are often moved into a department that is being removed. */
const departmentCount = 3;

/** Clients that move employees between departments and remove departments at the same time. */
export class Departments {
  readonly #context: ClientContext;
  /** Those that have been added and may still exist. */
  readonly #departments = new Set<number>();
  #memberCount = 0;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  /** Moves an employee of its own, so that no two moves of one employee overlap. */
  async runClient(client: string): Promise<void> {
    let member: Member | null = null;
    await repeatUntilAborted(this.#context.signal, pauseMs, async () => {
      if (this.#departments.size < departmentCount) await this.#addDepartment(client);
      member ??= await this.#addMember();
      if (member === null) return;
      const [moved] = await Promise.all([
        this.#move(client, member, this.#pick()),
        this.#remove(client, this.#pick()),
      ]);
      // It could take effect after a later move.
      if (moved.kind === 'unknown') member = null;
    });
  }

  /** A department, or null, which is as likely as each of them. */
  #pick(): number | null {
    const departments = [...this.#departments, null];
    return departments[Math.floor(this.#context.random() * departments.length)] ?? null;
  }

  async #addMember(): Promise<Member | null> {
    const name = `member ${(this.#memberCount += 1)}`;
    const key = randomUUID();
    const row = { name, position: 'Member', salary: 1 };
    const outcome = await retryUntilKnown(() => this.#context.api.add(row, key));
    return outcome.kind === 'ok' && outcome.value !== null ? { id: outcome.value, name } : null;
  }

  async #addDepartment(client: string): Promise<void> {
    const { api } = this.#context;
    const outcome = await this.#perform(client, { kind: 'add' }, (key) => api.addDepartment(key));
    if (outcome.kind === 'ok' && outcome.value !== null) this.#departments.add(outcome.value);
  }

  #move(client: string, { id, name }: Member, department: number | null): Promise<Outcome> {
    const { api } = this.#context;
    const step = { kind: 'move', employee: name, department } as const;
    return this.#perform(client, step, (key) => api.setDepartment(id, department, key));
  }

  async #remove(client: string, department: number | null): Promise<void> {
    if (department === null) return;
    const { api } = this.#context;
    const step = { kind: 'remove', department } as const;
    const outcome = await this.#perform(client, step, (key) => api.removeDepartment(department, key));
    const isInUse = outcome.kind === 'refused' && outcome.code === 'DEPARTMENT_IN_USE';
    if (!isInUse && outcome.kind !== 'failed') this.#departments.delete(department);
  }

  /** Retries with the same key until the outcome is known. */
  async #perform(
    client: string,
    step: DepartmentStep,
    write: (idempotencyKey: string) => Promise<Outcome>,
  ): Promise<Outcome> {
    const key = randomUUID();
    const complete = this.#context.history.begin(client, { workload: 'department', step });
    const outcome = await retryUntilKnown(() => write(key));
    complete(outcome);
    return outcome;
  }
}
