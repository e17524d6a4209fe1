import type { ProgressListener } from '../../records/query/position.js';

/** Limits the messages to a subscriber whose filter skips the changes of a busy space. */
const reportIntervalMs = 1_000;

/**
 * Tells `employee-gateway/client` where to resume a subscription to changes, if its request has the extension `reportCursor`.
 * The message of an event carries the cursor beside its payload, whatever the subscription selects. At the start, and after
 * skipped changes, the cursor travels in a `pong`: the protocol allows that message at any time, and it is not an event.
 */
export class CursorReporter implements ProgressListener {
  readonly #id: string;
  readonly #send: (text: string) => Promise<void>;
  #eventCursor: string | null = null;
  #encodeUnreported: (() => string) | null = null;
  /** True while a report is being sent, and for the interval after it. */
  #isPaused = false;

  constructor(operationId: string, send: (text: string) => Promise<void>) {
    this.#id = operationId;
    this.#send = send;
  }

  noteEvent(cursor: string): void {
    this.#eventCursor = cursor;
    this.#encodeUnreported = null;
  }

  notePosition(encodeCursor: () => string): void {
    this.#encodeUnreported = encodeCursor;
    if (!this.#isPaused) void this.#report();
  }

  /** Sends the serialized result of the last noted event. */
  sendResult(resultJson: string): Promise<void> {
    const id = JSON.stringify(this.#id);
    const cursor = JSON.stringify(this.#eventCursor);
    return this.#send(`{"id":${id},"type":"next","cursor":${cursor},"payload":${resultJson}}`);
  }

  stop(): void {
    this.#encodeUnreported = null;
  }

  async #report(): Promise<void> {
    const cursor = this.#encodeUnreported?.();
    this.#encodeUnreported = null;
    this.#isPaused = cursor !== undefined;
    if (cursor === undefined) return;

    await this.#send(JSON.stringify({ type: 'pong', payload: { id: this.#id, cursor } }));
    setTimeout(() => void this.#report(), reportIntervalMs).unref();
  }
}
