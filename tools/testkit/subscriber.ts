import { setTimeout as delay } from 'node:timers/promises';
import { createClient, type SubscribePayload } from 'graphql-ws';
import { WebSocket } from 'ws';
import { asObject } from '../../src/base/json.js';

export interface Received<Data> {
  readonly data: Data;
  /** False if a live query says that it has not seen one moment. */
  readonly isSnapshot: boolean;
}

interface Subscription<Data, Event> {
  /** Called for each connection. */
  readonly payloadAfter: (last: Event | undefined) => SubscribePayload;
  readonly eventOf: (result: Received<Data>) => Event;
}

const reconnectDelayMs = 50;

/** Subscribes over a WebSocket. When that closes, it subscribes on the next gateway. An error ends it. */
export class Subscriber<Data, Event = Received<Data>> {
  /** As received: nothing is sorted or dropped. */
  readonly events: Event[] = [];
  /** The code of the error that has ended the subscription, such as CURSOR_EXPIRED. */
  failure: string | null = null;
  reconnects = 0;
  readonly #subscription: Subscription<Data, Event>;
  #isStopped = false;
  #disconnect = (): void => {};
  #following = Promise.resolve();

  protected constructor(subscription: Subscription<Data, Event>) {
    this.#subscription = subscription;
  }

  /** Opens a live query. `urls` are those of gateways, such as `http://127.0.0.1:4000`. */
  static live<Data>(
    urls: readonly string[],
    query: string,
    variables: Record<string, unknown> = {},
  ): Subscriber<Data> {
    const subscription = {
      payloadAfter: () => ({ query, variables }),
      eventOf: (result: Received<Data>) => result,
    };
    return new Subscriber(subscription).connect(urls);
  }

  /** Closes the connection, and ignores the events in flight. */
  reconnect(): void {
    this.#disconnect();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#disconnect();
    await this.#following;
  }

  protected connect(urls: readonly string[]): this {
    this.#following = this.#follow(urls);
    return this;
  }

  async #follow(urls: readonly string[]): Promise<void> {
    while (!this.#isStopped) {
      await this.#receive(urls[this.reconnects % urls.length] ?? '');
      if (this.#isStopped || this.failure !== null) return;
      this.reconnects += 1;
      await delay(reconnectDelayMs);
    }
  }

  /** Resolves when the connection or the subscription has ended. */
  async #receive(gatewayUrl: string): Promise<void> {
    const { payloadAfter, eventOf } = this.#subscription;
    const url = `${gatewayUrl.replace(/^http/, 'ws')}/graphql`;
    const client = createClient({ url, webSocketImpl: WebSocket, retryAttempts: 0 });
    const results = client.iterate<Data, { isSnapshot?: false }>(payloadAfter(this.events.at(-1)));
    this.#disconnect = () => void results.return?.();
    try {
      for await (const { data, errors, extensions } of results) {
        if (data == null || errors !== undefined) return this.#fail(errors ?? []);
        this.events.push(eventOf({ data, isSnapshot: extensions?.isSnapshot ?? true }));
      }
    } catch (error) {
      // Anything else is an event of the socket.
      if (Array.isArray(error)) this.#fail(error);
    }
  }

  #fail(errors: readonly unknown[]): void {
    const { code } = asObject(asObject(errors[0])['extensions']);
    this.failure = typeof code === 'string' ? code : JSON.stringify(errors);
  }
}
