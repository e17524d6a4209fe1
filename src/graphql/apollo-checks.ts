import type {
  ApolloServerOptionsWithGateway,
  ApolloServerPlugin,
  GraphQLRequest,
  GraphQLRequestContext,
  GraphQLRequestListener,
} from '@apollo/server';
import type { DocumentNode, ExecutionResult, GraphQLError, GraphQLSchema } from 'graphql';
import type { GatewayContext } from './context.js';
import { decideRefusalHead } from './errors/http-error.js';
import { executePrepared } from './execute-prepared.js';
import { hasFreshRead } from './fresh-reads.js';
import type { Pipeline } from './pipeline.js';
import { buildCallerCacheKey } from './plugins.js';
import { isPrepared, type OperationRequest, type PreparedOperation } from './prepare-operation.js';

/*
 * The gateway's pipeline parses, validates, limits and authorizes each request before Apollo Server gets it. This file
 * makes the request life cycle of Apollo Server follow the result of those checks, so that the project's plugins see
 * their usual hooks.
 */

/** Apollo's response cache plugin begins its keys with this prefix ("full query cache"). */
const responseCachePrefix = 'fqc:';

export interface ApolloContext {
  readonly checked: CheckedApolloRequest;
}

/** The state of one request on its way through Apollo Server. */
export class CheckedApolloRequest {
  readonly context: GatewayContext;
  readonly hasPlugins: boolean;
  /** The operation if it passed the checks of the pipeline, or else the errors that refuse it. */
  result: PreparedOperation | readonly GraphQLError[];
  /** The error that a plugin has thrown. It is kept here, because Apollo Server rethrows a generic error without message or stack. */
  failure: Error | null = null;
  #executionStartedAt: number | null = null;
  #executionEndedAt: number | null = null;

  constructor(result: CheckedApolloRequest['result'], context: GatewayContext, hasPlugins: boolean) {
    this.result = result;
    this.context = context;
    this.hasPlugins = hasPlugins;
  }

  /** Builds the request for Apollo Server. The hash of a persisted query is replaced by its text. */
  buildApolloRequest({ query, operationName, variables, extensions }: OperationRequest): GraphQLRequest {
    const request: GraphQLRequest = { query: this.context.tracker.text ?? query ?? '' };
    if (operationName != null) request.operationName = operationName;
    if (variables != null) request.variables = variables;
    if (extensions != null) request.extensions = extensions;

    // Apollo Server runs with persisted queries turned off, so it refuses any request with the extension `persistedQuery`
    // before parsing. The extension is therefore added to a request that must not be parsed. It is removed from a real
    // persisted query, whose text the pipeline has already found.
    if (!this.#mayBeParsed()) {
      request.extensions = { ...extensions, persistedQuery: {} };
    } else if (extensions?.['persistedQuery']) {
      request.extensions = { ...extensions, persistedQuery: undefined };
    }
    return request;
  }

  /** Executes the operation. `pluginContext` is Apollo Server's copy of the context, which plugins may have extended. */
  async execute(pluginContext: object): Promise<ExecutionResult> {
    const { result, context } = this;
    if (!isPrepared(result)) return { errors: result };

    // If a plugin has `willResolveField`, Apollo Server stores the hook in the context under a symbol, and wraps the
    // resolvers. An execution plan skips most resolvers, so graphql-js must execute the operation instead.
    const hasFieldHook = Object.getOwnPropertySymbols(pluginContext).length > 0;
    const plan = hasFieldHook ? null : result.plan;

    this.#executionStartedAt = context.clock.now();
    const contextValue = Object.assign(pluginContext, context);
    const executed = await executePrepared({ ...result, plan, contextValue });
    this.#executionEndedAt = context.clock.now();

    // Apollo Server would take the HTTP status from `extensions.http` of a resolver's error. That does not happen in a
    // project without plugins, and adding a plugin must not change the status.
    for (const { extensions } of executed.errors ?? []) delete extensions['http'];
    return executed;
  }

  /** Returns the milliseconds spent so far in each step. The keys appear in the message about a missed deadline. */
  measureSteps(): Readonly<Record<string, number>> {
    const { clock, tracker } = this.context;
    const now = clock.now();
    const executionMs = (this.#executionEndedAt ?? now) - (this.#executionStartedAt ?? now);
    return { plugins: now - tracker.startedAt - executionMs, 'its execution': executionMs };
  }

  /** True if Apollo Server may parse the document. A refused request is parsed only so that plugins can see it. */
  #mayBeParsed(): boolean {
    if (isPrepared(this.result)) return true;

    const { tracker } = this.context;
    if (!this.hasPlugins || tracker.text === null) return false;

    // A limit that is exceeded before validation means that the document is too large to parse or validate, also for
    // Apollo Server. The tracker gets the definition of the operation only after validation.
    const wasValidated = tracker.definition !== null;
    const exceedsLimit = this.result.some(({ extensions }) => extensions['code'] === 'LIMIT_EXCEEDED');
    return wasValidated || !exceedsLimit;
  }
}

/** Creates the plugin that connects Apollo Server to the pipeline. It must come before all other plugins. */
export function createPipelinePlugin(pipeline: Pipeline): ApolloServerPlugin<ApolloContext> {
  const lifeCycleListener = createLifeCycleListener(pipeline);
  const shortcutListener = createShortcutListener(pipeline);

  return {
    async requestDidStart(requestContext) {
      const { result, hasPlugins } = requestContext.contextValue.checked;
      if (hasPlugins) partitionResponseCacheByCaller(requestContext);
      if (hasPlugins || !isPrepared(result)) return lifeCycleListener;

      skipValidation(requestContext, result);
      return shortcutListener;
    },

    async unexpectedErrorProcessingRequest({ requestContext, error }) {
      requestContext.contextValue.checked.failure = error;
    },
  };
}

/**
 * Creates the hooks for the full life cycle. A request that the pipeline has refused runs until Apollo Server finds a
 * mistake itself, or else until `didResolveOperation`. In both cases, the client gets the errors of the pipeline.
 */
function createLifeCycleListener(pipeline: Pipeline): GraphQLRequestListener<ApolloContext> {
  // Apollo Server parses and validates each document only the first time. Plugins thus get the hooks for these steps as
  // often as with Apollo Server's own document cache.
  const validatedDocuments = new WeakSet<DocumentNode>();

  return {
    async didResolveSource(requestContext) {
      const { source, request, contextValue } = requestContext;
      const { checked } = contextValue;
      if (!isPrepared(checked.result)) return;

      // If a plugin has replaced a part of the request, the pipeline must check it again.
      if (differsFromPrepared({ ...request, query: source }, checked.result)) {
        checked.result = pipeline.prepare(request, checked.context);
      }
      if (isPrepared(checked.result) && validatedDocuments.has(checked.result.document)) {
        skipValidation(requestContext, checked.result);
      }
    },

    async didResolveOperation(requestContext) {
      const { contextValue, overallCachePolicy } = requestContext;
      const { result } = contextValue.checked;
      // One error stops the request; `didEncounterErrors` then replaces that error with the whole list.
      if (!isPrepared(result)) throw result[0];

      // A client that asks for fresh data must not get a cached response. Response caches and proxies follow this
      // policy, and the cache hint of a plugin cannot raise `maxAge` again.
      if (hasFreshRead(result)) overallCachePolicy.restrict({ maxAge: 0 });
      validatedDocuments.add(result.document);

      // Apollo Server checks the variables before it calls the executor. Its errors get their details only if they point into the
      // pipeline's document, and not into a copy that Apollo Server has parsed.
      const operation = contextValue.checked.context.tracker.definition;
      Object.assign(requestContext, { document: result.document, operation });
    },

    async didEncounterErrors({ errors, request, contextValue }) {
      const { result, context } = contextValue.checked;
      // Apollo Server sends the array that it hands to this hook, so the errors can only be replaced in place.
      if (!isPrepared(result)) overwriteArray(errors, result);

      const document = isPrepared(result) ? result.document : null;
      pipeline.handleErrors(errors, { ...context, document, variables: request.variables });
    },

    async willSendResponse({ response, contextValue }) {
      const { result } = contextValue.checked;
      if (isPrepared(result)) return;

      const { status, headers } = decideRefusalHead(result);
      response.http.status = status;
      for (const [name, value] of Object.entries(headers)) response.http.headers.set(name, value);
    },
  };
}

/**
 * Creates the hook that answers a valid request if the project has no plugins. The hook bypasses the execution step of
 * Apollo Server, which only plugins need, and has a third of the overhead of `createApolloExecutor`.
 */
function createShortcutListener(pipeline: Pipeline): GraphQLRequestListener<ApolloContext> {
  return {
    async responseForOperation({ response: { http }, contextValue: { checked } }) {
      const { status, result } = await pipeline.execute(checked.result, checked.context);
      return { http: { status, headers: http.headers }, body: { kind: 'single', singleResult: result } };
    },
  };
}

function overwriteArray<T>(target: readonly T[], items: readonly T[]): void {
  Object.assign(target, items, { length: items.length });
}

/**
 * Hands the validated document to Apollo Server, which then neither parses nor validates. The option `documentStore`
 * would have the same effect, but would be a second cache, whose keys must be computed for each request.
 */
function skipValidation(requestContext: object, { document }: PreparedOperation): void {
  Object.assign(requestContext, { document });
}

/** Adds the caller to the keys of Apollo's response cache. Entries that all callers share would defeat permissions. */
function partitionResponseCacheByCaller(requestContext: GraphQLRequestContext<ApolloContext>): void {
  const { cache, contextValue } = requestContext;
  const toCallerKey = (key: string) =>
    key.startsWith(responseCachePrefix) ? key + buildCallerCacheKey(contextValue.checked.context) : key;

  const callerCache: typeof cache = {
    get: (key) => cache.get(toCallerKey(key)),
    set: (key, value, options) => cache.set(toCallerKey(key), value, options),
    delete: (key) => cache.delete(toCallerKey(key)),
  };
  Object.assign(requestContext, { cache: callerCache });
}

const differsFromPrepared = (request: GraphQLRequest, prepared: PreparedOperation): boolean =>
  request.query !== prepared.contextValue.tracker.text ||
  request.operationName !== (prepared.operationName ?? undefined) ||
  request.variables !== (prepared.variableValues ?? undefined);

/**
 * Creates the value for Apollo Server's option `gateway`. That option is the only way to replace the executor and
 * still have the execution hooks of plugins called.
 */
export const createApolloExecutor = (
  apiSchema: GraphQLSchema,
): ApolloServerOptionsWithGateway<ApolloContext>['gateway'] => ({
  onSchemaLoadOrUpdate(listener) {
    listener({ apiSchema, coreSupergraphSdl: '' });
    return () => {};
  },
  load: async () => ({ executor: ({ context }) => context['checked'].execute(context) }),
  stop: async () => {},
});
