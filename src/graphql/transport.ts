import { OperationTypeNode, type OperationDefinitionNode } from 'graphql';
import { getOperationKind } from '../base/operation-kind.js';
import { GraphQLHttpError } from './errors/http-error.js';

/** How an operation arrives: plain HTTP, one of two WebSocket subprotocols, or server-sent events. */
export type OperationTransport = 'http' | 'graphql-transport-ws' | 'graphql-ws' | 'sse';

export interface TransportInfo {
  readonly transport: OperationTransport;
  /** True for a GET request, which must not change anything. */
  readonly byGet: boolean;
}

// Many clients choose the transport by the keyword of the operation, and so send `query @live` over plain HTTP.
const liveQueryMessage =
  'Write subscription { live { … } } in place of query @live { … }. A live query needs a WebSocket or the header accept: text/event-stream, but this request came over plain HTTP';

const subscriptionMessage =
  'Send the header accept: text/event-stream, or use a WebSocket at this URL. A subscription has many results, but a plain HTTP response has only one';

/** Returns the error for an operation type that this transport does not support, or null. */
export function checkOperationType(
  definition: OperationDefinitionNode,
  { transport, byGet }: TransportInfo,
): GraphQLHttpError | null {
  const type = getOperationKind(definition);
  if (type === OperationTypeNode.MUTATION && byGet) {
    return createMethodNotAllowedError('Mutations are served by POST only', 'POST');
  }
  // Apollo Server would execute a subscription as a query, with the result null.
  if (type === OperationTypeNode.SUBSCRIPTION && transport === 'http') {
    const message = definition.operation === OperationTypeNode.QUERY ? liveQueryMessage : subscriptionMessage;
    return createMethodNotAllowedError(message, 'GET, POST');
  }
  return null;
}

const createMethodNotAllowedError = (message: string, allow: string): GraphQLHttpError =>
  new GraphQLHttpError(message, { code: 'METHOD_NOT_ALLOWED' }, { status: 405, headers: { allow } });
