import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { type BatchRead, namesInBatch } from '../checks/check-batches.js';
import type { ClientContext } from './client-context.js';

const pauseMs = 40;
/** The reader counts one of the latest batches: it could be partially visible. */
const recent = 3;

/** A client that adds several employees in one request, and one that counts them. */
export class Batches {
  readonly reads: BatchRead[] = [];
  readonly #context: ClientContext;
  #count = 0;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  async runWriter(client: string): Promise<void> {
    const { api, history, signal, random } = this.#context;
    await repeatUntilAborted(signal, pauseMs, async () => {
      // Also the position of its employees, which the reader filters by.
      const name = `Batch ${(this.#count += 1)}`;
      const size = 2 + Math.floor(random() * 6);
      const rows = namesInBatch({ name, size }).map((each) => ({ name: each, position: name, salary: 1 }));
      const complete = history.begin(client, { workload: 'batch', name, size });
      complete(await api.addAll(rows));
    });
  }

  async runReader(): Promise<void> {
    const { api, signal, random } = this.#context;
    await repeatUntilAborted(signal, pauseMs, async () => {
      const number = this.#count - Math.floor(random() * recent);
      if (number < 1) return;
      const name = `Batch ${number}`;
      const invokedAt = performance.now();
      const found = await api.countOf(name, { consistency: 'LEADER' });
      if (found !== null) this.reads.push({ name, found, invokedAt, source: 'leader' });
    });
  }
}
