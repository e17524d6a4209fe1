import type { Writable } from 'node:stream';
import type { RawData, WebSocket } from 'ws';
import { isObject, parseJson } from '../../base/json.js';
import { canHaveLongNumbers, getUnroundedPart, parseUnrounded } from '../../records/values/json-numbers.js';
import { decodeMessage } from '../decode-text.js';
import { dropEmptyParameters } from '../operation-request.js';
import { SocketWriteBatcher } from './socket-write-batcher.js';

export type MessageHandler = (text: string) => Promise<void>;

/** A connection that carries the JSON messages of the protocol `graphql-transport-ws`. */
export interface MessageSocket {
  /** Sends a message. Resolves when the next message may be sent. */
  send(text: string): Promise<void>;
  /** Sends a result that is serialized already, so that many subscribers can share one serialization. */
  sendResult(operationId: string, resultJson: string): Promise<void>;
  close(code?: number, reason?: string): Promise<void> | void;
  onMessage(handle: MessageHandler): void;
}

interface MessageSocketOptions {
  /** The TCP connection that carries the WebSocket. */
  readonly connection: Writable;
  /** Called if the handler of a message rejects. */
  readonly onError: (error: unknown) => void;
}

const invalidDataCloseCode = 1007;

/** Wraps a WebSocket, so that outgoing messages are batched and incoming messages are decoded. */
export function createMessageSocket(
  socket: WebSocket,
  { connection, onError }: MessageSocketOptions,
): MessageSocket {
  const batcher = new SocketWriteBatcher();

  function send(text: string): Promise<void> {
    // A write error is ignored, because the event `close` follows it.
    return batcher.send(connection, (onSent) => socket.send(text, () => onSent()));
  }

  function receive(data: RawData, handle: MessageHandler): void {
    // A closing socket starts no operation, because the client would not get the result.
    if (socket.readyState !== socket.OPEN) return;

    // `ws` passes each message as one buffer. It validates only text messages, but some clients send JSON as binary.
    const text = Buffer.isBuffer(data) ? decodeMessage(data) : null;
    if (typeof text !== 'string') socket.close(invalidDataCloseCode, 'Messages must be UTF-8');
    else void Promise.try(() => handle(normalizeMessage(text))).catch(onError);
  }

  return {
    send,
    sendResult: (id, resultJson) =>
      send(`{"id":${JSON.stringify(id)},"type":"next","payload":${resultJson}}`),
    close: (code, reason) => socket.close(code, reason),
    onMessage: (handle) => socket.on('message', (data) => receive(data, handle)),
  };
}

/**
 * Removes empty optional parameters, such as `"variables": ""`, from a message that starts an operation. The library
 * graphql-ws would close the socket for them. Adds `unroundedVariables`, because the library passes on only parsed messages.
 * Other messages are returned unchanged.
 */
function normalizeMessage(text: string): string {
  // Few messages contain an empty string or a long number, so few are parsed both here and by the library.
  if (!text.includes('""') && !canHaveLongNumbers(text)) return text;

  const message = parseJson(text);
  if (!isObject(message)) return text;
  const { type, payload } = message;
  // `start` is the name of `subscribe` in the legacy protocol.
  const startsOperation = type === 'subscribe' || type === 'start';
  if (!startsOperation || !isObject(payload)) return text;

  const unroundedVariables = getUnroundedPart(getUnroundedPart(parseUnrounded(text), 'payload'), 'variables');
  // The library requires `query`, even if it is empty.
  const parameters = { ...dropEmptyParameters(payload), query: payload['query'], unroundedVariables };
  return JSON.stringify({ ...message, payload: parameters });
}
