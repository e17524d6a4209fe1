import { OperationTypeNode } from 'graphql';
import { GraphQLHttpError } from './errors/http-error.js';

/** How an operation arrives: plain HTTP, one of two WebSocket subprotocols, or server-sent events. */
export type OperationTransport = 'http' | 'graphql-transport-ws' | 'graphql-ws' | 'sse';

export interface TransportInfo {
  readonly transport: OperationTransport;
  /** True for a GET request, which must not change anything. */
  readonly byGet: boolean;
}

/** Returns the error for an operation type that this transport does not support, or null. */
export function checkOperationType(
  type: OperationTypeNode,
  { transport, byGet }: TransportInfo,
): GraphQLHttpError | null {
  if (type === OperationTypeNode.MUTATION && byGet) {
    return createMethodNotAllowedError('Mutations are served by POST only', 'POST');
  }
  // Apollo Server would execute a subscription as a query, with the result null.
  if (type === OperationTypeNode.SUBSCRIPTION && transport === 'http') {
    const message =
      'Subscriptions are served over WebSocket, and as event streams: send the header accept: text/event-stream. So is query @live; if your client sends every query over HTTP, write subscription { live { … } }';
    return createMethodNotAllowedError(message, 'GET, POST');
  }
  return null;
}

const createMethodNotAllowedError = (message: string, allow: string): GraphQLHttpError =>
  new GraphQLHttpError(message, { code: 'METHOD_NOT_ALLOWED' }, { status: 405, headers: { allow } });
