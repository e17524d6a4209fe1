import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { WebSocket } from 'ws';
import type { ExactCpuTime } from '../harness/process-usage.js';
import type { Message, Result, View } from './model.js';

/** The connection of one user. */
export interface ChatClient {
  /** Opens a live query, and returns the function that closes it. */
  watch(view: View, onResult: (result: Result) => void): () => void;
  /** Resolves when the message is stored. */
  send(message: Message): Promise<void>;
  close(): Promise<void> | void;
}

/** The servers of the gateway or of its peer, with the rows of a model. */
export interface Side {
  readonly name: string;
  /** The processes whose CPU time counts, with their children, by name. */
  readonly processes: Readonly<Record<string, ExactCpuTime>>;
  readonly sockets: CountedSockets;
  connect(userId: string, onError: (error: unknown) => void): ChatClient;
  /** Runs the measured part of a scenario, under a profiler if one is wanted. */
  profile<T>(label: string, work: () => Promise<T>): Promise<T>;
}

/** Counts the bytes that WebSockets receive, as they are on the wire. */
export class CountedSockets {
  readonly WebSocket: new (url: string | URL, protocols?: string | string[]) => WebSocket;
  readonly #connections: Socket[] = [];

  constructor() {
    const connections = this.#connections;
    class CountedWebSocket extends WebSocket {
      constructor(url: string | URL, protocols?: string | string[]) {
        super(url, protocols);
        this.once('upgrade', ({ socket }: IncomingMessage) => connections.push(socket));
        // As in a browser, an error must not end the process. The client library reports the close that follows.
        this.on('error', () => {});
      }
    }
    this.WebSocket = CountedWebSocket;
  }

  get receivedBytes(): number {
    return this.#connections.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  }
}
