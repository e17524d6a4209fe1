import { z } from 'zod';
import { OperationError } from '../../extensions/api.js';
import { readRowId, type Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import type { QueueRequest } from '../../records/protocol/task-calls.js';
import type { Shard } from '../../shards/shards.js';
import { createTimeoutError } from '../failures.js';
import { type AttemptContext, getTraversalId } from '../task-call.js';

/*
 * The key of a new row can fall ahead of a traversal. A task with `each` skips such "later rows": those that it has added itself, and
 * with a `start`, all that were added since it was enqueued. The nodes remember them: records/tasks/later_rows.lua.
 */

type Lookup = QueueRequest<'find_later_rows'>['arguments'];

const integerKeySchema = z.tuple([z.int()]);

/** Returns the id in the key of a row (row-source.ts), if the space has integer ids. */
function findIntegerId({ key: [field] }: Space, key: string | undefined): number | undefined {
  const isInteger = field.type === 'unsigned' || field.type === 'integer';
  if (!isInteger || key === undefined) return undefined;
  return integerKeySchema.safeParse(JSON.parse(key)).data?.[0];
}

const createLostError = ({ name }: Space): Error =>
  new OperationError(
    'SELECTION_LOST',
    `The change log no longer shows which rows of ${name} are newer than the task. Cancel the task, and let the user start it again`,
  );

/** Finds the later rows of one attempt. */
export class LaterRows {
  readonly #context: AttemptContext;
  readonly #space: Space;
  #hasMarks = false;
  #isLost = false;

  constructor(context: AttemptContext, space: Space) {
    this.#context = context;
    this.#space = space;
  }

  /**
   * Resolves to the rows that are not later. The rows must have been read before this call. `lastKey` is the last key of the traversal.
   * Rejects like a read. A traversal fails for good if the log lacks what it needs.
   */
  async exclude<Entry extends { readonly row: Row }>(
    entries: readonly Entry[],
    lastKey?: string,
  ): Promise<readonly Entry[]> {
    const { task, queue } = this.#context;
    const start = task.each?.start;
    if (!this.#canHaveMarks) return entries;

    const space = this.#space;
    const maxId = findIntegerId(space, lastKey);
    const lookup: Lookup = {
      id: getTraversalId(task),
      hash: space.declarationHash ?? null,
      space: space.name,
      rows: entries.map(({ row }) => readRowId(space, row)),
      ...(maxId !== undefined && { max_id: maxId }),
      ...(start !== undefined && { start }),
    };
    const indexesByShard = await Promise.all(queue.shards.all.map((shard) => this.#askShard(shard, lookup)));
    // A row that was set aside has passed this test before.
    const isTraversal = lastKey !== undefined;
    if (this.#isLost && isTraversal) throw createLostError(space);
    const laterIndexes = new Set(indexesByShard.flat());
    return entries.filter((_, index) => !laterIndexes.has(index));
  }

  /** Resolves to true if any row up to the last key of the traversal can be later. Rejects like a read. */
  async exist(lastKey: string): Promise<boolean> {
    await this.exclude([], lastKey);
    return this.#hasMarks;
  }

  /** Frees the marks of a finished traversal. Never rejects, because the marks also expire. */
  async release(): Promise<void> {
    const { task, queue } = this.#context;
    // The shard of the task frees its marks by itself.
    if (queue.router === null || !this.#canHaveMarks) return;
    const request = { id: getTraversalId(task) };
    await Promise.allSettled(
      queue.shards.all.map((shard) => queue.callShard({ shard }, 'release_later_rows', request)),
    );
  }

  get #canHaveMarks(): boolean {
    const { task, kind } = this.#context;
    return task.each?.start !== undefined || kind.writes.some(({ name }) => name === this.#space.name);
  }

  /** Resolves to the indexes of the rows that the shard knows as later. */
  async #askShard(shard: Shard, lookup: Lookup): Promise<readonly number[]> {
    const { queue, clock, kind, signal } = this.#context;
    const deadlineAt = clock.now() + kind.timeoutMs;
    while (true) {
      const reply = await queue.callShard({ shard }, 'find_later_rows', lookup);
      if (lookup.start !== undefined)
        this.#isLost ||= reply.is_lost || reply.has_new_gap || !reply.is_recorded;
      this.#hasMarks ||= reply.has_marks;
      if (!reply.is_behind) return reply.later;

      signal.throwIfAborted();
      // The next attempt continues in the log.
      if (clock.now() >= deadlineAt) throw createTimeoutError(kind);
    }
  }
}
