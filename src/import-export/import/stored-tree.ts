import { listPermissionsToReveal } from '../../records/model/permissions.js';
import { Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import { findTreeViolations, maxAncestors } from '../../records/model/tree.js';
import { everyRow } from '../../records/query/filter.js';
import type { Store } from '../../records/store/store.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileJob } from '../file-job.js';
import type { FileRow, RowSequence } from '../read/row-file.js';
import { batchTimeoutMs, readBatches } from './batches.js';
import { changesStoredValue, findUpdateTargets, readValidValue, type UpdateTarget } from './differences.js';
import type { ImportPlan } from './plan.js';
import { createKeyNormalizer, StoredRows } from './stored-rows.js';

const idsPerRead = 1000;

interface TreeOptions {
  readonly job: FileJob;
  /** The field with `tree: true`. */
  readonly reference: SpaceField;
  /** For each line, the line of its parent, as far as the file alone tells. */
  readonly parentLines: readonly (number | undefined)[];
}

/** A row whose parent is known by its id, but not yet by its position. */
interface OpenLink {
  readonly position: number;
  readonly parentId: StoredValue;
}

/**
 * Finds the lines of an upsert that form a cycle together with stored rows. A trial cannot find them, because it tests each line
 * against the stored tree. The position of a row is its line; the stored ancestors get the positions after the last line.
 */
export class StoredTreeCheck {
  readonly #plan: ImportPlan;
  readonly #options: TreeOptions;
  readonly #normalizeId: ReturnType<typeof createKeyNormalizer>;
  readonly #parents: (number | undefined)[] = [];
  readonly #positionsById = new Map<string | null, number>();
  /** The lines that add a row or move it. Only they can be refused. */
  readonly #placingLines = new Set<number>();
  readonly #openLinks: OpenLink[] = [];
  /** True if the walk passes through rows that are hidden from the caller, as `ancestors` does. */
  readonly #passesHiddenRows: boolean;

  constructor(plan: ImportPlan, options: TreeOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#normalizeId = createKeyNormalizer(plan.space.key[0]);

    const { job } = options;
    const hasHiddenRows = job.context.store.ruleOf(plan.space) !== everyRow;
    const { permissions } = job.context.identity;
    const seesReferences = listPermissionsToReveal([options.reference]).every((name) =>
      permissions.has(name),
    );
    this.#passesHiddenRows = hasHiddenRows && seesReferences;
  }

  /** Resolves to the lines that would violate the tree. Rejects if a read fails. */
  async findViolations(file: RowSequence): Promise<readonly number[]> {
    const { job } = this.#options;
    for await (const rows of readBatches(file)) {
      const store = await job.beginBatch(batchTimeoutMs);
      const targets = await findUpdateTargets(this.#plan, rows, { job, store });
      const skippedLines = await this.#findLinesWithHiddenIds(rows, targets, store);
      for (const [index, row] of rows.entries()) {
        if (skippedLines.has(row.line)) this.#parents[row.line] = undefined;
        else this.#addLine(row, targets[index] ?? null);
      }
    }
    if (this.#placingLines.size === 0) return [];

    for (let level = 0; level < maxAncestors && this.#openLinks.length > 0; level++) {
      const unreadIds = this.#closeLinks();
      while (unreadIds.length > 0) await this.#addStoredRows(unreadIds.splice(-idsPerRead));
    }
    return [...findTreeViolations(this.#parents)].filter((line) => this.#placingLines.has(line));
  }

  /** Finds the lines that add a hidden row, or place a row below one. A cycle through such a line would tell where the hidden row is. */
  async #findLinesWithHiddenIds(
    rows: readonly FileRow[],
    targets: readonly (UpdateTarget | null)[],
    store: Store,
  ): Promise<ReadonlySet<number>> {
    if (!this.#passesHiddenRows) return new Set();
    const { space } = this.#plan;
    const { reference } = this.#options;
    const givenIds = rows.flatMap((row, index) => {
      const target = targets[index] ?? null;
      if (target !== null && !changesStoredValue(row, target, reference)) return [];
      const fields = target === null ? [space.key[0], reference] : [reference];
      return fields.map((field) => ({ line: row.line, id: row.values[field.index] ?? null }));
    });

    const lookups = givenIds.map(({ id }) => (id === null ? null : [id]));
    const visibleRows = await new StoredRows(store, space).find(space.key, lookups);
    const allRows = await new StoredRows(store.withAllRows(), space).find(space.key, lookups);
    const hiddenIds = givenIds.filter((_, index) => visibleRows[index] === null && allRows[index] !== null);
    return new Set(hiddenIds.map(({ line }) => line));
  }

  #addLine(row: FileRow, target: UpdateTarget | null): void {
    const { reference, parentLines } = this.#options;
    const [idField] = this.#plan.space.key;
    const id = target === null ? row.values[idField.index] : Row.idPart(target.stored, idField);
    if (id != null) this.#positionsById.set(this.#normalizeId([id]), row.line);

    const isPlaced = target === null || changesStoredValue(row, target, reference);
    if (isPlaced) this.#placingLines.add(row.line);

    this.#parents[row.line] = parentLines[row.line];
    const parentId = isPlaced ? row.values[reference.index] : readValidValue(target.stored, reference);
    if (parentLines[row.line] === undefined && parentId != null)
      this.#openLinks.push({ position: row.line, parentId });
  }

  /** Gives a position to the parent of each open link. Returns the ids of the parents that had none. */
  #closeLinks(): StoredValue[] {
    const unreadIds: StoredValue[] = [];
    for (const { position, parentId } of this.#openLinks.splice(0)) {
      const key = this.#normalizeId([parentId]);
      if (!this.#positionsById.has(key)) {
        this.#positionsById.set(key, this.#parents.length);
        this.#parents.push(undefined);
        unreadIds.push(parentId);
      }
      this.#parents[position] = this.#positionsById.get(key);
    }
    return unreadIds;
  }

  async #addStoredRows(ids: readonly StoredValue[]): Promise<void> {
    const { job, reference } = this.#options;
    const { space } = this.#plan;
    const callerStore = await job.beginBatch(batchTimeoutMs);
    const store = this.#passesHiddenRows ? callerStore.withAllRows() : callerStore;
    const lookups = ids.map((id) => [id]);
    for (const row of await new StoredRows(store, space).find(space.key, lookups)) {
      if (row === null) continue;
      const position = this.#positionsById.get(this.#normalizeId([Row.idPart(row, space.key[0])]));
      const parentId = readValidValue(row, reference);
      if (position !== undefined && parentId != null) this.#openLinks.push({ position, parentId });
    }
  }
}
