import type { FastifyReply } from 'fastify';
import type { FormattedExecutionResult } from 'graphql';
import { headOf } from '../graphql/http-error.js';
import { statusForMediaType } from '../graphql/media-type.js';
import type { OperationRequest, Operations } from '../graphql/operations.js';
import type { GatewayContext } from '../graphql/pipeline.js';
import { executePrepared } from '../graphql/run-operation.js';

/** What the response to an operation depends on, beside the operation itself. */
export interface JsonPostOptions {
  readonly operations: Operations;
  readonly context: GatewayContext;
  readonly mediaType: string;
}

/**
 * Executes an operation over HTTP and sends its result. Apollo Server takes longer to read a request and to write its response than
 * the gateway takes for everything else, so it executes operations only for its plugins. The responses are the same, byte for byte.
 */
export async function handleJsonPost(
  request: OperationRequest,
  reply: FastifyReply,
  { operations, context, mediaType }: JsonPostOptions,
): Promise<string> {
  const { tracker } = context;
  const { variables } = request;
  const prepared = operations.resolve(request, context);
  void reply.header('content-type', mediaType);
  if (!('document' in prepared)) {
    const { status, headers } = headOf(prepared);
    const errors = operations.formatErrors(prepared, { tracker, document: null, variables });
    void reply.code(statusForMediaType(status, { mediaType, errors })).headers(headers);
    return textOf({ errors });
  }
  const { document } = prepared;
  const result = operations.formatResult(await executePrepared(prepared), { tracker, document, variables });
  // Without data nothing was executed: the variables are invalid.
  if (result.data === undefined) {
    void reply.code(statusForMediaType(400, { mediaType, errors: result.errors ?? [] }));
  }
  return textOf(result);
}

const textOf = (result: FormattedExecutionResult): string => `${JSON.stringify(result)}\n`;
