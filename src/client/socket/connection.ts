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

/** The close code of `terminate()` in graphql-ws, after which the library reconnects. */
const terminatedCloseCode = 4499;

/** The current WebSocket of a graphql-ws client, with timers that end when the socket closes. */
export class Connection {
  #socket: Socket | null = null;
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();

  get socket(): object | null {
    return this.#socket;
  }

  get isOpen(): boolean {
    return this.#socket !== null;
  }

  noteOpened(socket: unknown): void {
    this.noteClosed();
    if (isSocket(socket)) this.#socket = socket;
  }

  noteClosed(): void {
    // After `terminate()`, a late event would move the cursor of its subscription without reaching the application.
    if (this.#socket !== null) Object.assign(this.#socket, { onmessage: null });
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
  terminate(reason: string): void {
    const socket = this.#socket;
    if (socket === null) return;
    const reportClosed = socket.onclose;
    // The package `ws` throws an error that has no handler.
    Object.assign(socket, { onclose: null, onmessage: null, onerror: () => {} });
    socket.close(terminatedCloseCode, 'Terminated');
    reportClosed?.({ code: terminatedCloseCode, reason });
  }
}
