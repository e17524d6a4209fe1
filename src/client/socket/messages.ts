import { isObject, type JsonObject } from '../json.js';
import { isErrorList, isResult } from '../results.js';
import type { Connection } from './connection.js';
import { SocketOperation } from './socket-operation.js';

/** graphql-ws ignores a message for an unknown operation. */
const ignoredMessage = { type: 'complete', id: 'ignored' };

/**
 * Rewrites the messages of a graphql-ws client. After a reconnect, the library sends each open operation again as it was, which
 * would apply a mutation twice, and start a subscription at its first cursor.
 */
export class MessageRewriter {
  readonly #connection: Connection;
  /** By request and id. The keys are weak, because no message tells of an operation that is canceled between two connections. */
  readonly #known = new WeakMap<JsonObject, Map<string, SocketOperation>>();
  /** The operations of the current connection, by id. */
  readonly #open = new Map<string, SocketOperation>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  rewriteOutgoing(message: JsonObject): JsonObject {
    const { type, id, payload } = message;
    if (type === 'connection_init') this.#open.clear();
    if (typeof id !== 'string') return message;
    if (type === 'complete') this.#end(id);
    if (type !== 'subscribe' || !isObject(payload)) return message;

    const operationsById = this.#known.get(payload) ?? new Map<string, SocketOperation>();
    const operation = operationsById.get(id) ?? new SocketOperation(payload);
    operationsById.set(id, operation);
    this.#known.set(payload, operationsById);
    this.#open.set(id, operation);
    return { ...message, payload: operation.begin() };
  }

  rewriteIncoming(message: JsonObject): JsonObject {
    const { type, id, payload } = message;
    if (typeof id !== 'string') return message;
    const operation = this.#open.get(id);
    if (operation === undefined) return message;

    if (type === 'next' && isResult(payload)) return { ...message, payload: operation.receive(payload) };
    if (type === 'complete') this.#end(id);
    if (type !== 'error' || !isErrorList(payload)) return message;

    const refusal = { errors: payload };
    const delayMs = operation.planRetry(refusal);
    if (delayMs === null || !this.#connection.isOpen) {
      this.#end(id);
      return { ...message, payload: operation.receive(refusal).errors };
    }
    const run = (): void => this.#connection.send({ type: 'subscribe', id, payload: operation.begin() });
    this.#connection.setTimer(id, { delayMs, run });
    return ignoredMessage;
  }

  #end(id: string): void {
    const operation = this.#open.get(id);
    if (operation !== undefined) this.#known.get(operation.request)?.delete(id);
    this.#open.delete(id);
    this.#connection.clearTimer(id);
  }
}
