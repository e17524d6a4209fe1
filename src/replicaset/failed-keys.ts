import type { Clock } from '../base/clock.js';
import type { FailedKeys } from '../base/fast-lane.js';
import { joinWave } from '../base/waves.js';
import type { ReplicaSet } from './replica-set.js';
import type { ReplicaSetView } from './view.js';

/** The limit of write/failed_keys.lua. */
export const maxKeysPerList = 1_000;
/** A busy leader replies sooner. A request that waits for longer has gained little by overtaking. */
const timeoutMs = 1_000;

interface LeaderSource {
  readonly clock: Clock;
  readonly getView: () => ReplicaSetView;
  readonly read: ReplicaSet['read'];
}

/** The keys that share a call. */
interface Batch {
  readonly add: string[];
  readonly find: string[];
  /** Resolves to the keys of `find` that the leader knows. */
  readonly found: Promise<ReadonlySet<unknown>>;
}

/** Keeps the failed keys of all gateways on the leader: write/failed_keys.lua. The keys of one wave share a call. */
export class LeaderFailedKeys implements FailedKeys {
  readonly #source: LeaderSource;
  #unsentBatch: Batch | null = null;

  constructor(source: LeaderSource) {
    this.#source = source;
  }

  add(key: string): void {
    this.#joinBatch().add.push(key);
  }

  async has(key: string): Promise<boolean> {
    const batch = this.#joinBatch();
    batch.find.push(key);
    const found = await batch.found;
    return found.has(key);
  }

  #joinBatch(): Batch {
    const unsent = this.#unsentBatch;
    if (unsent !== null && unsent.add.length + unsent.find.length < maxKeysPerList) return unsent;

    const found = new Promise<void>(joinWave).then(() => this.#send(batch));
    const batch: Batch = { add: [], find: [], found };
    this.#unsentBatch = batch;
    return batch;
  }

  /** Never rejects. Without the reply of a leader, no key is known. */
  async #send(batch: Batch): Promise<ReadonlySet<unknown>> {
    const { clock, getView, read } = this.#source;
    if (this.#unsentBatch === batch) this.#unsentBatch = null;
    if (getView().leader === null) return new Set();

    const request = { op: 'failed_keys', add: batch.add, find: batch.find } as const;
    try {
      const reply = await read(request, {
        target: { kind: 'leader' },
        deadlineAt: clock.now() + timeoutMs,
        isBackground: true,
      });
      const { found } = reply;
      return new Set(Array.isArray(found) ? found : []);
    } catch {
      return new Set();
    }
  }
}
