/*
 * Keeps a burst of large writes in the gateway. A connection and a leader serve in the order of arrival, so a small write waits for all
 * bytes that were sent before it. Each class of sizes has its own slots, so a write never queues here behind far larger writes.
 */
import { getHeapStatistics } from 'node:v8';
import type { Clock } from '../base/clock.js';
import type { FailedKeys } from '../base/fast-lane.js';
import { isObject } from '../base/json.js';
import { Throttle, type ThrottledRequest } from './throttle.js';
import type { GiveUpReason } from './wait-list.js';

/**
 * From the largest writes down. Each class has at most about 4 MiB in flight, as have the smaller writes with their 256 slots. With two
 * slots, the leader validates one write while the followers confirm the other.
 */
const sizeClasses = [
  { minBytes: 2 ** 20, slots: 2 },
  { minBytes: 2 ** 18, slots: 4 },
  { minBytes: 2 ** 16, slots: 16 },
  { minBytes: 2 ** 14, slots: 64 },
];
/** As for the requests that wait for the CPU. */
const waitingHeapShare = 0.25;
/** A number takes at most this much in MessagePack. */
const bytesPerValue = 9;
/** Counting the UTF-8 bytes of each shorter string would slow down small writes. */
const minMeasuredLength = 100;

interface LargeWritesOptions {
  readonly clock: Clock;
  readonly failedKeys: FailedKeys;
  /** The default is the limit of V8, which `--max-old-space-size` sets. */
  readonly heapLimitBytes?: number;
}

/** The claim of one large write on a slot. The write can take and release the slot several times. */
export interface LargeWriteSlot {
  /** True if the write has its slot already, or has got it without waiting. */
  tryAcquire(): boolean;
  /** Waits for the slot. Resolves to `refused` if the waiting writes take too much memory. Never rejects. */
  acquire(request: ThrottledRequest): Promise<'acquired' | 'refused' | GiveUpReason>;
  /** Idempotent. */
  release(): void;
}

/** The slots for the large writes to one replica set. */
export class LargeWrites {
  readonly #classes: readonly { readonly minBytes: number; readonly throttle: Throttle }[];
  readonly #maxWaitingBytes: number;
  #waitingBytes = 0;

  constructor({ clock, failedKeys, heapLimitBytes }: LargeWritesOptions) {
    this.#maxWaitingBytes = waitingHeapShare * (heapLimitBytes ?? getHeapStatistics().heap_size_limit);
    const options = { clock, failedKeys, hasSpareCapacity: () => true, countPassed: () => 0 };
    this.#classes = sizeClasses.map(({ minBytes, slots }) => ({
      minBytes,
      throttle: new Throttle({ ...options, name: 'writes', slots }),
    }));
  }

  /** Returns null if the write is small. */
  createSlot(write: object): LargeWriteSlot | null {
    const bytes = estimateBytes(write);
    const throttle = this.#classes.find(({ minBytes }) => bytes >= minBytes)?.throttle;
    if (throttle === undefined) return null;

    let isHeld = false;
    return {
      tryAcquire: () => (isHeld ||= throttle.tryAcquire()),
      acquire: async (request) => {
        if (this.#waitingBytes + bytes > this.#maxWaitingBytes) return 'refused';
        this.#waitingBytes += bytes;
        const result = await throttle.acquire(request);
        this.#waitingBytes -= bytes;
        isHeld = result === 'acquired';
        return result;
      },
      release() {
        if (isHeld) throttle.release();
        isHeld = false;
      },
    };
  }
}

/** Estimates the encoded size of a request, in far less time than its encoding takes. */
function estimateBytes(request: object): number {
  let bytes = 0;
  const unvisited: unknown[] = [request];
  while (unvisited.length > 0) {
    const value = unvisited.pop();
    bytes += bytesPerValue;
    if (typeof value === 'string') {
      bytes += value.length < minMeasuredLength ? value.length : Buffer.byteLength(value);
    } else if (Array.isArray(value)) {
      for (const item of value) unvisited.push(item);
    } else if (ArrayBuffer.isView(value)) {
      bytes += value.byteLength;
    } else if (value instanceof Map) {
      for (const [key, item] of value) unvisited.push(key, item);
    } else if (isObject(value)) {
      for (const key in value) unvisited.push(key, value[key]);
    }
  }
  return bytes;
}
