import { isDeepStrictEqual } from 'node:util';
import type {
  ApolloServerOptionsWithGateway,
  ApolloServerPlugin,
  GraphQLRequest,
  GraphQLRequestContext,
  GraphQLRequestListener,
} from '@apollo/server';
import {
  GraphQLError,
  type DocumentNode,
  type ExecutionResult,
  type GraphQLFormattedError,
  type GraphQLSchema,
} from 'graphql';
import { CancelledError } from '../replicaset/errors.js';
import type { GatewayContext } from './context.js';
import { decideRefusalHead } from './errors/http-error.js';
import { executePrepared } from './execute-prepared.js';
import { hasFreshRead } from './fresh-reads.js';
import type { HttpResult, Pipeline } from './pipeline.js';
import { buildCallerCacheKey } from './plugins.js';
import { isPrepared, type OperationRequest, type PreparedOperation } from './prepare-operation.js';
import type { Turn } from './start-order.js';

/*
 * The gateway's pipeline parses, validates, limits and authorizes each request before Apollo Server gets it. This file
 * makes the request life cycle of Apollo Server follow the result of those checks, so that the project's plugins see
 * their usual hooks.
 *
 * Apollo Server has one response for each operation. A subscription, a live query, an import and an export therefore only ask
 * for admission: they pass the life cycle with a response without data, and their transport runs them afterwards.
 */

/** Apollo's response cache plugin begins its keys with this prefix ("full query cache"). */
const responseCachePrefix = 'fqc:';
const isResponseKey = (key: string): boolean => key.startsWith(responseCachePrefix);

export interface ApolloContext {
  readonly checked: CheckedApolloRequest;
}

interface CheckedRequestOptions {
  readonly hasPlugins: boolean;
  /** The place of the operation among the others of its WebSocket. */
  readonly turn?: Turn | undefined;
  /** True if the operation only stands for an import or an export. */
  readonly isStandIn?: boolean;
}

/** The state of one request on its way through Apollo Server. */
export class CheckedApolloRequest {
  readonly context: GatewayContext;
  readonly hasPlugins: boolean;
  readonly isStandIn: boolean;
  /** The operation if it passed the checks of the pipeline, or else the errors that refuse it. */
  result: PreparedOperation | readonly GraphQLError[];
  /** The error that a plugin has thrown. It is kept here, because Apollo Server rethrows a generic error without message or stack. */
  failure: Error | null = null;
  /** The error that the client has got because the hooks took too long. The operation must then not start. */
  deadlineError: GraphQLError | null = null;
  /** True once Apollo Server has reported an error, even if a plugin removes that error from the response. */
  hasErrors = false;
  /** True once the life cycle has reached `executionDidStart`. */
  hasReachedExecution = false;
  readonly #turn: Turn | undefined;
  #hasPassedPlugins = false;
  #executionStartedAt: number | null = null;
  #executionEndedAt: number | null = null;

  constructor(
    result: CheckedApolloRequest['result'],
    context: GatewayContext,
    options: CheckedRequestOptions,
  ) {
    this.result = result;
    this.context = context;
    this.hasPlugins = options.hasPlugins;
    this.isStandIn = options.isStandIn ?? false;
    this.#turn = options.turn;
  }

  /** True if the transport runs the operation, after the life cycle. */
  get asksForAdmission(): boolean {
    return this.isStandIn || this.context.tracker.isSubscription;
  }

  /** Records that no plugin has answered a request for admission. Returns the result that plugins get in place of its data. */
  passPlugins(): Record<string, never> {
    this.#hasPassedPlugins = true;
    return {};
  }

  /**
   * True if the final response to a request for admission lets the transport run the operation.
   * @throws Error if a plugin has answered with data. The client must get neither that data, which would never be updated, nor
   * the rows that the plugin may have meant to hide.
   */
  isAdmittedBy({ status, result: { data, errors = [] } }: HttpResult): boolean {
    const isRefused = this.hasErrors || errors.length > 0 || status >= 400;
    if (isRefused) return false;
    if (this.#hasPassedPlugins || data === undefined) return true;
    throw new Error(
      'A plugin has answered a subscription, a live query, an import or an export with data: its responseForOperation must return null or errors',
    );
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

    if (this.#turn !== undefined) await this.#turn.wait();
    if (this.deadlineError !== null) return { errors: [this.deadlineError] };
    if (context.signal.aborted) return { errors: [createCancelledError()] };
    if (this.asksForAdmission) return this.passPlugins();

    // If a plugin has `willResolveField`, Apollo Server stores the hook in the context under a symbol, and wraps the
    // resolvers. An execution plan skips most resolvers, so graphql-js must execute the operation instead.
    const hasFieldHook = Object.getOwnPropertySymbols(pluginContext).length > 0;
    const plan = hasFieldHook ? null : result.plan;

    this.#executionStartedAt = context.clock.now();
    const contextValue = Object.assign(pluginContext, context);
    const execution = executePrepared({ ...result, plan, contextValue });
    this.#turn?.leave();
    const executed = await execution;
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

export const createCancelledError = (): GraphQLError =>
  new GraphQLError('Cancelled', { originalError: new CancelledError() });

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

const changedStandInError: GraphQLFormattedError = {
  message:
    'A plugin changes this operation, but an import or an export cannot follow that change: use GraphQL',
  extensions: { code: 'FORBIDDEN' },
};

const standInListener: GraphQLRequestListener<ApolloContext> = {
  async responseForOperation({ source, request, response: { http }, contextValue: { checked } }) {
    const { result, context } = checked;
    // A plugin may have narrowed a filter, for example. The job would ignore that, and read more rows.
    const isUnchanged =
      isPrepared(result) &&
      source === context.tracker.text &&
      isDeepStrictEqual(request.variables, result.variableValues);
    const singleResult = isUnchanged ? checked.passPlugins() : { errors: [changedStandInError] };
    return { http, body: { kind: 'single', singleResult } };
  },
};

/**
 * Answers the stand-in of an import or an export, and must come after all other plugins. A stand-in cannot enter the
 * execution step: Apollo Server would miss the variable with the input of an import.
 */
export const standInPlugin: ApolloServerPlugin<ApolloContext> = {
  requestDidStart: async ({ contextValue }) => (contextValue.checked.isStandIn ? standInListener : undefined),
};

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
      if (!checked.isStandIn && differsFromPrepared({ ...request, query: source }, checked.result)) {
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
      // policy, and the cache hint of a plugin cannot raise `maxAge` again. The response to a request for admission has no data to cache.
      if (contextValue.checked.asksForAdmission || hasFreshRead(result))
        overallCachePolicy.restrict({ maxAge: 0 });
      validatedDocuments.add(result.document);

      // Apollo Server checks the variables before it calls the executor. Its errors get their details only if they point into the
      // pipeline's document, and not into a copy that Apollo Server has parsed.
      const operation = contextValue.checked.context.tracker.definition;
      Object.assign(requestContext, { document: result.document, operation });
    },

    async executionDidStart({ contextValue }) {
      contextValue.checked.hasReachedExecution = true;
    },

    async didEncounterErrors({ errors, request, contextValue }) {
      contextValue.checked.hasErrors = true;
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
  const { checked } = contextValue;
  const toCallerKey = (key: string) =>
    isResponseKey(key) ? key + buildCallerCacheKey(checked.context) : key;

  const callerCache: typeof cache = {
    // The response cache takes `query @live` for a query, and a project can give both the same key.
    get: async (key) =>
      isResponseKey(key) && checked.asksForAdmission ? undefined : cache.get(toCallerKey(key)),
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
