import { Readable } from 'node:stream';
import { HeaderMap, type ApolloServer } from '@apollo/server';
import type { FastifyReply } from 'fastify';
import type { GatewayContext } from '../graphql/context.js';
import type { OperationRequest } from '../graphql/prepare-operation.js';
import { headerOf } from './operation-request.js';

/** Has Apollo Server execute an operation over HTTP, with its plugins, and sends the result. */
export async function handleByApollo(
  operation: OperationRequest,
  reply: FastifyReply,
  { apollo, context }: { readonly apollo: ApolloServer<GatewayContext>; readonly context: GatewayContext },
): Promise<unknown> {
  const { method } = reply.request;
  const requestHeaders = new HeaderMap();
  for (const [name, value] of Object.entries(reply.request.headers)) {
    requestHeaders.set(name, headerOf(value) ?? '');
  }
  // Apollo Server rejects parameters that are undefined.
  const body = Object.fromEntries(Object.entries(operation).filter(([, value]) => value !== undefined));
  const response = await apollo.executeHTTPGraphQLRequest({
    httpGraphQLRequest: { method, headers: requestHeaders, search: searchOf(body), body },
    context: async () => context,
  });
  void reply.code(response.status ?? 200).headers(Object.fromEntries(response.headers));
  return response.body.kind === 'complete'
    ? response.body.string
    : reply.send(Readable.from(response.body.asyncIterator));
}

/** Only read for a GET. */
function searchOf(parameters: Readonly<Record<string, unknown>>): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    search.set(name, typeof value === 'string' ? value : JSON.stringify(value));
  }
  return search.toString();
}
