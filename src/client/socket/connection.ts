import { isObject } from '../json.js';

/** The part of a WebSocket that browsers and the package `ws` have in common. */
interface Socket {
  onclose: ((event: { readonly code: number; readonly reason: string }) => void) | null;
  onerror: (() => void) | null;
  onmessage: (() => void) | null;
  send(text: string): void;
  close(code: number, reason: string): void;
}

const isSocket = (value: unknown): value is Socket => isObject(value) && typeof value['send'] === 'function';

/** The close event of `terminate()` in graphql-ws, after which the library reconnects. */
const terminated = { code: 4499, reason: 'Terminated' };

/** The current WebSocket of a graphql-ws client, with timers that end when the socket closes. */
export class Connection {
  #socket: Socket | null = null;
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

  get isOpen(): boolean {
    return this.#socket !== null;
  }

  noteOpened(socket: unknown): void {
    this.noteClosed();
    if (isSocket(socket)) this.#socket = socket;
  }

  noteClosed(): void {
    this.#socket = null;
    for (const name of this.#timers.keys()) this.clearTimer(name);
  }

  send(message: object): void {
    this.#socket?.send(JSON.stringify(message));
  }

  setTimer(name: string, { delayMs, run }: { readonly delayMs: number; readonly run: () => void }): void {
    this.clearTimer(name);
    this.#timers.set(name, setTimeout(run, delayMs));
  }

  clearTimer(name: string): void {
    clearTimeout(this.#timers.get(name));
    this.#timers.delete(name);
  }

  /** Makes graphql-ws reconnect now. On a broken network, `close()` alone would wait for the closing handshake. */
  terminate(): void {
    const socket = this.#socket;
    if (socket === null) return;
    const reportClosed = socket.onclose;
    // The package `ws` throws an error that has no handler.
    Object.assign(socket, { onclose: null, onmessage: null, onerror: () => {} });
    socket.close(terminated.code, terminated.reason);
    reportClosed?.(terminated);
  }
}
