import { setTimeout as delay } from 'node:timers/promises';
import { OperatorError } from '../../base/errors.js';
import type { NodeSteps } from '../node-steps.js';
import type { NodeStepArguments, NodeStepName, NodeStepResult } from '../steps/step-table.js';
import { runWhileProgressing, WaitTracker } from '../waits.js';

type Shard = NodeSteps['shards']['all'][number];

/** The time after which records/operator/backup.lua lets a lease expire. It is useless to wait longer for a silent node. */
const leaseMs = 10_000;
const renewalIntervalMs = leaseMs / 10;

/** The node has failed, has stopped leading, or has let the lease expire. The backup must begin again. */
export class LostLeaseError extends OperatorError {}

/**
 * A lease that a backup holds on the leader of one shard. Meanwhile the leader moves no buckets, and keeps the files of its snapshot.
 * The lease is renewed in the background until `end`, so it expires if the command crashes. Calls to the leader reject with
 * LostLeaseError if the lease is lost.
 */
export class BackupLease {
  readonly shardName: string;
  /** The leader that has granted the lease. */
  readonly node: string;
  readonly #nodes: NodeSteps;
  readonly #id: string;
  readonly #ended = new AbortController();
  #renewals: Promise<void> = Promise.resolve();

  private constructor(nodes: NodeSteps, lease: { id: string; node: string; shardName: string }) {
    this.shardName = lease.shardName;
    this.node = lease.node;
    this.#nodes = nodes;
    this.#id = lease.id;
  }

  /** Takes a lease for the backup with this id, and starts renewing it. */
  static async acquire(nodes: NodeSteps, shard: Shard, id: string): Promise<BackupLease> {
    const { node } = await nodes.runOnLeader(shard, 'backup.begin', { id });
    const lease = new BackupLease(nodes, { id, node, shardName: shard.name });
    lease.#renewals = lease.#renewUntilEnded();
    return lease;
  }

  /** Waits for the moves of buckets that had begun before the lease. */
  async waitForBucketMoves(): Promise<void> {
    await this.#run('backup.wait_for_moves', { id: this.#id });
  }

  writeSnapshot() {
    return this.#run('backup.snapshot', { id: this.#id });
  }

  /** Lets buckets move again. The leader still keeps the files. */
  async releaseBuckets(): Promise<void> {
    await this.#run('backup.release_buckets', { id: this.#id });
  }

  /** Yields a file of the snapshot in chunks. */
  async *readFile(name: string): AsyncGenerator<Buffer> {
    let offset = 0;
    for (;;) {
      const chunk = await this.#readChunk(name, offset);
      if (chunk.length === 0) return;
      offset += chunk.length;
      yield chunk;
    }
  }

  /** Repeats an interrupted read. The node keeps the files for as long as the lease lasts, even if another node leads by then. */
  async #readChunk(name: string, offset: number): Promise<Buffer> {
    const waits = new WaitTracker();
    for (;;) {
      const encoded = await this.#try('backup.read', { id: this.#id, name, offset });
      if (encoded === null) throw this.#createLostError();
      if (encoded !== undefined) return Buffer.from(encoded, 'base64url');

      const timedOut = waits.update([{ text: this.node, timeoutMs: leaseMs }], performance.now());
      if (timedOut.length > 0) throw this.#createLostError();
      await this.#nodes.pause();
    }
  }

  /** Stops the renewals, and gives the lease back. Never rejects. */
  async end(): Promise<void> {
    this.#ended.abort();
    await this.#renewals;
    await this.#runIgnoringFailure('backup.finish');
  }

  async #renewUntilEnded(): Promise<void> {
    const { signal } = this.#ended;
    for (;;) {
      // The delay rejects only when the lease is ended.
      await delay(renewalIntervalMs, undefined, { signal }).catch(() => {});
      if (signal.aborted) return;
      await this.#runIgnoringFailure('backup.renew');
    }
  }

  /** Runs a step whose failure needs no handling, because the lease then expires by itself. */
  async #runIgnoringFailure(step: 'backup.renew' | 'backup.finish'): Promise<void> {
    await this.#nodes.tryOnNode(this.node, step, { id: this.#id }).catch(() => {});
  }

  async #run<Name extends NodeStepName>(
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<NonNullable<NodeStepResult<Name>>> {
    const result = await this.#try(step, ...args);
    if (result == null) throw this.#createLostError();
    return result;
  }

  /** Resolves to undefined if the call was interrupted, and to null if the node no longer has the lease or the leadership. */
  #try<Name extends NodeStepName>(
    step: Name,
    ...args: NodeStepArguments<Name>
  ): Promise<NodeStepResult<Name> | undefined> {
    const { node } = this;
    let timesReachable = 0;
    return runWhileProgressing((abandon) => this.#nodes.tryDespiteSilence({ node, abandon }, step, ...args), {
      measure: () => {
        if (this.#nodes.isReachable(node)) timesReachable += 1;
        return { progress: timesReachable, timeoutMs: leaseMs };
      },
      createError: () => this.#createLostError(),
    });
  }

  #createLostError(): LostLeaseError {
    return new LostLeaseError(`${this.node} has failed or stopped leading`, [
      'run check, and repeat the backup',
    ]);
  }
}
