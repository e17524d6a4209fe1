import type { Clock } from '../../clock.js';
import { OutcomeUnknownError } from '../../replicaset/errors.js';
import type { ReplicaSet, WriteOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { encodeBookmark } from '../query/bookmark.js';
import { MutationOutcomeUnknownError } from '../model/errors.js';
import type { Id } from '../model/ids.js';
import { errorOf, type InputAt } from '../protocol/rejection.js';
import { parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';

/** The limit of rows in one transaction. */
export const maxUpdates = 100;

export interface WriteCall extends WriteOptions {
  readonly idempotencyKey: string;
  /** The only subject that may retry the write; others get IDEMPOTENCY_KEY_REUSED. Null allows all subjects. */
  readonly repeatableBy: string | null;
  /** Of the client: an error names only what it may read. The default is all. */
  readonly permissions?: Pick<ReadonlySet<string>, 'has'>;
  /** Called when the leader has confirmed the commit, of this attempt or an earlier one. */
  readonly onApplied?: () => void;
}

/** By the names in the declaration. */
export type FieldValues = Readonly<Record<string, StoredValue>>;

export interface NewRow {
  /** In the order of the fields. Without an id, the cluster chooses one. */
  readonly values: readonly StoredValue[];
  /** The path of the row in the request, such as `input.employees[3]`. */
  readonly path: string;
}

export interface RowRemoval {
  readonly id: Id;
  /** The values that the row must still have; otherwise nothing is changed. */
  readonly expected: FieldValues;
}

export interface RowUpdate extends RowRemoval {
  /** Other fields stay. */
  readonly changes: FieldValues;
}

/** One write of a transaction. */
export type RowWrite = { readonly space: Space } & (
  | { readonly operation: 'add'; readonly row: NewRow }
  | { readonly operation: 'update'; readonly update: RowUpdate }
  | ({ readonly operation: 'remove' } & RowRemoval)
);

/** The call of a mutation that computes its writes. Its name and its arguments identify a retry. */
export interface ComputedCall extends WriteCall {
  readonly mutation: string;
  readonly args: object;
  /** The default is the name of the mutation, followed by the field. */
  readonly inputAt?: InputAt;
}

/** The result of a write, and its bookmark. */
export interface Written<T> {
  readonly result: T;
  readonly bookmark: string;
}

/** The spaces that any attempt at a write can change, and the rows of this one. */
export interface WriteScope {
  readonly spaces: readonly Space[];
  readonly writes: readonly RowWrite[];
}

/** A request to `records.write`, with the keys that decide on its bucket. */
export interface WriteMessage {
  readonly operation: string;
  readonly request_id: string;
}

/** What writes need in a cluster with sharding. */
export interface WriteSharding {
  /** Rejects like `ReplicaSet.write`, like a read, and with SeveralShardsError. */
  send(message: WriteMessage, scope: WriteScope, options: WriteOptions): Promise<Reply>;
  /** Makes a function that repeats `draw` until the id is on the shard of the writes so far, or of the earlier ids. */
  createIdDrawer(scope: WriteScope): IdDrawer;
}

export type IdDrawer = <T extends Id>(space: Space, draw: () => T) => T;

interface WriteRequest {
  /** Only called with sharding, or after a rejection. */
  readonly scope: () => WriteScope;
  /** Null for a batch that can have several. */
  readonly space: Space | null;
  readonly operation: string;
  readonly arguments: object;
  /** Identifies a retry instead of `arguments`, if these were computed and can differ between attempts. */
  readonly fingerprintSource?: string;
}

/**
 * Writes to the declared spaces: one transaction per write, once per idempotency key. Rejects like `ReplicaSet.write`, and with
 * errors.ts.
 */
export class RecordWriter {
  readonly #replicaSet: Pick<ReplicaSet, 'write'>;
  readonly #clock: Clock;
  readonly #sharding: WriteSharding | null;

  constructor(replicaSet: Pick<ReplicaSet, 'write'>, clock: Clock, sharding: WriteSharding | null = null) {
    this.#replicaSet = replicaSet;
    this.#clock = clock;
    this.#sharding = sharding;
  }

  /** For the random ids of one transaction, whose `writes` can still grow. */
  createIdDrawer(scope: WriteScope): IdDrawer {
    return this.#sharding?.createIdDrawer(scope) ?? ((_space, draw) => draw());
  }

  /** Adds all rows or none. The result has the order of the input. */
  add(space: Space, rows: readonly NewRow[], call: WriteCall): Promise<Written<readonly Row[]>> {
    const given = { rows: rows.map(({ values }) => withoutTrailingNulls(values)) };
    return this.#write(
      { space, operation: 'add', arguments: given, scope: () => scopeOf(space, rows) },
      call,
      (reply) => parseRows(space, reply),
      inputsAt((index) => rows[index]?.path ?? 'input'),
    );
  }

  /** Resolves to the updated row. */
  update(space: Space, update: RowUpdate, call: WriteCall): Promise<Written<Row>> {
    const request = { space, operation: 'update', arguments: update, scope: () => scopeOf(space, [update]) };
    return this.#write(request, call, (rows) => parseOnlyRow(space, rows));
  }

  /** Resolves to the removed row. */
  remove(space: Space, removal: RowRemoval, call: WriteCall): Promise<Written<Row>> {
    const scope = () => scopeOf(space, [removal]);
    return this.#write({ space, operation: 'remove', arguments: argumentsOf(removal), scope }, call, (rows) =>
      parseOnlyRow(space, rows),
    );
  }

  /** Updates or removes all rows, or none. The result has the order of the input. */
  changeMany(
    space: Space,
    {
      verb,
      items,
    }: { readonly verb: 'update' | 'remove'; readonly items: readonly (RowUpdate | RowRemoval)[] },
    call: WriteCall,
  ): Promise<Written<readonly Row[]>> {
    return this.#write(
      { space, operation: `${verb}_many`, arguments: { items }, scope: () => scopeOf(space, items) },
      call,
      (rows) => parseRows(space, rows),
      inputsAt((index) => `input.${space.names.many}[${index}]`),
    );
  }

  /**
   * Updates up to 100 rows, all or none, for a custom mutation. A retry with the same key and `args` gets the first result, even
   * if its updates differ. For this reason only the node validates them.
   */
  updateAll(
    space: Space,
    updates: readonly RowUpdate[],
    call: ComputedCall,
  ): Promise<Written<readonly Row[]>> {
    const scope = scopeOf(space, updates.slice(0, maxUpdates + 1));
    const writes = scope.writes.map(messageOf);
    return this.#writeComputed({ space, writes, scope }, call, (rows) => parseRows(space, rows.flat(1)));
  }

  /**
   * Applies writes to `spaces`, in their order, all or none, and resolves to the written rows of each space. Null instead of
   * writes stores that the mutation has failed, and resolves to null. A retry gets the first result, as with `updateAll`.
   */
  transact(
    spaces: readonly Space[],
    writes: readonly RowWrite[] | null,
    call: ComputedCall,
  ): Promise<Written<readonly (readonly Row[])[] | null>> {
    const names = spaces.map(({ name }) => name);
    // A stored reply names no spaces, and a retry can have other writes. But a reply is nested like its request. So each write
    // is a batch with one place for each space, and the other places are empty. A batch without places marks a failure.
    const placed = writes?.map((write) =>
      batchOf(names.map((name) => (name === write.space.name ? messageOf(write) : batchOf([])))),
    );
    return this.#writeComputed(
      { space: null, writes: placed ?? [batchOf([])], scope: { spaces, writes: writes ?? [] } },
      { ...call, args: [call.args, names] },
      (replies) =>
        replies[0]?.length === 0
          ? null
          : spaces.map((space, index) => replies.flatMap((places) => parseRows(space, places[index]))),
    );
  }

  #writeComputed<T>(
    { space, writes, scope }: { space: Space | null; writes: readonly object[]; scope: WriteScope },
    { mutation, args, inputAt = inputsAt(() => mutation), ...call }: ComputedCall,
    parse: (replies: readonly unknown[][]) => T,
  ): Promise<Written<T>> {
    const fingerprintSource = JSON.stringify([mutation, args]);
    const request = { space, ...batchOf(writes), fingerprintSource, scope: () => scope };
    const parseAll = (replies: unknown): T => {
      if (Array.isArray(replies) && replies.every(Array.isArray)) return parse(replies);
      throw new TypeError('A reply to a batch without a list for each write');
    };
    return this.#write(request, call, parseAll, inputAt);
  }

  async #write<T>(
    request: WriteRequest,
    { idempotencyKey, repeatableBy, deadlineAt, signal = null, permissions, onApplied }: WriteCall,
    parse: (rows: unknown) => T,
    inputAt = inputsAt(() => 'input'),
  ): Promise<Written<T>> {
    const message = {
      space: request.space?.name ?? null,
      operation: request.operation,
      arguments: request.arguments,
      identity: request.fingerprintSource ?? null,
      repeatable_by: repeatableBy,
      request_id: idempotencyKey,
      // A fallback: the node prefers the deadline on its own clock, which the replica set adds.
      deadline: Math.floor(this.#clock.date().getTime() + deadlineAt - this.#clock.now()),
    };
    let reply: Reply;
    try {
      const options = { deadlineAt, signal };
      reply = await (this.#sharding?.send(message, request.scope(), options) ??
        this.#replicaSet.write('records.write', [message], options));
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      throw new MutationOutcomeUnknownError(idempotencyKey, { cause: error });
    }
    if (reply.status === 'rejected') {
      const { operation, scope } = request;
      throw errorOf(reply, { ...scope(), operation, idempotencyKey, inputAt, maxUpdates, permissions });
    }
    const result = parse(reply['rows']);
    // `transact` also stores that a mutation has failed.
    if (result !== null) onApplied?.();
    return { bookmark: bookmarkOf(idempotencyKey, reply), result };
  }
}

const inputsAt =
  (pathAt: (place: number) => string): InputAt =>
  (place, field) =>
    field === null ? pathAt(place) : `${pathAt(place)}.${field}`;

function bookmarkOf(requestId: string, { applied_at: appliedAt, shard }: Reply): string {
  if (typeof appliedAt !== 'number') throw new TypeError('A written reply without its place in the order');
  return encodeBookmark(
    typeof shard === 'string' ? { requestId, appliedAt, shard } : { requestId, appliedAt },
  );
}

function scopeOf(space: Space, items: readonly (NewRow | RowUpdate | RowRemoval)[]): WriteScope {
  const writes = items.map((item): RowWrite => {
    if ('values' in item) return { space, operation: 'add', row: item };
    return 'changes' in item
      ? { space, operation: 'update', update: item }
      : { space, operation: 'remove', ...item };
  });
  return { spaces: [space], writes };
}

const batchOf = (writes: readonly object[]) => ({ operation: 'batch', arguments: { writes } });

function messageOf(write: RowWrite): object {
  const head = { space: write.space.name, operation: write.operation };
  if (write.operation === 'add')
    return { ...head, arguments: { rows: [withoutTrailingNulls(write.row.values)] } };
  return { ...head, arguments: write.operation === 'update' ? write.update : argumentsOf(write) };
}

/** Older nodes refuse `expected`, even an empty one. */
const argumentsOf = ({ id, expected }: RowRemoval): object =>
  Object.keys(expected).length > 0 ? { id, expected } : { id };

/** A node that does not have the newest fields yet accepts a row without them. */
function withoutTrailingNulls(values: readonly StoredValue[]): readonly StoredValue[] {
  return values.slice(0, values.findLastIndex((value) => value !== null) + 1);
}

function parseOnlyRow(space: Space, rows: unknown): Row {
  const [row, ...others] = parseRows(space, rows);
  if (row === undefined || others.length > 0) throw new TypeError('Not one row but none or several');
  return row;
}
