import type { HTTPGraphQLRequest } from '@apollo/server';
import type { GraphQLError } from 'graphql';
import type { GatewayContext } from './context.js';
import type { HttpResult } from './pipeline.js';
import type { OperationRequest, PreparedOperation } from './prepare-operation.js';
import type { StartOrder } from './start-order.js';

/** What plugins get as `request.http`. */
export type HttpRequest = Omit<HTTPGraphQLRequest, 'headers'> & {
  readonly headers: Iterable<[string, string]>;
};

/** What only plugins need to know about the transport of an operation. */
export interface OperationOrigin {
  readonly getHttpRequest: () => HttpRequest;
  /** Absent if the connection carries only this operation. */
  readonly order?: StartOrder;
}

/** The only response to an operation that has passed through the plugins. Its errors are formatted, and its tracker has ended. */
export interface PluginResponse extends HttpResult {
  /** True if the operation has ended before its execution, with only errors. */
  readonly isRefusal: boolean;
  /** True if the gateway has refused the request with a `GraphQLHttpError`. */
  readonly isHttpError: boolean;
}

/** What a transport must do next: run an operation, format the errors that refuse it, or send a finished response. */
export type Admission = PreparedOperation | readonly GraphQLError[] | PluginResponse;

export const isPluginResponse = (admission: Admission): admission is PluginResponse =>
  'isRefusal' in admission;

/**
 * The entrance for an operation on a WebSocket or an event stream: the checks of the pipeline, and then the plugins.
 * Returns a promise only if the project has plugins.
 */
export type AdmitOperation = (
  request: OperationRequest,
  context: GatewayContext,
  origin: OperationOrigin,
) => Admission | Promise<PreparedOperation | PluginResponse>;
