import { systemClock } from '../../../src/base/clock.js';
import type { Row } from '../../../src/records/model/row.js';
import type { Space } from '../../../src/records/model/space.js';
import type { ReadCall } from '../../../src/records/protocol/read-calls.js';
import { createRowRead } from '../../../src/records/query/read.js';
import type { WriteStep } from '../../../src/records/query/write.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import type { TestCluster } from '../cluster.js';
import { storesOn } from '../store.js';

export interface WriteCall {
  readonly idempotencyKey: string;
  readonly deadlineAt: number;
}

/** An employee after a write, with the bookmark of the write. */
export interface WrittenEmployee {
  readonly id: number;
  readonly salary: number;
  readonly bookmark: string;
}

/** Employees of a test cluster, read and written as a gateway does. */
export class EmployeeStore {
  readonly #space: Space;
  readonly #open: ReturnType<typeof storesOn>;

  constructor({ definition: { spaces } }: TestCluster, replicaSet: OpenReplicaSet) {
    const employees = spaces.find(({ name }) => name === 'employees');
    if (employees === undefined) throw new Error('The cluster has no space employees');
    this.#space = employees;
    this.#open = storesOn(replicaSet, systemClock);
  }

  add(name: string, salary: number, call: WriteCall): Promise<WrittenEmployee> {
    return this.#write(
      { kind: 'add', space: this.#space, path: 'input', values: [null, name, 'Worker', salary] },
      call,
    );
  }

  setSalary(id: number, salary: number, call: WriteCall): Promise<WrittenEmployee> {
    return this.#write(
      { kind: 'update', space: this.#space, path: 'input', id, changes: { salary }, expected: {} },
      call,
    );
  }

  remove(id: number, call: WriteCall): Promise<WrittenEmployee> {
    return this.#write({ kind: 'remove', space: this.#space, path: 'input', id, expected: {} }, call);
  }

  /** Null if there is no such employee. */
  async salaryOf(id: number, { mode, ...operation }: ReadCall): Promise<number | null> {
    const row = await this.#open(operation).read(createRowRead(this.#space, id, mode));
    return row && salaryIn(row);
  }

  async #write(step: WriteStep, { idempotencyKey, deadlineAt }: WriteCall): Promise<WrittenEmployee> {
    const write = { mode: 'client', origin: { kind: 'row' }, spaces: [this.#space], steps: [step] } as const;
    const { rows, bookmark } = await this.#open({ deadlineAt }).write(write, idempotencyKey, step.kind);
    const row = rows?.[0];
    if (row === undefined) throw new Error('The write returned no row');
    return { id: Number(row.id), salary: salaryIn(row), bookmark };
  }
}

const salaryIn = (row: Row): number => Object(row).salary;
