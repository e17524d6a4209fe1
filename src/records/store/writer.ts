import type { Clock } from '../../clock.js';
import { OutcomeUnknownError } from '../../replicaset/errors.js';
import type { ReplicaSet, WriteOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { MutationOutcomeUnknownError } from '../model/errors.js';
import type { Permissions } from '../model/permissions.js';
import { errorOf } from '../protocol/rejection.js';
import { encodeWrite, parseWritten, type WriteRequest } from '../protocol/writes.js';
import type { Write, Written } from '../query/write.js';
import type { ShardedWrites } from './sharded/sharded-writes.js';

export interface WriteCall {
  readonly idempotencyKey: string;
  /** See `WriteRequest`. */
  readonly repeatableBy: string | null;
  /** An error names only what these allow to read. */
  readonly permissions: Permissions;
  readonly operation: WriteOptions;
}

/** Sends the writes of all callers. Rejects like `ReplicaSet.write`, like `ShardedWrites.send`, and with model/errors.ts. */
export class Writer {
  readonly #replicaSet: Pick<ReplicaSet, 'write'>;
  readonly #clock: Clock;
  readonly #sharded: ShardedWrites | null;

  constructor(replicaSet: Pick<ReplicaSet, 'write'>, clock: Clock, sharded: ShardedWrites | null) {
    this.#replicaSet = replicaSet;
    this.#clock = clock;
    this.#sharded = sharded;
  }

  async write(write: Write, call: WriteCall): Promise<Written> {
    const { idempotencyKey, repeatableBy, permissions } = call;
    const { deadlineAt, signal = null } = call.operation;
    const { space = null, operation, arguments: given, identity } = encodeWrite(write);
    const request: WriteRequest = {
      space,
      operation,
      arguments: given,
      identity,
      repeatable_by: repeatableBy,
      request_id: idempotencyKey,
      deadline: Math.floor(this.#clock.date().getTime() + deadlineAt - this.#clock.now()),
    };
    let reply: Reply;
    try {
      const options = { deadlineAt, signal };
      reply = await (this.#sharded?.send(request, write, options) ??
        this.#replicaSet.write('records.write', [request], options));
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      throw new MutationOutcomeUnknownError(idempotencyKey, { cause: error });
    }
    if (reply.status === 'rejected') throw errorOf(reply, { ...write, idempotencyKey, permissions });
    return parseWritten(reply, write, idempotencyKey);
  }
}
