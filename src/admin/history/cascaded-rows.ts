import type { FileJob } from '../../import-export/file-job.js';
import { formatId, parseId, type Id } from '../../records/model/ids.js';
import { findSpace, type Space, type SpaceField } from '../../records/model/space.js';
import { toEqualityKey } from '../../records/model/values.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createRowRead } from '../../records/query/read.js';
import type { VisiblePastChange } from '../../records/store/changes/history.js';
import type { NodeSteps } from '../node-steps.js';
import { ignoreMissingLog, readChanges, readLoggedValue } from './selection.js';

/*
 * Finds what `erase` must erase besides the given rows: the removed rows that referred to them with `on_remove: cascade`, at any depth.
 * It makes no difference whether such a row went with the cascade or before it. The change log tells what a row referred to when it
 * was removed. If the log has lost that removal, the row is found by its transaction, or by its copies in tasks and stored results.
 */

export interface ErasedRow {
  /** As clients see it. */
  readonly id: string;
  /** Set if another row has the id by now. Only the changes up to this time, in milliseconds, are those of the removed row. */
  readonly until?: number;
}

/** The field of `space` refers to `target`. */
interface Reference {
  readonly space: Space;
  readonly field: SpaceField;
  readonly target: Space;
}

/** How many rows are looked up within one deadline. */
const lookupBatchSize = 500;

/** Returns the same string for all spellings of an id, such as the decimals `1.5` and `1.50`. */
const toKey = ({ key }: Space, id: string): string => (key.length === 1 ? toEqualityKey(id, key[0]) : id);

export const parseErasedId = (space: Space, id: string): Id => parseId(space, id, 'ID');

function listReferences(target: Space, spaces: readonly Space[]): readonly Reference[] {
  // A renamed space is listed a second time, as an alias with its former name and the same rows.
  return target.referrers
    .map(({ space, field }) => ({ space: findSpace(space, spaces), field, target }))
    .filter(({ space }) => space.renamedTo === null);
}

/** Lists the references along which a removal from `root` can cascade, the nearest first. */
function listCascades(root: Space, spaces: readonly Space[]): readonly Reference[] {
  const cascades: Reference[] = [];
  const reached = new Set([root]);
  for (const target of reached) {
    for (const reference of listReferences(target, spaces)) {
      if (reference.field.onRemove !== 'cascade') continue;
      cascades.push(reference);
      reached.add(reference.space);
    }
  }
  return cascades;
}

function readReference({ previous }: VisiblePastChange, field: SpaceField): string | null {
  const value = readLoggedValue(previous, field);
  return value === null ? null : formatId(value);
}

/** Resolves to those of the ids that a stored row has. */
export async function findExistingIds(
  space: Space,
  ids: readonly string[],
  job: FileJob,
): Promise<ReadonlySet<string>> {
  const existing = new Set<string>();
  for (let start = 0; start < ids.length; start += lookupBatchSize) {
    const store = await job.beginBatch();
    const lookups = ids.slice(start, start + lookupBatchSize).map(async (id) => {
      const row = await store.read(createRowRead(space, parseErasedId(space, id), leaderMode));
      if (row !== null) existing.add(id);
    });
    await Promise.all(lookups);
  }
  return existing;
}

/** The rows of one erasure. */
export class CascadedRows {
  readonly #job: FileJob;
  readonly #nodes: NodeSteps;
  readonly #cascades: readonly Reference[];
  /** The collected rows by their keys. The spaces are in the order of `#cascades`. */
  readonly #rowsBySpace = new Map<Space, Map<string, ErasedRow>>();
  readonly #removalsBySpace = new Map<Space, readonly VisiblePastChange[]>();

  constructor(job: FileJob, nodes: NodeSteps) {
    this.#job = job;
    this.#nodes = nodes;
    this.#cascades = listCascades(job.space, job.context.spaces);
    for (const { space } of [job, ...this.#cascades]) this.#rowsBySpace.set(space, new Map());
  }

  /** The collected rows of each space that has any, beginning with the space of the job. */
  get bySpace(): readonly { readonly space: Space; readonly rows: readonly ErasedRow[] }[] {
    const all = Array.from(this.#rowsBySpace, ([space, rows]) => ({ space, rows: [...rows.values()] }));
    return all.filter(({ rows }) => rows.length > 0);
  }

  /** Collects removed rows of the job's space, and all rows that went with them. */
  async collect(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.#add(this.#job.space, { id });
    // Each search runs only if those before it find nothing more, because the last one reads all tasks and results.
    const searches = [this.#searchLog, this.#searchTransactions, this.#searchCopies];
    let next = 0;
    while (next < searches.length) {
      const counts: number[] = [];
      for (const cascade of this.#cascades) counts.push((await searches[next]?.(cascade)) ?? 0);
      next = counts.some((count) => count > 0) ? 0 : next + 1;
    }
  }

  /**
   * Lists the fields that can have the id of a row of `target` in their history. A field of the primary or the sharding key is left out,
   * because it identifies its row. Such a row has been removed, so `listOtherReferrers` names it.
   */
  listErasableReferences(target: Space): readonly Reference[] {
    return listReferences(target, this.#job.context.spaces).filter(
      ({ space, field }) => !field.isKey && space.shardingKey?.includes(field) !== true,
    );
  }

  /** Resolves to the ids of the other removed rows that referred to a collected row, by their space. */
  async listOtherReferrers(): Promise<ReadonlyMap<Space, ReadonlySet<string>>> {
    const idsBySpace = new Map<Space, Set<string>>();
    const references = this.bySpace.flatMap(({ space }) => listReferences(space, this.#job.context.spaces));
    for (const reference of references) {
      const ids = idsBySpace.get(reference.space) ?? new Set();
      for (const { id } of await this.#listNewRemovals(reference)) ids.add(id);
      if (ids.size > 0) idsBySpace.set(reference.space, ids);
    }
    return idsBySpace;
  }

  /** Resolves to the spaces in which rows can have been missed, because the log has lost the rows between them and the given rows. */
  async listUncertainSpaces(ids: readonly string[]): Promise<readonly Space[]> {
    const root = this.#job.space;
    const indirect = this.#cascades.filter(({ target }) => target !== root);
    if (indirect.length === 0 || (await this.#omitLogged(root, ids)).length === 0) return [];

    const uncertain = new Set<Space>();
    for (const { space, field, target } of indirect) {
      const removals = await this.#readRemovals(space);
      const targetIds = removals.flatMap((removal) => readReference(removal, field) ?? []);
      if ((await this.#listVanished(target, targetIds)).length > 0) uncertain.add(space);
    }
    return [...uncertain];
  }

  #add(space: Space, row: ErasedRow): void {
    this.#rowsBySpace.get(space)?.set(toKey(space, row.id), row);
  }

  /** True if the row that had an id at a time is collected. */
  #includes(space: Space, id: string, at = new Date(0)): boolean {
    const row = this.#rowsBySpace.get(space)?.get(toKey(space, id));
    return row !== undefined && at.getTime() <= (row.until ?? Infinity);
  }

  /** Collects the logged removals that referred to a collected row. Like the next two searches, it resolves to their number. */
  readonly #searchLog = async (cascade: Reference): Promise<number> => {
    const removals = await this.#listNewRemovals(cascade);
    const ids = removals.map(({ id }) => id);
    const reusedIds = await findExistingIds(cascade.space, ids, this.#job);
    // Of several removals of one id, the newest must be added last.
    for (const { id, at } of removals.toSorted((a, b) => a.at.getTime() - b.at.getTime()))
      this.#add(cascade.space, reusedIds.has(id) ? { id, until: at.getTime() } : { id });
    return removals.length;
  };

  /** Collects the rows that the log has lost, if rows that referred to them were removed in one transaction with a given row. */
  readonly #searchTransactions = async ({ space, field, target }: Reference): Promise<number> => {
    const root = this.#job.space;
    if (target === root) return 0;
    const rootRemovals = (await this.#readRemovals(root)).filter(({ id }) => this.#includes(root, id));
    const transactions = new Set(rootRemovals.map(({ transaction }) => transaction));
    const removals = (await this.#readRemovals(space)).filter(({ transaction }) =>
      transactions.has(transaction),
    );
    const targetIds = removals.flatMap((removal) => readReference(removal, field) ?? []);
    return this.#addVanished(target, targetIds);
  };

  /** Collects the rows that the log has lost, if a task or a stored result has a copy that refers to a collected row. */
  readonly #searchCopies = async ({ space, field, target }: Reference): Promise<number> => {
    // A copy does not tell which of two rows with one id it refers to.
    const targetRows = [...(this.#rowsBySpace.get(target)?.values() ?? [])];
    const ids = targetRows.flatMap(({ id, until }) =>
      until === undefined ? [parseErasedId(target, id)] : [],
    );
    if (ids.length === 0) return 0;

    const referrer = { space: space.name, field: field.name };
    const request = { hash: space.declarationHash, space: target.name, ids, referrer };
    const replies = await Promise.all(
      this.#nodes.shards.all.map((shard) =>
        this.#nodes.runOnLeader(shard, 'erasure.find_referrers', request),
      ),
    );
    const keys = replies.flatMap(({ result }) => result);
    const foundIds = keys.map((parts) => formatId(parts.length === 1 ? parts[0] : parts));
    return this.#addVanished(space, foundIds);
  };

  async #addVanished(space: Space, ids: readonly string[]): Promise<number> {
    const vanishedIds = await this.#listVanished(space, ids);
    for (const id of vanishedIds) this.#add(space, { id });
    return vanishedIds.length;
  }

  /** Resolves to those of the ids that are not collected, and have neither a row nor a logged removal. */
  async #listVanished(space: Space, ids: readonly string[]): Promise<readonly string[]> {
    const unloggedIds = await this.#omitLogged(space, [...new Set(ids)]);
    const newIds = unloggedIds.filter((id) => !this.#includes(space, id));
    const existingIds = await findExistingIds(space, newIds, this.#job);
    return newIds.filter((id) => !existingIds.has(id));
  }

  async #omitLogged(space: Space, ids: readonly string[]): Promise<readonly string[]> {
    const removals = await this.#readRemovals(space);
    const loggedKeys = new Set(removals.map(({ id }) => toKey(space, id)));
    return ids.filter((id) => !loggedKeys.has(toKey(space, id)));
  }

  /** Resolves to the logged removals that referred to a collected row, and are not collected themselves. */
  async #listNewRemovals({ space, field, target }: Reference): Promise<readonly VisiblePastChange[]> {
    const removals = await this.#readRemovals(space);
    return removals.filter((removal) => {
      const targetId = readReference(removal, field);
      const refersToCollected = targetId !== null && this.#includes(target, targetId, removal.at);
      return refersToCollected && !this.#includes(space, removal.id, removal.at);
    });
  }

  async #readRemovals(space: Space): Promise<readonly VisiblePastChange[]> {
    const known = this.#removalsBySpace.get(space);
    if (known !== undefined) return known;

    const log = await readChanges(this.#job, { space, filter: {}, kind: 'REMOVED' }).catch(ignoreMissingLog);
    const removals = log?.changes ?? [];
    this.#removalsBySpace.set(space, removals);
    return removals;
  }
}
