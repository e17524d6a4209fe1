import type { Clock } from '../base/clock.js';
import {
  parseQueueReply,
  type QueueOperation,
  type QueueReply,
  type QueueRequest,
  sendQueueRequest,
} from '../records/protocol/task-calls.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { type BucketRouter, createBucketRouter } from '../shards/bucket-router.js';
import { getFirstShard, type Shard, type Shards } from '../shards/shards.js';

/** Longer than a failover, and than a node lets a gateway wait for work. */
export const callTimeoutMs = 5_000;

type Arguments<Name extends QueueOperation> = QueueRequest<Name>['arguments'];

interface ShardCall {
  readonly shard: Shard;
  readonly signal?: CancelSignal | null;
  readonly timeoutMs?: number;
}

interface BucketCall extends Omit<ShardCall, 'shard'> {
  readonly bucket: number;
}

/** The queues of tasks on all shards. All calls reject like `ReplicaSet.read`, or with NotAvailableError. */
export class TaskQueue {
  readonly shards: Shards;
  /** Null without sharding. */
  readonly router: BucketRouter | null;
  readonly #clock: Clock;

  constructor(shards: Shards, clock: Clock, router = createBucketRouter(shards, clock)) {
    this.shards = shards;
    this.router = router;
    this.#clock = clock;
  }

  async callShard<Name extends QueueOperation>(
    { shard, signal = null, timeoutMs = callTimeoutMs }: ShardCall,
    queue: Name,
    args: Arguments<Name>,
  ): Promise<QueueReply<Name>> {
    const options = { deadlineAt: this.#clock.now() + timeoutMs, signal };
    const reply = await sendQueueRequest(shard.replicaSet, { queue, arguments: args }, options);
    return parseQueueReply(queue, reply);
  }

  /** Calls the shard that has a bucket now. */
  async callBucket<Name extends QueueOperation>(
    { bucket, signal = null, timeoutMs = callTimeoutMs }: BucketCall,
    queue: Name,
    args: Arguments<Name>,
  ): Promise<QueueReply<Name>> {
    const options = { deadlineAt: this.#clock.now() + timeoutMs, signal };
    const send = (shard: Shard) =>
      sendQueueRequest(shard.replicaSet, { queue, arguments: args, bucket }, options);
    const reply = await (this.router?.callBucketOwner(bucket, options, send) ??
      send(getFirstShard(this.shards)));
    return parseQueueReply(queue, reply);
  }
}
