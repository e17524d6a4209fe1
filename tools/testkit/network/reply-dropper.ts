import { readHeader } from '../../../src/tarantool/frame-header.js';
import { FrameSplitter } from '../../../src/tarantool/frames.js';

/** Selects the reply that is dropped. */
export interface ReplyDrop {
  /** A string in the request, such as the name of a function. */
  readonly containing: string;
  /** How many bytes of the reply still pass; never all of them. */
  readonly afterBytes: number;
}

const greetingLength = 128;

/**
 * Drops the reply to a selected request on one connection of Tarantool's protocol: the server has executed the request, and
 * the client does not learn it.
 */
export class ReplyDropper {
  /** Returns the drop that a request is subject to, at most once. */
  readonly #claim: (request: Buffer) => ReplyDrop | null;
  readonly #requests = new FrameSplitter();
  readonly #replies = new FrameSplitter();
  #hasGreeted = false;
  #selected: { readonly sync: number; readonly drop: ReplyDrop } | null = null;
  #isOver = false;

  constructor(claim: (request: Buffer) => ReplyDrop | null) {
    this.#claim = claim;
    // Only the server sends a greeting, and a splitter expects one.
    this.#requests.push(Buffer.alloc(greetingLength));
  }

  /** Must get all bytes to the server. */
  watchRequests(bytes: Buffer): void {
    for (const frame of this.#requests.push(bytes)) {
      const drop = this.#selected === null ? this.#claim(frame) : null;
      if (drop !== null) this.#selected = { sync: readHeader(frame).sync, drop };
    }
  }

  /** Returns the complete frames that pass to the client, and whether the connection ends after them. */
  filterReplies(bytes: Buffer): { readonly passing: Buffer; readonly isDropped: boolean } {
    const passing: Buffer[] = [];
    if (this.#isOver) return { passing: Buffer.alloc(0), isDropped: false };
    for (const frame of this.#replies.push(bytes)) {
      const isSelected = this.#hasGreeted && readHeader(frame).sync === this.#selected?.sync;
      this.#hasGreeted = true;
      if (!isSelected || this.#selected === null) {
        passing.push(frame);
        continue;
      }
      this.#isOver = true;
      passing.push(frame.subarray(0, Math.min(this.#selected.drop.afterBytes, frame.length - 1)));
      return { passing: Buffer.concat(passing), isDropped: true };
    }
    return {
      passing: passing.length === 1 && passing[0] ? passing[0] : Buffer.concat(passing),
      isDropped: false,
    };
  }
}
