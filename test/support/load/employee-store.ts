import { systemClock } from '../../../src/clock.js';
import type { ReadCall } from '../../../src/records/batcher.js';
import { RecordReader } from '../../../src/records/reader.js';
import type { Row } from '../../../src/records/row.js';
import type { Space } from '../../../src/records/space.js';
import { RecordWriter, type WriteCall } from '../../../src/records/writer.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import type { TestCluster } from '../cluster.js';

/** An employee after a write, with the bookmark of the write. */
export interface WrittenEmployee {
  readonly id: number;
  readonly salary: number;
  readonly bookmark: string;
}

/** Employees of a test cluster, read and written as a gateway does. */
export class EmployeeStore {
  readonly #space: Space;
  readonly #reader: RecordReader;
  readonly #writer: RecordWriter;

  constructor({ definition: { spaces } }: TestCluster, replicaSet: OpenReplicaSet) {
    const employees = spaces.find(({ name }) => name === 'employees');
    if (employees === undefined) throw new Error('The cluster has no space employees');
    this.#space = employees;
    this.#reader = new RecordReader(replicaSet, systemClock);
    this.#writer = new RecordWriter(replicaSet, systemClock);
  }

  async add(name: string, salary: number, call: WriteCall): Promise<WrittenEmployee> {
    const rows = [{ values: [null, name, 'Worker', salary], path: 'input' }];
    const { result, bookmark } = await this.#writer.add(this.#space, rows, call);
    return written(result[0], bookmark);
  }

  async setSalary(id: number, salary: number, call: WriteCall): Promise<WrittenEmployee> {
    const update = { id, changes: { salary }, expected: {} };
    const { result, bookmark } = await this.#writer.update(this.#space, update, call);
    return written(result, bookmark);
  }

  async remove(id: number, call: WriteCall): Promise<void> {
    await this.#writer.remove(this.#space, { id, expected: {} }, call);
  }

  /** Null if there is no such employee. */
  async salaryOf(id: number, { mode, ...operation }: ReadCall): Promise<number | null> {
    const row = await this.#reader.find(this.#space, id, mode, operation);
    return row && salaryIn(row);
  }
}

function written(row: Row | undefined, bookmark: string): WrittenEmployee {
  if (row === undefined) throw new Error('The write returned no row');
  return { id: Number(row.id), salary: salaryIn(row), bookmark };
}

const salaryIn = (row: Row): number => Object(row).salary;
