import { EventEmitter, once } from 'node:events';
import { CloseCode, MessageType } from 'graphql-ws';
import { isObject, parseJson } from '../../base/json.js';
import type { MessageHandler, MessageSocket } from './message-socket.js';

/*
 * Translates between the legacy WebSocket protocol of the library subscriptions-transport-ws, which GraphQL Playground
 * and clients from before 2021 speak, and the current protocol, which our server (the library graphql-ws) speaks.
 * Confusingly, the legacy protocol is named `graphql-ws`, and the current protocol `graphql-transport-ws`.
 *
 * | client sends           | becomes     |   | server sends     | becomes                      |
 * | ---------------------- | ----------- | - | ---------------- | ---------------------------- |
 * | `connection_init`      | the same    |   | `connection_ack` | the same, then `ka`          |
 * | `start`                | `subscribe` |   | `next`           | `data`                       |
 * | `stop`                 | `complete`  |   | `error`          | `error`, then `complete`     |
 * | `connection_terminate` | close, 1000 |   | `complete`       | the same                     |
 * |                        |             |   | close, 4403      | `connection_error`, close    |
 *
 * https://github.com/apollographql/subscriptions-transport-ws/blob/v0.11.0/PROTOCOL.md
 */

export const legacyProtocol = 'graphql-ws';

/** The keep-alive message. It must be sent regularly, because legacy clients close silent connections. */
export const keepAliveFrame = JSON.stringify({ type: 'ka' });

const normalCloseCode = 1000;

/** A message of either protocol, before its fields are checked. */
interface Frame {
  readonly type?: unknown;
  readonly id?: unknown;
  readonly payload?: unknown;
}

/**
 * Wraps the socket of a legacy client, so that it appears to speak the current protocol.
 *
 * A legacy client may reuse the id of a running operation, while late messages of that operation are still to come.
 * So each operation has two ids: the client's id, and a unique id that the server sees.
 */
export class LegacySocketAdapter implements MessageSocket {
  readonly #socket: MessageSocket;
  readonly #maxQueuedCharacters: number;
  readonly #serverIdsByClientId = new Map<string, string>();
  readonly #clientIdsByServerId = new Map<unknown, string>();
  readonly #events = new EventEmitter();
  /** Resolves when the server has sent `connection_ack`. */
  readonly #acknowledged = once(this.#events, 'acknowledged');
  #isAcknowledged = false;
  #queuedCharacters = 0;
  #lastServerId = 0;

  /** `maxQueuedCharacters` limits the total size of the client's messages that wait for `connection_ack`. */
  constructor(socket: MessageSocket, maxQueuedCharacters: number) {
    this.#socket = socket;
    this.#maxQueuedCharacters = maxQueuedCharacters;
  }

  /** Translates a message of the server, and sends it to the client. */
  async send(text: string): Promise<void> {
    const { type, id: serverId, payload } = parseFrame(text);
    if (type === MessageType.ConnectionAck) {
      await this.#acknowledge(text);
      return undefined;
    }

    // Drop pings, which the legacy protocol lacks, and messages for operations that the client has ended.
    const clientId = this.#clientIdsByServerId.get(serverId);
    if (clientId === undefined) return undefined;

    if (type === MessageType.Next)
      return this.#socket.send(formatDataFrame(clientId, JSON.stringify(payload)));

    // The remaining types, `error` and `complete`, end the operation.
    this.#removeOperation(clientId);
    if (type === MessageType.Error) {
      await this.#sendFrame({ id: clientId, type: 'error', payload: toLegacyErrorPayload(payload) });
    }
    return this.#sendFrame({ id: clientId, type: 'complete' });
  }

  async sendResult(serverId: string, resultJson: string): Promise<void> {
    const clientId = this.#clientIdsByServerId.get(serverId);
    if (clientId === undefined) return;
    await this.#socket.send(formatDataFrame(clientId, resultJson));
  }

  async close(code?: number, reason?: string): Promise<void> {
    if (code === CloseCode.Forbidden) {
      await this.#sendFrame({ type: 'connection_error', payload: { message: reason } });
    }
    return this.#socket.close(code, reason);
  }

  onMessage(forwardToServer: MessageHandler): void {
    this.#socket.onMessage((text) => this.#receive(text, forwardToServer));
  }

  /** Translates a message of the client, and forwards it to the server. */
  async #receive(text: string, forwardToServer: MessageHandler): Promise<void> {
    const { type, id, payload } = parseFrame(text);
    if (type === MessageType.ConnectionInit) return forwardToServer(JSON.stringify({ type, payload }));
    if (type === 'connection_terminate') return this.#socket.close(normalCloseCode, 'Terminated');

    const isOperationMessage = type === 'start' || type === 'stop';
    const hasValidId = typeof id === 'string' && id !== '';
    if (!isOperationMessage || !hasValidId)
      return this.#socket.close(CloseCode.BadRequest, 'Invalid message received');

    // Playground sends its first `start` before `connection_ack`, which the server would refuse. Such messages wait.
    this.#queuedCharacters += text.length;
    if (!this.#isAcknowledged && this.#queuedCharacters > this.#maxQueuedCharacters) {
      return this.#socket.close(CloseCode.Unauthorized, 'Unauthorized');
    }
    await this.#acknowledged;

    if (type === 'start') return this.#startOperation(id, payload, forwardToServer);
    return this.#stopOperation(id, forwardToServer);
  }

  async #startOperation(clientId: string, payload: unknown, forwardToServer: MessageHandler): Promise<void> {
    // A reused id ends its previous operation.
    await this.#stopOperation(clientId, forwardToServer);

    this.#lastServerId += 1;
    const serverId = String(this.#lastServerId);
    this.#serverIdsByClientId.set(clientId, serverId);
    this.#clientIdsByServerId.set(serverId, clientId);
    await forwardToServer(JSON.stringify({ type: MessageType.Subscribe, id: serverId, payload }));
  }

  async #stopOperation(clientId: string, forwardToServer: MessageHandler): Promise<void> {
    const serverId = this.#removeOperation(clientId);
    if (serverId === undefined) return;
    await forwardToServer(JSON.stringify({ type: MessageType.Complete, id: serverId }));
  }

  /** Forgets both ids of an operation. Returns its server id, or undefined if the operation is not running. */
  #removeOperation(clientId: string): string | undefined {
    const serverId = this.#serverIdsByClientId.get(clientId);
    this.#serverIdsByClientId.delete(clientId);
    this.#clientIdsByServerId.delete(serverId);
    return serverId;
  }

  /** Writes `connection_ack` and the first keep-alive, and only then lets the waiting messages continue. */
  #acknowledge(ackFrame: string): Promise<unknown> {
    this.#isAcknowledged = true;
    const bothSent = Promise.all([this.#socket.send(ackFrame), this.#socket.send(keepAliveFrame)]);
    this.#events.emit('acknowledged');
    return bothSent;
  }

  #sendFrame(frame: Frame): Promise<void> {
    return this.#socket.send(JSON.stringify(frame));
  }
}

function formatDataFrame(clientId: string, resultJson: string): string {
  return `{"id":${JSON.stringify(clientId)},"type":"data","payload":${resultJson}}`;
}

/** Parses a message. Returns a frame without fields if the text is not a JSON object. */
function parseFrame(text: string): Frame {
  const value = parseJson(text);
  return isObject(value) ? value : {};
}

/** Returns the first error, because a legacy payload is a single error. Several errors are listed in its `errors`. */
function toLegacyErrorPayload(errors: unknown): unknown {
  if (!Array.isArray(errors)) return errors;

  const firstError: unknown = errors[0];
  if (errors.length > 1 && typeof firstError === 'object') return { ...firstError, errors };
  return firstError;
}
