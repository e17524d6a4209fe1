import type { Writable } from 'node:stream';

const maxBatchBytes = 64 * 2 ** 10;

/**
 * Sends all that is written to one connection in one event-loop iteration with one system call. With 10,000 subscribers, system
 * calls are most of the work of a change of leadership.
 */
export class SocketWriteBatcher {
  #isCorked = false;
  /** True if the socket had sent everything before this iteration. */
  #isDrained = true;

  /**
   * `write` must call back when the data has left this process. Resolves at once if the socket has sent everything before, else
   * after that callback: so a slow client delays its next result.
   */
  send(socket: Writable, write: (onSent: () => void) => void): Promise<void> {
    if (!this.#isCorked) this.#cork(socket);
    if (!this.#isDrained || socket.writableLength > maxBatchBytes)
      return new Promise((resolve) => write(resolve));
    write(() => {});
    return Promise.resolve();
  }

  #cork(socket: Writable): void {
    this.#isCorked = true;
    this.#isDrained = socket.writableLength === 0;
    socket.cork();
    // Runs after all promise callbacks that are due.
    process.nextTick(() => {
      this.#isCorked = false;
      socket.uncork();
    });
  }
}
