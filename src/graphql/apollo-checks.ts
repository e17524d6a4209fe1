import type {
  ApolloServerOptionsWithGateway,
  ApolloServerPlugin,
  GraphQLRequest,
  GraphQLRequestContext,
  GraphQLRequestListener,
} from '@apollo/server';
import type { DocumentNode, ExecutionResult, GraphQLError, GraphQLSchema } from 'graphql';
import type { GatewayContext } from './context.js';
import { headOf } from './errors/http-error.js';
import { executePrepared } from './execute-prepared.js';
import { hasFreshRead } from './fresh-reads.js';
import type { Pipeline } from './pipeline.js';
import { cacheKeyOf } from './plugins.js';
import type { OperationRequest, PreparedOperation } from './prepare-operation.js';

/* The pipeline checks each request before Apollo Server gets it. This file makes the life cycle follow that result. */

export interface ApolloContext {
  readonly checked: CheckedRequest;
}

export class CheckedRequest {
  readonly context: GatewayContext;
  readonly hasPlugins: boolean;
  result: PreparedOperation | readonly GraphQLError[];
  /** What a plugin has thrown. Apollo Server replaces it with an error that has neither its message nor its stack. */
  failure: Error | null = null;
  #executionStartedAt: number | null = null;
  #executionEndedAt: number | null = null;

  constructor(result: CheckedRequest['result'], context: GatewayContext, hasPlugins: boolean) {
    this.result = result;
    this.context = context;
    this.hasPlugins = hasPlugins;
  }

  /** The request for Apollo Server, with the text of a persisted query. */
  requestOf({ query, operationName, variables, extensions }: OperationRequest): GraphQLRequest {
    const request: GraphQLRequest = { query: this.context.tracker.text ?? query ?? '' };
    if (operationName != null) request.operationName = operationName;
    if (variables != null) request.variables = variables;
    if (extensions != null) request.extensions = extensions;
    // Apollo Server refuses persisted queries before it parses anything.
    if (!this.#mayBeParsed()) request.extensions = { ...extensions, persistedQuery: {} };
    else if (extensions?.['persistedQuery'])
      request.extensions = { ...extensions, persistedQuery: undefined };
    return request;
  }

  /** `copy` is the context as the plugins have it. */
  async execute(copy: object): Promise<ExecutionResult> {
    const { result, context } = this;
    if (!('document' in result)) return { errors: result };
    // Apollo Server puts `willResolveField` under a symbol, and wraps the resolvers. A plan skips most of them.
    const plan = Object.getOwnPropertySymbols(copy).length > 0 ? null : result.plan;
    this.#executionStartedAt = context.clock.now();
    const executed = await executePrepared({ ...result, plan, contextValue: Object.assign(copy, context) });
    this.#executionEndedAt = context.clock.now();
    // On no other path does the error of a resolver set the status.
    for (const { extensions } of executed.errors ?? []) delete extensions['http'];
    return executed;
  }

  /** The milliseconds that the request has spent so far, by step. */
  measureSteps(): Readonly<Record<string, number>> {
    const { clock, tracker } = this.context;
    const now = clock.now();
    const executionMs = (this.#executionEndedAt ?? now) - (this.#executionStartedAt ?? now);
    return { plugins: now - tracker.startedAt - executionMs, 'its execution': executionMs };
  }

  /** A refused request is parsed only for plugins, and not if that could exceed a limit. */
  #mayBeParsed(): boolean {
    const { result, context, hasPlugins } = this;
    if ('document' in result) return true;
    const isTooLarge = result.some(({ extensions }) => extensions['code'] === 'LIMIT_EXCEEDED');
    return (
      hasPlugins && context.tracker.text !== null && (context.tracker.definition !== null || !isTooLarge)
    );
  }
}

/** The first plugin. A refused request gets as far as its error allows, and fails with the errors of the pipeline. */
export function applyChecks(pipeline: Pipeline): ApolloServerPlugin<ApolloContext> {
  // Plugins see each document parsed and validated once, as with the cache of Apollo Server.
  const validated = new WeakSet<DocumentNode>();
  const following: GraphQLRequestListener<ApolloContext> = {
    async didEncounterErrors({ errors, request: { variables }, contextValue }) {
      const { result, context } = contextValue.checked;
      // Apollo Server formats the array that it hands to this hook.
      if (!('document' in result)) Object.assign(errors, result, { length: result.length });
      const document = 'document' in result ? result.document : null;
      pipeline.handleErrors(errors, { ...context, document, variables });
    },
    async didResolveSource(requestContext) {
      const { source, request, contextValue } = requestContext;
      const { checked } = contextValue;
      // Only what the pipeline has checked is executed, also if a plugin has replaced a part of the request.
      if ('document' in checked.result && isChanged({ ...request, query: source }, checked.result))
        checked.result = pipeline.prepare(request, checked.context);
      if ('document' in checked.result && validated.has(checked.result.document))
        skipValidation(requestContext, checked.result);
    },
    async didResolveOperation({ contextValue: { checked }, overallCachePolicy }) {
      if (!('document' in checked.result)) throw checked.result[0];
      // Response caches and proxies follow this policy, and no plugin can raise it by a hint.
      if (hasFreshRead(checked.result)) overallCachePolicy.restrict({ maxAge: 0 });
      validated.add(checked.result.document);
    },
    async willSendResponse({ response: { http }, contextValue: { checked } }) {
      if ('document' in checked.result) return;
      const { status, headers } = headOf(checked.result);
      http.status = status;
      for (const [name, value] of Object.entries(headers)) http.headers.set(name, value);
    },
  };
  // Without plugins nothing listens to the execution, and this hook costs a third of the way through `executorOf`.
  const answering: GraphQLRequestListener<ApolloContext> = {
    async responseForOperation({ response: { http }, contextValue: { checked } }) {
      const { status, result } = await pipeline.execute(checked.result, checked.context);
      return { http: { status, headers: http.headers }, body: { kind: 'single', singleResult: result } };
    },
  };
  return {
    async requestDidStart(requestContext) {
      const { result, hasPlugins } = requestContext.contextValue.checked;
      if (hasPlugins) separateResponses(requestContext);
      if (hasPlugins || !('document' in result)) return following;
      skipValidation(requestContext, result);
      return answering;
    },
    async unexpectedErrorProcessingRequest({ requestContext, error }) {
      requestContext.contextValue.checked.failure = error;
    },
  };
}

/** Apollo Server parses and validates only if it has no document. Its own store would be a second cache, with keys to compute. */
const skipValidation = (requestContext: object, { document }: PreparedOperation): void =>
  void Object.assign(requestContext, { document });

/** Apollo's response cache shares its entries between all callers by default, which would defeat permissions. Its keys begin with `fqc:`. */
function separateResponses(requestContext: GraphQLRequestContext<ApolloContext>): void {
  const { cache, contextValue } = requestContext;
  const own = (key: string) =>
    key.startsWith('fqc:') ? key + cacheKeyOf(contextValue.checked.context) : key;
  const separated: typeof cache = {
    get: (key) => cache.get(own(key)),
    set: (key, value, options) => cache.set(own(key), value, options),
    delete: (key) => cache.delete(own(key)),
  };
  Object.assign(requestContext, { cache: separated });
}

const isChanged = (request: GraphQLRequest, prepared: PreparedOperation): boolean =>
  request.query !== prepared.contextValue.tracker.text ||
  request.operationName !== (prepared.operationName ?? undefined) ||
  request.variables !== (prepared.variableValues ?? undefined);

/** The option `gateway` is the only way to give Apollo Server an executor between the hooks of the execution. */
export const executorOf = (
  apiSchema: GraphQLSchema,
): ApolloServerOptionsWithGateway<ApolloContext>['gateway'] => ({
  onSchemaLoadOrUpdate(listener) {
    listener({ apiSchema, coreSupergraphSdl: '' });
    return () => {};
  },
  load: async () => ({ executor: ({ context }) => context['checked'].execute(context) }),
  stop: async () => {},
});
