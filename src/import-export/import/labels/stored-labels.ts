import { LRUCache } from 'lru-cache';
import { Row } from '../../../records/model/row.js';
import type { Space, SpaceField } from '../../../records/model/space.js';
import type { StoredValue } from '../../../records/values/stored-value.js';
import type { FileJob } from '../../file-job.js';
import type { LabelTarget } from '../../read/row-file.js';
import { batchTimeoutMs } from '../batches.js';
import { StoredRows } from '../stored-rows.js';

/** The row with a label in another file of the same command. */
export interface SiblingRow {
  readonly id: StoredValue;
  /** True if the file gives the row no id, so that `id` is only a placeholder. */
  readonly isStandIn: boolean;
  /** True if that file is written, so that the stored rows have their final labels. */
  readonly isWritten: boolean;
}

/**
 * Finds a row in another file of the same command. `field` is the unique field of `space`, and `value` is spelled as in the referring
 * file. Returns undefined if there is no such row.
 */
export type LabelFallback = (
  space: Space,
  field: SpaceField,
  value: StoredValue,
) => Promise<SiblingRow | undefined> | SiblingRow | undefined;

/** The id for each value of a label. Null if no row has the value, or if the caller may not read that row or value. */
export type IdsByLabel = ReadonlyMap<StoredValue, StoredValue>;

/** Bounds the memory for one column of labels to some tens of megabytes. */
const maxCachedLabels = 100_000;
const maxCachedCharacters = 2 ** 24;

/** Looks up the stored rows of one column of labels, as the caller of the import. */
export class StoredLabels {
  readonly #job: FileJob;
  readonly #target: LabelTarget;
  readonly #fallback: LabelFallback | undefined;
  /** An import reads its file several times, and most labels recur. The key is the value as JSON. */
  readonly #cache = new LRUCache<string, { readonly id: StoredValue }>({
    max: maxCachedLabels,
    maxSize: maxCachedCharacters,
    sizeCalculation: (_, key) => key.length,
  });

  constructor(job: FileJob, target: LabelTarget, fallback?: LabelFallback) {
    this.#job = job;
    this.#target = target;
    this.#fallback = fallback;
  }

  /** Answers from earlier lookups where it can. Rejects like `Store.read`. */
  async find(values: ReadonlySet<StoredValue>): Promise<IdsByLabel> {
    const ids = new Map<StoredValue, StoredValue>();
    const unknownValues = new Set<StoredValue>();
    for (const value of values) {
      const cached = this.#cache.get(JSON.stringify(value));
      if (cached === undefined) unknownValues.add(value);
      else ids.set(value, cached.id);
    }

    const { space, field } = this.#target;
    for (const [value, storedId] of await this.findNow(unknownValues)) {
      const sibling = await this.#fallback?.(space, field, value);
      // Until the sibling is written, it can still move the label to another row.
      const isSettled = sibling === undefined || (sibling.isWritten && storedId !== null);
      if (isSettled) {
        this.#cache.set(JSON.stringify(value), { id: storedId });
        ids.set(value, storedId);
      } else {
        ids.set(value, sibling.isStandIn ? (storedId ?? sibling.id) : sibling.id);
      }
    }
    return ids;
  }

  /** Reads from the leader, in one batch. Rejects like `Store.read`. */
  async findNow(values: ReadonlySet<StoredValue>): Promise<IdsByLabel> {
    if (values.size === 0) return new Map();

    const { space, field } = this.#target;
    const store = await this.#job.beginBatch(batchTimeoutMs);
    const lookups = Array.from(values, (value) => [value]);
    const rows = await new StoredRows(store, space).find([field], lookups);
    return new Map(
      Array.from(values, (value, index) => {
        const row = rows[index] ?? null;
        return [value, row === null ? null : Row.idPart(row, space.key[0])];
      }),
    );
  }
}
