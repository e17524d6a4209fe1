import type { FastifyReply } from 'fastify';
import type { GraphQLArgument } from 'graphql';
import type { StandIn } from '../../graphql/apollo.js';
import type { HttpResult } from '../../graphql/pipeline.js';
import { parseColumns, parseExportVariables } from '../../import-export/export/request.js';
import type { FileJob } from '../../import-export/file-job.js';
import type { ImportOptions } from '../../import-export/import/options.js';
import { findImportMutation } from '../../import-export/import/permissions.js';
import { buildErrorBody, toApolloHttpRequest } from '../operation-request.js';
import { createJobContext, type FileRouteOptions, type FileRouteRequest } from './file-requests.js';

/*
 * An export amounts to a query, and an import to a mutation. Plugins get that operation as a stand-in, which is never executed. So a
 * plugin that refuses an operation also refuses the file with the same effect.
 */

/** Returns the list query with the filter, the order and the columns of an export. */
export function buildExportStandIn(job: FileJob): StandIn {
  const queryName = job.space.names.many;
  const variables = parseExportVariables(job);
  const declaredArguments = job.schema.getQueryType()?.getFields()[queryName]?.args ?? [];
  const usedArguments = declaredArguments.filter(({ name }) => name in variables);
  const columns = parseColumns(job).map(({ field }) => field.graphqlName);

  const field = `${queryName}(${listArguments(usedArguments)}) { nodes { __typename ${columns.join(' ')} } }`;
  const query = `query Export(${listVariables(usedArguments)}) { ${field} }`;
  return { query, variables };
}

/** Returns the mutation that adds or upserts one row. Its variable has no value, because the file is not read yet. */
export function buildImportStandIn(job: FileJob, options: ImportOptions): StandIn {
  const { name, args } = findImportMutation(job, options);
  const field = `${name}(${listArguments(args)}) { __typename }`;
  return { query: `mutation Import(${listVariables(args)}) { ${field} }`, variables: {} };
}

const listVariables = (args: readonly GraphQLArgument[]): string =>
  args.map(({ name, type }) => `$${name}: ${String(type)}`).join(', ');

const listArguments = (args: readonly GraphQLArgument[]): string =>
  args.map(({ name }) => `${name}: $${name}`).join(', ');

/** Resolves to the response with which a plugin refuses a job, or to null if the job may run. */
export async function askPlugins(
  request: FileRouteRequest,
  { standIn, signal }: { readonly standIn: StandIn; readonly signal: AbortSignal },
  options: FileRouteOptions,
): Promise<HttpResult | null> {
  const { apollo } = options.api.current;
  if (apollo === null) return null;

  const context = createJobContext(request, signal, options);
  return apollo.findRefusal(standIn, context, () => toApolloHttpRequest(request));
}

/** Sends a refusal with an error status, even if its plugin has named none: a client would save a response with 200 as the file. */
export function sendRefusal(reply: FastifyReply, { status, headers, result }: HttpResult): FastifyReply {
  const { errors } = result;
  const body =
    errors === undefined ? buildErrorBody('FORBIDDEN', 'A plugin has refused this request') : { errors };
  return reply
    .code(status < 400 ? 403 : status)
    .headers(Object.fromEntries(headers))
    .send(body);
}
