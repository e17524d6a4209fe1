import { createHash } from 'node:crypto';
import { BadInputError, type InputError } from '../../errors.js';
import {
  BytesExceededError,
  RecordError,
  RuleTooExpensiveError,
  SeveralShardsError,
} from '../../records/model/errors.js';
import { idOf } from '../../records/model/row.js';
import { maxSteps, sequenceOf, type Step, type Written } from '../../records/query/write.js';
import type { FileRow, Problem } from '../read/row-file.js';
import type { Transfer } from '../transfer.js';
import { batchTimeoutMs } from './batches.js';
import type { Check } from './check.js';
import type { Plan } from './plan.js';
import type { Batch, Run } from './run.js';
import { StoredRows } from './stored-rows.js';

type Compared = Pick<Check, 'hasCompared'>;

interface Item {
  readonly row: FileRow;
  readonly step: Step;
}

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
    await this.#send(await this.#itemsOf(rows, check));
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

  async #send(items: readonly Item[]): Promise<void> {
    if (items.length === 0) return;
    let written: Written;
    try {
      written = await this.#commit(items);
    } catch (error) {
      for (const part of this.#partsAfter(error, items)) await this.#send(part);
      return;
    }
    const added = written.added.length + items.filter(({ step }) => step.kind === 'add').length;
    this.#result.added += added;
    this.#result.updated += items.length - added;
  }

  async #commit(items: readonly Item[]): Promise<Written> {
    const [run, batch] = [this.#run, this.#batch];
    const key = `${run.id}:${batch.pass}:${batch.from}:${this.#writes++}`;
    // After a bucket has moved, a part can have other rows. It is then refused, not taken for written.
    const lines = items.map(({ row }) => row.line).join();
    const digest = createHash('sha1').update(`${run.digest} ${lines}`).digest('base64');
    const write = sequenceOf(listsOf(items).map((list) => ({ steps: list.map(({ step }) => step) })));
    const store = await this.#transfer.nextBatch(batchTimeoutMs);
    run.onSending?.(batch);
    const advancesIds = run.isByOperator && batch.pass === 'withIds';
    const keepsTimes = run.isByOperator && batch.pass === 'references';
    return store.write({ ...write, digest, advancesIds, keepsTimes }, key, 'import');
  }

  /** What to send in place of refused items. Throws an error that is not about them. */
  #partsAfter(error: unknown, items: readonly Item[]): readonly (readonly Item[])[] {
    if (error instanceof SeveralShardsError && error.groups.length > 1)
      return error.groups.map((places) => places.flatMap((place) => items[place] ?? []));
    if (error instanceof BytesExceededError || error instanceof RuleTooExpensiveError) {
      const half = Math.ceil(items.length / 2);
      if (items.length > 1) return [items.slice(0, half), items.slice(half)];
      this.#result.problems.push(
        ...items.map(({ row }) => ({ line: row.line, column: null, message: error.message })),
      );
      return [];
    }
    if (!(error instanceof RecordError || error instanceof BadInputError)) throw error;
    // The rows of a refused list are missing for the later lists, whose errors can follow from that.
    const lists = listsOf(items);
    if (lists.length > 1) return lists;
    const errors = error instanceof RecordError ? error.details.errors : error.errors;
    const others = items.filter((item) => !this.#report(item, errors));
    if (others.length === items.length) throw error;
    return [others];
  }

  /** False if none of the errors is about this item. */
  #report({ row, step }: Item, errors: readonly InputError[]): boolean {
    const own = errors.filter(({ field }) => field.split('.', 1)[0] === step.path);
    const suffix =
      this.#batch.pass === 'references' ? ': the row was written without its references to other lines' : '';
    for (const { field: path, reason } of own) {
      const fields = step.space.fields.filter(({ graphqlName }) => path === `${step.path}.${graphqlName}`);
      this.#result.problems.push(this.#plan.problemOf(row, fields, reason + suffix));
    }
    return own.length > 0;
  }
}

/** A list of a sequence has steps of one kind. */
function listsOf(items: readonly Item[]): readonly (readonly Item[])[] {
  const lists: Item[][] = [];
  for (const item of items) {
    const last = lists.at(-1);
    if (last?.[0]?.step.kind === item.step.kind && last.length < maxSteps) last.push(item);
    else lists.push([item]);
  }
  return lists;
}
