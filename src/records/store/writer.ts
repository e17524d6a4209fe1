import { OutcomeUnknownError } from '../../replicaset/errors.js';
import type { WriteOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { MutationOutcomeUnknownError } from '../model/errors.js';
import { errorOf } from '../protocol/rejection.js';
import { parseWritten, requestOf, writeArgumentsOf, type Attempt } from '../protocol/writes.js';
import type { Write, Written } from '../query/write.js';
import type { Cluster } from './reader.js';
import type { ShardedWrites } from './sharded/sharded-writes.js';

/** Rejects like `ReplicaSet.write`, like `ShardedWrites.send`, and with model/errors.ts. */
export type Writer = (write: Write, attempt: Attempt, options: WriteOptions) => Promise<Written>;

/** Sends the writes of all callers. */
export function createWriter(
  { home, clock }: Pick<Cluster, 'home' | 'clock'>,
  sharded: ShardedWrites | null,
): Writer {
  return async (write, attempt, { deadlineAt, signal = null }) => {
    const request = requestOf(write, attempt, Math.floor(clock.date().getTime() + deadlineAt - clock.now()));
    const options = { deadlineAt, signal };
    let reply: Reply;
    try {
      reply = await (sharded?.send(request, write, { ...options, author: attempt.author }) ??
        home.write('records.write', writeArgumentsOf(write, request, attempt.author), options));
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      throw new MutationOutcomeUnknownError(attempt.idempotencyKey, { cause: error });
    }
    if (reply.status === 'rejected') throw errorOf(reply, { ...write, ...attempt });
    return parseWritten(reply, write, attempt.idempotencyKey);
  };
}
