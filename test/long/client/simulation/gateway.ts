import { sleep } from '../../../../src/client/time.js';
import { CursorReporter } from '../../../../src/http/sockets/cursor-reporter.js';
import type { SeededRandom } from '../../../../tools/testkit/random.js';
import type { IdentityProvider } from './identity-provider.js';

interface Operation {
  readonly query: string;
  readonly variables?: { readonly tag?: number; readonly value?: number };
  readonly extensions?: {
    readonly idempotencyKey?: string;
    readonly resumeAfter?: string;
    readonly reportCursor?: boolean;
  };
}

type Message =
  | { readonly type: 'connection_init'; readonly payload: { readonly Authorization?: string } }
  | { readonly type: 'subscribe'; readonly id: string; readonly payload: Operation }
  | { readonly type: 'complete'; readonly id: string }
  | { readonly type: 'ping' };

/** A model of the gateway with one row, behind a network that delays and loses messages. */
export class ModelGateway {
  readonly random: SeededRandom;
  readonly provider: IdentityProvider;
  readonly sockets = new Set<ModelSocket>();
  /** Each value that the row has had. The index is the cursor. */
  readonly log = [0];
  /** Each execution, without replays of stored results. */
  readonly executions: { readonly tag: number | undefined; readonly user: string | null }[] = [];
  /** By tag, the position at which a subscription has first been established. */
  readonly starts = new Map<number | undefined, number>();
  isOnline = true;
  readonly #stored = new Map<string, object>();

  constructor(random: SeededRandom, provider: IdentityProvider) {
    this.random = random;
    this.provider = provider;
  }

  get result(): object {
    return { data: { row: { __typename: 'Row', id: '1', value: this.log.at(-1) } } };
  }

  write(value: number): void {
    this.log.push(value);
    // Like the gateway, the model can merge several changes into one live result.
    setTimeout(() => this.sockets.forEach((socket) => socket.publish()), 30);
  }

  execute({ variables = {}, extensions = {} }: Operation, user: string | null): object {
    const key = `${user} ${extensions.idempotencyKey}`;
    const stored = this.#stored.get(key);
    if (stored !== undefined) return stored;

    this.executions.push({ tag: variables.tag, user });
    if (variables.value !== undefined) this.write(variables.value);
    if (extensions.idempotencyKey !== undefined) this.#stored.set(key, this.result);
    return this.result;
  }

  readonly fetch: typeof fetch = async (input, init) => {
    const request = new Request(input, init);
    const operation: Operation = JSON.parse(await request.text());
    await sleep(this.random.between(1, 50));
    if (!this.isOnline) throw new TypeError('Offline');

    const user = this.provider.verify(request.headers.get('authorization'));
    const refusal = { errors: [{ message: 'Expired', extensions: { code: 'UNAUTHENTICATED' } }] };
    const result = user === undefined ? refusal : this.execute(operation, user);
    await sleep(this.random.pick([5, 5, 300, 3_000]));
    if (this.random.next() < 0.2) throw new TypeError('The response was lost');
    return Response.json(result, { status: user === undefined ? 401 : 200 });
  };

  /** Returns the `webSocketImpl` for graphql-ws. */
  createSocketClass(): unknown {
    const states = { CONNECTING: 0, OPEN: open, CLOSING: 2, CLOSED: closed };
    return Object.assign(ModelSocket.bind(null, this), states);
  }
}

const open = 1;
const closed = 3;

/** Subscriptions have a filter, which only this value matches. */
export const subscribedValue = 1;

/** Both ends of a WebSocket. */
class ModelSocket {
  readyState = 0;
  onopen?: () => void;
  onmessage?: (event: object) => void;
  onclose?: (event: object) => void;
  readonly #gateway: ModelGateway;
  readonly #latencyMs: number;
  /** By operation id, the functions that send what is new. */
  readonly #streams = new Map<string, () => void>();
  #user: string | null = null;
  #isBroken = false;

  constructor(gateway: ModelGateway) {
    this.#gateway = gateway;
    this.#latencyMs = gateway.random.pick([2, 20, 150]);
    gateway.sockets.add(this);
    this.#transmit(() => {
      if (!gateway.isOnline) return this.break(1006);
      if (this.readyState === closed) return;
      this.readyState = open;
      this.onopen?.();
    });
  }

  send(text: string): void {
    this.#transmit(() => this.#receive(JSON.parse(text)));
  }

  /** As with the package `ws`, messages still arrive during the closing handshake. */
  close(code: number): void {
    this.readyState = closed;
    this.#transmit(() => this.break(code));
  }

  /** Loses the messages in flight. */
  break(code: number): void {
    this.#isBroken = true;
    this.readyState = closed;
    this.#gateway.sockets.delete(this);
    this.onclose?.({ code, reason: '' });
  }

  expire(): void {
    if (this.#user !== null) this.#transmit(() => this.break(4403));
  }

  publish(): void {
    this.#streams.forEach((sendNews) => sendNews());
  }

  #transmit(arrive: () => void): void {
    setTimeout(() => this.#isBroken || arrive(), this.#latencyMs);
  }

  #reply(message: object): void {
    this.#transmit(() => this.onmessage?.({ data: JSON.stringify(message) }));
  }

  #receive(message: Message): void {
    if (message.type === 'ping') this.#reply({ type: 'pong' });
    if (message.type === 'complete') this.#streams.delete(message.id);
    if (message.type === 'subscribe') this.#start(message.id, message.payload);
    if (message.type !== 'connection_init') return;

    const user = this.#gateway.provider.verify(message.payload.Authorization ?? null);
    if (user === undefined) return this.break(4403);
    this.#user = user;
    this.#reply({ type: 'connection_ack' });
  }

  #start(id: string, operation: Operation): void {
    const payload = this.#gateway.execute(operation, this.#user);
    if (operation.query.includes('@live')) this.#streams.set(id, this.#openLiveQuery(id));
    else if (operation.query.startsWith('subscription'))
      this.#streams.set(id, this.#openSubscription(id, operation));
    else {
      this.#reply({ type: 'next', id, payload });
      this.#transmit(() => this.#reply({ type: 'complete', id }));
    }
    this.#streams.get(id)?.();
  }

  #openLiveQuery(id: string): () => void {
    let sentValue: number | undefined;
    return () => {
      const { log, result } = this.#gateway;
      if (log.at(-1) !== sentValue) this.#reply({ type: 'next', id, payload: result });
      sentValue = log.at(-1);
    };
  }

  #openSubscription(id: string, { variables = {}, extensions = {} }: Operation): () => void {
    const { log, starts } = this.#gateway;
    const start = Number(extensions.resumeAfter ?? log.length - 1);
    this.#transmit(() => {
      if (this.readyState === open && !starts.has(variables.tag)) starts.set(variables.tag, start);
    });

    const send = async (text: string) => this.#reply(JSON.parse(text));
    const reporter = extensions.reportCursor === true ? new CursorReporter(id, send) : null;
    let position = start;
    reporter?.notePosition(() => String(position));
    return () => {
      while (position < log.length - 1) {
        position += 1;
        const payload = { data: { change: { position } } };
        if (log[position] !== subscribedValue) reporter?.notePosition(() => String(position));
        else if (reporter === null) this.#reply({ type: 'next', id, payload });
        else {
          reporter.noteEvent(String(position));
          void reporter.sendResult(JSON.stringify(payload));
        }
      }
    };
  }
}
