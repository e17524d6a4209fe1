import type { FastifyReply } from 'fastify';
import type { FormattedExecutionResult } from 'graphql';
import type { GatewayContext } from '../graphql/context.js';
import { headOf } from '../graphql/errors/http-error.js';
import { executePrepared } from '../graphql/execute-prepared.js';
import { statusForMediaType } from '../graphql/media-type.js';
import type { Pipeline } from '../graphql/pipeline.js';
import type { OperationRequest } from '../graphql/prepare-operation.js';

/** What the response to an operation depends on, beside the operation itself. */
interface JsonPostOptions {
  readonly pipeline: Pipeline;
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
  { pipeline, context, mediaType }: JsonPostOptions,
): Promise<string> {
  const { tracker, identity } = context;
  const { variables } = request;
  const prepared = pipeline.prepare(request, context);
  void reply.header('content-type', mediaType);
  if (!('document' in prepared)) {
    const { status, headers } = headOf(prepared);
    const errors = pipeline.formatErrors(prepared, tracker);
    void reply.code(statusForMediaType(status, { mediaType, errors })).headers(headers);
    return textOf({ errors });
  }
  const { document } = prepared;
  const result = pipeline.formatResult(await executePrepared(prepared), {
    tracker,
    identity,
    document,
    variables,
  });
  // Without data nothing was executed: the variables are invalid.
  if (result.data === undefined) {
    void reply.code(statusForMediaType(400, { mediaType, errors: result.errors ?? [] }));
  }
  return textOf(result);
}

const textOf = (result: FormattedExecutionResult): string => `${JSON.stringify(result)}\n`;
