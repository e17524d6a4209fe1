import { setTimeout as delay } from 'node:timers/promises';
import { ClusterUnavailableError, OverloadedError } from '../../../replicaset/errors.js';
import type { Space } from '../../model/space.js';
import { readCursorKey, type CursorKey } from '../../protocol/changes.js';
import { inspectSignature, readsWholeLog } from '../../query/position.js';
import type { StoreCluster } from '../reader.js';
import { feedTimeoutMs } from './feed.js';

/*
 * A cursor of changes opens the log from its position on, with removed rows and former values. Positions can be guessed: the entries of a
 * transaction have consecutive numbers and one time. So gateways sign the cursors that they issue, with a key that the home shard keeps.
 */

/** A restore can bring another key, which all gateways must soon agree on. */
const maxKeyAgeMs = 10_000;
const retryDelayMs = 100;

/** The gateway's copy of the key. The nodes send it with the end of a log, so the methods take any space whose changes are recorded. */
export class CursorKeys {
  readonly #cluster: Pick<StoreCluster, 'home' | 'clock'>;
  /** Null until the leader has replied, and if the leader has no key. */
  #key: CursorKey | null = null;
  #readAt: number | null = null;
  readonly #readsInFlight = new Map<Space, Promise<void>>();

  constructor(cluster: Pick<StoreCluster, 'home' | 'clock'>) {
    this.#cluster = cluster;
  }

  /** The secret to sign with, once `load` or `waitForKey` has resolved. */
  get secret(): string | null {
    return this.#key?.secret ?? null;
  }

  /** Waits only for the first read. Later it refreshes the key in the background. Rejects like `readCursorKey`. */
  async load(space: Space): Promise<void> {
    if (this.#readAt === null) return this.#read(space);
    // After a failure, the next call tries again.
    if (this.#cluster.clock.now() - this.#readAt > maxKeyAgeMs) this.#read(space).catch(() => {});
    return undefined;
  }

  /** Like `load`, but waits for as long as there is no leader, until the signal aborts. */
  waitForKey(space: Space, signal: AbortSignal): Promise<void> {
    return retryWhileUnavailable(() => this.load(space), signal);
  }

  /** Resolves to true if a gateway has issued the cursor. Waits and rejects like `waitForKey`. */
  async isIssued(space: Space, cursor: string, signal: AbortSignal): Promise<boolean> {
    await this.waitForKey(space, signal);
    if (this.#accepts(space, cursor)) return true;
    // Another gateway can have a newer key.
    await retryWhileUnavailable(() => this.#read(space), signal);
    return this.#accepts(space, cursor);
  }

  #accepts(space: Space, cursor: string): boolean {
    if (this.#key === null) return true;
    const signature = inspectSignature(cursor, this.#key.secret);
    if (signature !== 'missing') return signature === 'valid';
    // Clients can still have cursors from before the key was created.
    return this.#key.acceptsUnsigned && !readsWholeLog(space, cursor);
  }

  #read(space: Space): Promise<void> {
    const { home, clock } = this.#cluster;
    const read = async (): Promise<void> => {
      this.#key = await readCursorKey(home, space, { deadlineAt: clock.now() + feedTimeoutMs });
      this.#readAt = clock.now();
    };
    return this.#readsInFlight.getOrInsertComputed(space, () =>
      read().finally(() => this.#readsInFlight.delete(space)),
    );
  }
}

async function retryWhileUnavailable(read: () => Promise<void>, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      const isTemporary = error instanceof ClusterUnavailableError || error instanceof OverloadedError;
      if (!isTemporary) throw error;
      await delay(retryDelayMs, undefined, { signal });
    }
  }
}
