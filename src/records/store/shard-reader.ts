import type { Clock } from '../../base/clock.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { createNoLeaderError, NodeOutdatedError } from '../../replicaset/errors.js';
import { MomentLostError } from '../model/errors.js';
import type { RepliesByKind } from '../protocol/read-replies.js';
import { preferNode } from '../query/read-mode.js';
import type { Read, ReadKind } from '../query/read.js';
import { BatchReader } from './batches/batch-reader.js';
import type { StoreOperation } from './operation.js';
import type { ReadStep } from './read-step.js';

interface ReaderOptions {
  readonly clock: Clock;
  readonly isSelectOnly: boolean;
  readonly shardName: () => string;
}

/** Sends the reads of one shard. Each shard has its own reader, so that no read waits for a shard that it does not need. */
export class ShardReader {
  readonly #replicaSet: Pick<ReplicaSetObserver, 'view'>;
  readonly #clock: Clock;
  readonly #shardName: () => string;
  readonly #batches: BatchReader;

  constructor(replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>, options: ReaderOptions) {
    this.#replicaSet = replicaSet;
    this.#clock = options.clock;
    this.#shardName = options.shardName;
    this.#batches = new BatchReader({ replicaSet, clock: options.clock, isSelectOnly: options.isSelectOnly });
  }

  /**
   * Sends one request (`step`) of a read, and resolves to the reply. For a live query, also passes on the stamp of the reply,
   * which says where the change logs ended.
   */
  read<Kind extends ReadKind>(
    read: Read<Kind>,
    step: ReadStep,
    operation: StoreOperation,
  ): Promise<RepliesByKind[Kind]>;
  read(read: Read, step: ReadStep, operation: StoreOperation): Promise<RepliesByKind[ReadKind]> {
    if (operation.meter?.error) return Promise.reject(operation.meter.error);
    const { view } = this.#replicaSet;
    operation.firstReadAt ??= this.#clock.now();
    const { onStamp } = operation;
    if (onStamp === undefined) return this.#send(read, step, operation);

    // Only live queries have `onStamp`. A limited number of them run at a time, so a query that waited for a leader would
    // hold up the other queries. It fails at once instead, and is retried later.
    if (view.leader === null) return Promise.reject(createNoLeaderError(view));
    return this.#send(read, step, operation).then((reply) => {
      if (reply.stamp === undefined) throw new TypeError('A reply without a stamp');
      onStamp(this.#shardName(), reply.stamp);
      return reply;
    });
  }

  #send(read: Read, step: ReadStep, operation: StoreOperation): Promise<RepliesByKind[ReadKind]> {
    if (step.moment !== undefined)
      return this.#sendAtMoment({ ...read, mode: preferNode(read.mode, step.moment.node) }, step, operation);

    const needsNoMark = step.followsBuckets === true || step.merge !== undefined;
    const mark = needsNoMark ? undefined : operation.moment?.getMark(this.#shardName(), read.mode);
    return this.#batches.read(read, { step, operation, mark });
  }

  async #sendAtMoment(
    read: Read,
    step: ReadStep,
    operation: StoreOperation,
  ): Promise<RepliesByKind[ReadKind]> {
    try {
      return await this.#batches.read(read, { step, operation });
    } catch (error) {
      // A release has changed the order of a count.
      throw error instanceof NodeOutdatedError ? new MomentLostError() : error;
    }
  }
}
