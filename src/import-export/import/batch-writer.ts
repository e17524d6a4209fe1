import { createHash } from 'node:crypto';
import { idOf } from '../../records/model/row.js';
import type { Write } from '../../records/query/write.js';
import type { FileRow, Problem } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { batchTimeoutMs } from './batches.js';
import type { Check } from './check.js';
import { sendInParts, type Item, type Refusal } from './parts.js';
import type { Plan } from './plan.js';
import type { Batch, Run } from './run.js';
import { StoredRows } from './stored-rows.js';

type Compared = Pick<Check, 'hasCompared'>;

/**
 * Writes one batch, in parts if the nodes refuse it whole, and without the rows that they refuse. The nodes store refusals like any
 * outcome. So another attempt sends the same parts under the same keys, and writes only those that are missing.
 */
export class BatchWriter {
  readonly #transfer: Transfer;
  readonly #plan: Plan;
  readonly #run: Run;
  readonly #batch: Batch;
  readonly #result: { added: number; updated: number; problems: Problem[] } = {
    added: 0,
    updated: 0,
    problems: [],
  };
  #writes = 0;

  constructor(batch: Batch, { transfer, plan, run }: { transfer: Transfer; plan: Plan; run: Run }) {
    [this.#batch, this.#transfer, this.#plan, this.#run] = [batch, transfer, plan, run];
  }

  /** Rejects like `Transfer.nextBatch` and `Store.write`, except for what is wrong with a row. */
  async write(rows: readonly FileRow[], check: Compared) {
    const items = await this.#itemsOf(rows, check);
    const refusals = await sendInParts(items, (write, part) => this.#commit(write, part));
    this.#result.problems.push(...refusals.map((refusal) => this.#explain(refusal)));
    return this.#result;
  }

  /**
   * An update needs the id of the stored row. The nodes ignore the id of an upsert, so it is compared here unless the check has done
   * that. No import changes the result, so each attempt leaves out the same rows.
   */
  async #itemsOf(rows: readonly FileRow[], { hasCompared }: Compared): Promise<readonly Item[]> {
    const plan = this.#plan;
    const [isLinking, key] = [this.#batch.pass === 'references', plan.by ?? plan.space.key];
    const isUpdate = (row: FileRow) => isLinking || plan.omittedIn(row).length > 0;
    const wanted = rows.map((row) =>
      isUpdate(row) || (!hasCompared && plan.idFieldsIn(row).length > 0) ? plan.partsOf(row, key) : null,
    );
    const stored = wanted.some((parts) => parts !== null)
      ? await new StoredRows(await this.#transfer.nextBatch(batchTimeoutMs), plan.space).find(key, wanted)
      : [];
    return rows.flatMap((row, at): Item | [] => {
      if (wanted[at] === null) return { row, step: plan.stepOf(row) };
      const target = stored[at];
      const contradiction = target && plan.contradictionOf(row, target);
      const changes = isLinking ? plan.changesOf(row, plan.deferredIn(row)) : plan.changesOf(row);
      if (contradiction) this.#result.problems.push(contradiction);
      else if (!isUpdate(row)) return { row, step: plan.stepOf(row) };
      else if (!target) this.#result.problems.push(plan.notFound(row));
      else if (Object.keys(changes).length === 0) this.#result.updated += 1;
      else if (!isLinking) return { row, step: plan.stepAgainst(row, target) };
      else return { row, step: plan.updateOf(row, idOf(plan.space, target), changes) };
      return [];
    });
  }

  async #commit(write: Write, items: readonly Item[]): Promise<void> {
    const run = this.#run;
    const batch = this.#batch;
    const key = `${run.id}:${batch.pass}:${batch.from}:${this.#writes++}`;
    // After a bucket has moved, a part can have other rows. It is then refused, not taken for written.
    const lines = items.map(({ row }) => row.line).join();
    const digest = createHash('sha1').update(`${run.digest} ${lines}`).digest('base64');
    const store = await this.#transfer.nextBatch(batchTimeoutMs);
    run.onSending?.(batch);
    const advancesIds = run.isByOperator && batch.pass === 'withIds';
    const keepsTimes = run.isByOperator && batch.pass === 'references';
    const written = await store.write({ ...write, digest, advancesIds, keepsTimes }, key, 'import');
    const added = written.added.length + items.filter(({ step }) => step.kind === 'add').length;
    this.#result.added += added;
    this.#result.updated += items.length - added;
  }

  #explain(refusal: Refusal): Problem {
    const { row } = refusal;
    if ('limit' in refusal) return { line: row.line, column: null, message: refusal.limit.message };
    const { fields, reason } = refusal.mistake;
    const suffix =
      this.#batch.pass === 'references' ? ': the row was written without its references to other lines' : '';
    return this.#plan.problemOf(row, fields, reason + suffix);
  }
}
