import { EventEmitter, once } from 'node:events';
import { CloseCode, MessageType, type WebSocket as ProtocolSocket } from 'graphql-ws';
import { isObject, parseJson } from '../../base/json.js';
import type { SendResult } from './socket-protocol.js';

/*
 * The protocol of the library subscriptions-transport-ws, for GraphQL Playground and clients from before 2021. Its name is
 * `graphql-ws`, while the library graphql-ws uses `graphql-transport-ws`. This file only translates messages.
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

/** Must be sent regularly: clients close silent connections. */
export const keepAliveFrame = JSON.stringify({ type: 'ka' });

const normalClosure = 1000;

/** A socket for graphql-ws, and a shortcut for results that are JSON already. */
export interface Wire extends Omit<ProtocolSocket, 'protocol'> {
  readonly sendResult: SendResult;
}

/**
 * Adapts a socket of the `subscriptions-transport-ws` protocol for graphql-ws. Before `connection_ack` it keeps messages of
 * `maxQueuedCharacters` together.
 */
export function adaptLegacySocket(socket: Wire, maxQueuedCharacters: number): Wire {
  /** Ids of the operations in progress: client to server, and server to client. */
  const serverIds = new Map<unknown, string>();
  const clientIds = new Map<unknown, unknown>();
  let started = 0;
  let queuedCharacters = 0;
  let isAcknowledged = false;
  const gate = new EventEmitter();
  const acknowledged = once(gate, 'acknowledged');

  function forget(clientId: unknown): string | undefined {
    const serverId = serverIds.get(clientId);
    serverIds.delete(clientId);
    clientIds.delete(serverId);
    return serverId;
  }

  return {
    async send(text) {
      const frame = parseFrame(text);
      if (frame?.type === MessageType.ConnectionAck) {
        isAcknowledged = true;
        // Queued messages continue when both frames are written.
        const sent = Promise.all([socket.send(text), socket.send(keepAliveFrame)]);
        gate.emit('acknowledged');
        await sent;
        return undefined;
      }
      // Drops pings, which the protocol does not have, and messages for operations that the client has ended.
      if (!clientIds.has(frame?.id)) return undefined;
      const id = clientIds.get(frame?.id);
      if (frame?.type === MessageType.Next) {
        return socket.send(dataFrame(id, JSON.stringify(frame.payload)));
      }
      forget(id);
      if (frame?.type === MessageType.Error) {
        await socket.send(JSON.stringify({ id, type: 'error', payload: singleError(frame.payload) }));
      }
      return socket.send(JSON.stringify({ id, type: 'complete' }));
    },
    async sendResult(serverId, result) {
      if (!clientIds.has(serverId)) return;
      await socket.send(dataFrame(clientIds.get(serverId), result));
    },
    async close(code, reason) {
      if (code === CloseCode.Forbidden) {
        await socket.send(JSON.stringify({ type: 'connection_error', payload: { message: reason } }));
      }
      return socket.close(code, reason);
    },
    onMessage(handle) {
      const forward = (frame: object) => handle(JSON.stringify(frame));

      async function stop(id: unknown): Promise<void> {
        const serverId = forget(id);
        if (serverId !== undefined) await forward({ type: MessageType.Complete, id: serverId });
      }

      async function start(id: string, payload: unknown): Promise<void> {
        // A repeated id ends its previous operation. The server has ids of its own, because its last message can be late.
        await stop(id);
        const serverId = String((started += 1));
        serverIds.set(id, serverId);
        clientIds.set(serverId, id);
        await forward({ type: MessageType.Subscribe, id: serverId, payload });
      }

      socket.onMessage(async (text) => {
        const { type, id, payload } = parseFrame(text) ?? {};
        if (type === MessageType.ConnectionInit) return forward({ type, payload });
        if (type === 'connection_terminate') return socket.close(normalClosure, 'Terminated');
        if ((type !== 'start' && type !== 'stop') || typeof id !== 'string' || id === '') {
          return socket.close(CloseCode.BadRequest, 'Invalid message received');
        }
        queuedCharacters += text.length;
        // Playground sends its first `start` before `connection_ack`.
        if (!isAcknowledged && queuedCharacters > maxQueuedCharacters) {
          return socket.close(CloseCode.Unauthorized, 'Unauthorized');
        }
        await acknowledged;
        return type === 'start' ? start(id, payload) : stop(id);
      });
    },
  };
}

/** `result` is JSON. */
const dataFrame = (id: unknown, result: string): string =>
  `{"id":${JSON.stringify(id)},"type":"data","payload":${result}}`;

/** Null if it is not a message of either protocol. */
function parseFrame(text: string): Readonly<Partial<Record<'type' | 'id' | 'payload', unknown>>> | null {
  const value = parseJson(text);
  return isObject(value) ? value : null;
}

/** The payload is one error. The library's client reads further ones from `errors`. */
function singleError(errors: unknown): unknown {
  if (!Array.isArray(errors)) return errors;
  const [first]: unknown[] = errors;
  return errors.length > 1 && typeof first === 'object' ? { ...first, errors } : first;
}
