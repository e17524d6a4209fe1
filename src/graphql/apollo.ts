import { ApolloServer, type ApolloServerPlugin } from '@apollo/server';
import {
  ApolloServerPluginCacheControlDisabled,
  ApolloServerPluginInlineTraceDisabled,
  ApolloServerPluginLandingPageDisabled,
  ApolloServerPluginSchemaReportingDisabled,
  ApolloServerPluginUsageReportingDisabled,
} from '@apollo/server/plugin/disabled';
import type { GraphQLError } from 'graphql';
import type { Logger } from 'pino';
import type { GatewayContext } from './context.js';
import { validationOptionsOf } from './documents.js';
import { formatError } from './errors/format-error.js';
import { headOf } from './errors/http-error.js';
import { exceedsResponse, responseTooLarge } from './limits/response-size.js';
import { negotiateMediaType, statusForMediaType } from './media-type.js';
import type { Pipeline } from './pipeline.js';

export interface ApolloOptions {
  readonly logger: Logger;
  readonly introspection: boolean;
  readonly plugins: readonly ApolloServerPlugin<GatewayContext>[];
}

/**
 * Apollo Server executes operations over HTTP if there are plugins. Limits, permissions and
 * persisted queries are those of the pipeline, as on the other transports.
 */
export function createApolloServer(
  pipeline: Pipeline,
  { logger, introspection, plugins }: ApolloOptions,
): ApolloServer<GatewayContext> {
  return new ApolloServer<GatewayContext>({
    schema: pipeline.schema,
    logger,
    formatError,
    // graphql-route.ts rejects requests from pages of other origins.
    csrfPrevention: false,
    introspection,
    validationOptions: validationOptionsOf(introspection),
    persistedQueries: false,
    // With a store, plugins would miss the parsing and validation of documents that were sent before.
    documentStore: null,
    includeStacktraceInErrorResponses: false,
    stopOnTerminationSignals: false,
    plugins: [applyPipeline(pipeline), ...plugins, ...disabledUnlessIn(plugins)],
  });
}

const idOf = (plugin: object): unknown => Reflect.get(plugin, '__internal_plugin_id__');

/** Plugins that Apollo Server adds by itself. Cache control, for one, halves the speed of lists. */
function disabledUnlessIn(plugins: readonly object[]): ApolloServerPlugin<GatewayContext>[] {
  const given = new Set(plugins.map(idOf));
  return [
    ApolloServerPluginCacheControlDisabled(),
    ApolloServerPluginInlineTraceDisabled(),
    ApolloServerPluginLandingPageDisabled(),
    ApolloServerPluginSchemaReportingDisabled(),
    ApolloServerPluginUsageReportingDisabled(),
  ].filter((plugin) => !given.has(idOf(plugin)));
}

/**
 * The pipeline checks each request first. Then Apollo Server parses, validates and executes it for its plugins; a refused
 * request gets as far as its error allows, and fails with the errors of the pipeline.
 */
function applyPipeline(pipeline: Pipeline): ApolloServerPlugin<GatewayContext> {
  return {
    async requestDidStart({ request, contextValue }) {
      const { tracker, identity } = contextValue;
      const resolved = pipeline.prepare(request, contextValue);
      const refusal = 'document' in resolved ? null : resolved;
      const { persistedQuery = {}, ...extensions } = request.extensions ?? {};
      if (refusal !== null && !isParsable(refusal, contextValue)) {
        // Apollo Server refuses persisted queries before it parses anything.
        request.extensions = { ...extensions, persistedQuery };
      } else {
        Object.assign(request, { query: tracker.text, extensions });
      }
      return {
        async didResolveOperation() {
          if (refusal !== null) throw refusal[0];
        },
        async didEncounterErrors({ errors, document, request: { variables } }) {
          // Apollo Server formats the array that it hands to this hook.
          if (refusal !== null) Object.assign(errors, refusal, { length: refusal.length });
          pipeline.handleErrors(errors, {
            tracker,
            identity,
            document: refusal === null ? document : null,
            variables,
          });
        },
        async willSendResponse({ response: { http, body } }) {
          if (body.kind !== 'single') return;
          if (exceedsResponse(body.singleResult.data)) {
            const error = responseTooLarge();
            body.singleResult = { errors: [formatError(error.toJSON(), error)], data: null };
          }
          const { errors = [] } = body.singleResult;
          if (refusal !== null) {
            const { status, headers } = headOf(refusal);
            http.status = status;
            for (const [name, value] of Object.entries(headers)) http.headers.set(name, value);
          }
          const mediaType = negotiateMediaType(request.http?.headers.get('accept'));
          if (http.status !== undefined) http.status = statusForMediaType(http.status, { mediaType, errors });
          tracker.end(errors);
        },
      };
    },
  };
}

/** False if there is no text, or if parsing it could exceed a limit. */
function isParsable(refusal: readonly GraphQLError[], { tracker }: GatewayContext): boolean {
  const isTooLarge = refusal.some(({ extensions }) => extensions['code'] === 'LIMIT_EXCEEDED');
  return tracker.text !== null && (tracker.definition !== null || !isTooLarge);
}
