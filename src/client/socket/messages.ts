import { isObject, type JsonObject } from '../json.js';
import { isErrorList, isResult } from '../results.js';
import { userChanged } from '../users.js';
import type { Connection } from './connection.js';
import type { Session } from './session.js';
import { SocketOperation } from './socket-operation.js';

/** graphql-ws ignores a message for an unknown operation, on both sides. */
const ignoredMessage = { type: 'complete', id: 'ignored' };

/**
 * Rewrites the messages of a graphql-ws client. After a reconnect, the library sends each open operation again as it was, which
 * would apply a mutation twice or as another user, and start a subscription at its first cursor.
 */
export class MessageRewriter {
  readonly #connection: Connection;
  readonly #session: Session;
  /** By request and id. The keys are weak, because no message tells of an operation that is canceled between two connections. */
  readonly #known = new WeakMap<JsonObject, Map<string, SocketOperation>>();
  /** The operations of the current connection, by id. */
  readonly #open = new Map<string, SocketOperation>();

  constructor(connection: Connection, session: Session) {
    this.#connection = connection;
    this.#session = session;
  }

  /** Returns the operation with this id. A new operation belongs to the current user. */
  register(id: string, request: JsonObject): SocketOperation {
    const operationsById = this.#known.get(request) ?? new Map<string, SocketOperation>();
    const operation = operationsById.get(id) ?? new SocketOperation(request, this.#session.identifyOwner());
    operationsById.set(id, operation);
    this.#known.set(request, operationsById);
    return operation;
  }

  /** Returns the first open operation that was begun with this very object. */
  find(request: JsonObject): SocketOperation | undefined {
    const [operation] = this.#known.get(request)?.values() ?? [];
    return operation;
  }

  rewriteOutgoing(message: JsonObject): JsonObject {
    const { type, id, payload } = message;
    if (type === 'connection_init') this.#open.clear();
    if (typeof id !== 'string') return message;
    if (type === 'complete') this.#end(id);
    if (type !== 'subscribe' || !isObject(payload)) return message;

    const operation = this.register(id, payload);
    this.#open.set(id, operation);
    return this.#admit(id, operation);
  }

  rewriteIncoming(message: JsonObject): JsonObject {
    const { type, id, payload } = message;
    if (type === 'pong' && isObject(payload)) {
      const reported = this.#open.get(String(payload['id']));
      reported?.noteCursor(payload['cursor']);
      return reported === undefined ? message : ignoredMessage;
    }
    if (typeof id !== 'string') return message;
    const operation = this.#open.get(id);
    if (operation === undefined) return message;

    if (operation.isFinished) {
      this.#end(id);
      return { type: 'complete', id };
    }
    if (type === 'next' && isResult(payload)) {
      const result = operation.receive(payload);
      operation.noteCursor(message['cursor']);
      return { type, id, payload: result };
    }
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

  /** Returns the message that starts an operation, or a placeholder if the operation must start later. */
  #admit(id: string, operation: SocketOperation): JsonObject {
    const { owner } = operation;
    const { credentials } = this.#session;
    // If the application has replaced the option `on`, the socket is unknown, and nothing can be sent later.
    const canDefer = this.#connection.isOpen;
    if (!canDefer) owner.caller ??= credentials;

    const admission = this.#session.decideAdmission(owner, operation);
    if (admission === 'wait') {
      void this.#admitWhenIdentified(id, operation);
      return ignoredMessage;
    }
    if (admission === 'reconnect' && canDefer) {
      const run = (): void => this.#connection.terminate('The user has changed');
      this.#connection.setTimer('user', { delayMs: 0, run });
      return ignoredMessage;
    }

    if (admission !== 'send') operation.giveUp(userChanged);
    else if (owner.caller?.user === null) owner.caller = credentials;
    return { id, type: 'subscribe', payload: operation.begin() };
  }

  async #admitWhenIdentified(id: string, operation: SocketOperation): Promise<void> {
    const { socket } = this.#connection;
    await operation.owner.identified;
    const isStillWaiting = socket === this.#connection.socket && this.#open.has(id);
    if (isStillWaiting) this.#connection.send(this.#admit(id, operation));
  }

  #end(id: string): void {
    const operation = this.#open.get(id);
    if (operation !== undefined) this.#known.get(operation.request)?.delete(id);
    this.#open.delete(id);
    this.#connection.clearTimer(id);
  }
}
