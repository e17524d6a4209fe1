import { setImmediate as nextIteration } from 'node:timers/promises';
import { ApolloServer, HeaderMap } from '@apollo/server';
import {
  ApolloServerPluginCacheControlDisabled,
  ApolloServerPluginInlineTraceDisabled,
  ApolloServerPluginLandingPageDisabled,
  ApolloServerPluginSchemaReportingDisabled,
  ApolloServerPluginUsageReportingDisabled,
} from '@apollo/server/plugin/disabled';
import { getOperationAST, GraphQLError, OperationTypeNode, parse } from 'graphql';
import type { Logger } from 'pino';
import { runWithTimeout } from '../base/clock.js';
import { asError, getErrorMessage, OperatorError } from '../base/errors.js';
import { assertOwnApolloVersion } from '../extensions/apollo-version.js';
import { lastProbeMs } from '../records/query/write.js';
import type { HttpRequest, OperationOrigin, PluginResponse } from './admission.js';
import {
  createCancelledError,
  createPipelinePlugin,
  CheckedApolloRequest,
  createApolloExecutor,
  standInPlugin,
  type ApolloContext,
} from './apollo-checks.js';
import type { GatewayContext } from './context.js';
import { buildValidationOptions } from './documents.js';
import { describeDeadline } from './errors/deadline.js';
import { appliedKey, formatError } from './errors/format-error.js';
import { findHttpError } from './errors/http-error.js';
import type { HttpResult, Pipeline } from './pipeline.js';
import { createPluginContext, readPluginId, type Plugin } from './plugins.js';
import { isPrepared, type OperationRequest, type PreparedOperation } from './prepare-operation.js';

export interface ApolloOptions {
  readonly logger: Logger;
  readonly introspection: boolean;
  readonly plugins: readonly Plugin[];
}

/** The GraphQL operation to which an import or an export amounts. */
export interface StandIn extends OperationRequest {
  readonly query: string;
  readonly variables: Readonly<Record<string, unknown>>;
}

/** How long the start or stop hooks of plugins may take: enough to call another service. */
const hookTimeoutMs = 30_000;
const createHookTimeoutError = () => new Error(`a hook has not ended within ${hookTimeoutMs / 1000} s`);

/** How long to wait for plugins after the deadline, so that the operation can fail first with a more precise error. */
export const deadlineGraceMs = lastProbeMs + 200;

function createDeadlineError(checked: CheckedApolloRequest): GraphQLError {
  const { tracker, deadlineAt } = checked.context;
  const message = describeDeadline(
    { tracker, timeoutMs: deadlineAt - tracker.startedAt },
    checked.measureSteps(),
  );
  return new GraphQLError(message, { extensions: { code: 'DEADLINE_EXCEEDED' } });
}

/**
 * Takes operations through the request life cycle of Apollo Server, so that its plugins work: `#respond` does that for
 * all transports. Limits, permissions, persisted queries and the executor come from the pipeline.
 */
export class Apollo {
  readonly #pipeline: Pipeline;
  readonly #server: ApolloServer<ApolloContext>;
  readonly #hasPlugins: boolean;

  constructor(pipeline: Pipeline, { logger, introspection, plugins }: ApolloOptions) {
    this.#pipeline = pipeline;
    this.#hasPlugins = plugins.length > 0;
    this.#server = new ApolloServer<ApolloContext>({
      gateway: createApolloExecutor(pipeline.schema),
      logger,
      formatError,
      introspection,
      validationOptions: buildValidationOptions({ introspection }),
      persistedQueries: false,
      documentStore: null,
      includeStacktraceInErrorResponses: false,
      stopOnTerminationSignals: false,
      plugins: [createPipelinePlugin(pipeline)],
    });

    // Plugins have a wider context type than the server declares; `#executeWithPlugins` supplies that context.
    const server: Pick<ApolloServer<never>, 'addPlugin'> = this.#server;
    for (const plugin of [...plugins, ...createDisablingPlugins(plugins)]) server.addPlugin(plugin);
    if (this.#hasPlugins) this.#server.addPlugin(standInPlugin);
  }

  /** Starts the server and its plugins. Rejects with OperatorError. */
  async start(): Promise<void> {
    await runWithTimeout(() => this.#server.start(), hookTimeoutMs, createHookTimeoutError).catch(
      (cause: unknown) => {
        throw new OperatorError('Cannot start the plugins', [getErrorMessage(cause)], { cause });
      },
    );
    // A plugin can import modules in its start hook.
    assertOwnApolloVersion();
  }

  /** Stops the server and its plugins. Logs a failure, and never rejects. */
  async stop(): Promise<void> {
    // Apollo's usage reporting plugin records an operation one event-loop iteration after its response. Without this wait, the
    // plugin would be stopped before it has recorded the last operation.
    await nextIteration();
    await runWithTimeout(() => this.#server.stop(), hookTimeoutMs, createHookTimeoutError).catch(
      (error: unknown) => this.#server.logger.error(`Cannot stop the plugins: ${getErrorMessage(error)}`),
    );
  }

  /** Like `Pipeline.execute`, within the life cycle. `getHttpRequest` is called only if there are plugins. Never rejects. */
  execute(
    request: OperationRequest,
    prepared: CheckedApolloRequest['result'],
    context: GatewayContext,
    getHttpRequest: () => HttpRequest,
  ): Promise<HttpResult> {
    const checked = new CheckedApolloRequest(prepared, context, { hasPlugins: this.#hasPlugins });
    return this.#respond(request, checked, getHttpRequest);
  }

  /**
   * Checks an operation of a WebSocket or an event stream in a project with plugins. Resolves to a subscription or live
   * query that the plugins have admitted, or else to the only response.
   */
  async admit(
    request: OperationRequest,
    context: GatewayContext,
    { getHttpRequest, order }: OperationOrigin,
  ): Promise<PreparedOperation | PluginResponse> {
    const prepared = this.#pipeline.prepare(request, context);
    const turn = order?.enter(context.tracker);
    const leaveTurn = () => turn?.leave();
    context.signal.addEventListener('abort', leaveTurn);

    const checked = new CheckedApolloRequest(prepared, context, { hasPlugins: true, turn });
    const { isAdmitted, ...response } = await this.#respond(request, checked, getHttpRequest);
    context.signal.removeEventListener('abort', leaveTurn);
    // The transport opens an admitted subscription in this iteration of the event loop. A later mutation must follow that.
    if (turn !== undefined) setImmediate(leaveTurn);

    const { result: operation, hasReachedExecution } = checked;
    if (isAdmitted && isPrepared(operation)) return operation;

    const { data, errors = [] } = response.result;
    return {
      ...response,
      isRefusal: !hasReachedExecution && data === undefined && errors.length > 0,
      isHttpError: !isPrepared(operation) && findHttpError(operation) !== null,
    };
  }

  /**
   * Shows the plugins the stand-in of an import or an export, whose job has checks of its own. Resolves to the response
   * that refuses the job, or to null if the job may run.
   */
  async findRefusal(
    standIn: StandIn,
    context: GatewayContext,
    getHttpRequest: () => HttpRequest,
  ): Promise<HttpResult | null> {
    if (!this.#hasPlugins) return null;

    const document = parse(standIn.query);
    context.tracker.text = standIn.query;
    context.tracker.definition = getOperationAST(document) ?? null;
    const prepared: PreparedOperation = {
      schema: this.#pipeline.schema,
      document,
      // A copy, by which `standInPlugin` notices that a plugin has changed a variable in place.
      variableValues: structuredClone(standIn.variables),
      contextValue: context,
      plan: null,
      budget: null,
      introspect: null,
      live: null,
    };

    const checked = new CheckedApolloRequest(prepared, context, { hasPlugins: true, isStandIn: true });
    const { isAdmitted, ...response } = await this.#respond(standIn, checked, getHttpRequest);
    return isAdmitted ? null : response;
  }

  /** Runs the life cycle. Ends the tracker, unless the operation has asked for admission, and got it. Never rejects. */
  async #respond(
    request: OperationRequest,
    checked: CheckedApolloRequest,
    getHttpRequest: () => HttpRequest,
  ): Promise<HttpResult & { readonly isAdmitted: boolean }> {
    const { tracker, signal } = checked.context;
    try {
      const { http, body } = this.#hasPlugins
        ? await this.#executeWithPlugins(request, checked, getHttpRequest())
        : await this.#server.executeOperation(checked.buildApolloRequest(request), {
            contextValue: { checked },
          });
      if (body.kind !== 'single') throw new TypeError('A plugin has made a response of several parts');

      const result = body.singleResult;
      const status = decideStatus(http.status, result);
      const response = { status, headers: http.headers, result, isAdmitted: false };
      if (checked.asksForAdmission && checked.isAdmittedBy(response)) {
        if (signal.aborted) throw createCancelledError();
        return { ...response, isAdmitted: true };
      }

      tracker.end(result.errors);
      return response;
    } catch (thrown) {
      return { ...this.#reportFailure(thrown, checked), isAdmitted: false };
    }
  }

  /** Adds the HTTP request and the context that plugins expect, and rejects if a plugin outlasts the deadline. */
  #executeWithPlugins(request: OperationRequest, checked: CheckedApolloRequest, httpRequest: HttpRequest) {
    const { context } = checked;
    // Apollo Server refuses a subscription by GET, but the EventSource of a browser has no other method.
    const isSubscription = context.tracker.definition?.operation === OperationTypeNode.SUBSCRIPTION;
    const method = isSubscription && context.transport === 'sse' ? 'POST' : httpRequest.method;

    const execute = () => {
      const apolloRequest = checked.buildApolloRequest(request);
      const http = { ...httpRequest, method, headers: new HeaderMap(httpRequest.headers) };
      const contextValue = { ...createPluginContext(context), checked };
      return this.#server.executeOperation({ ...apolloRequest, http }, { contextValue });
    };

    const timeoutMs = context.deadlineAt + deadlineGraceMs - context.clock.now();
    return runWithTimeout(execute, timeoutMs, () => {
      checked.deadlineError = createDeadlineError(checked);
      return checked.deadlineError;
    });
  }

  /** Ends an operation for which Apollo Server has produced no usable response, and returns status 500. */
  #reportFailure(thrown: unknown, { context, failure }: CheckedApolloRequest): HttpResult {
    // The wrapper needs no message: `formatError` reads the original error, and masks an unknown error.
    const error =
      thrown instanceof GraphQLError
        ? thrown
        : new GraphQLError('', { originalError: failure ?? asError(thrown) });

    // `idempotencyKeys.applied` lists the mutations that were committed. The client must learn of them despite the error.
    const hasCommittedWrites = context.idempotencyKeys.applied.size > 0;
    if (hasCommittedWrites) error.extensions[appliedKey] = true;

    const errors = this.#pipeline.formatErrors([error], context.tracker);
    return { status: 500, headers: [], result: { errors } };
  }
}

function decideStatus(apolloStatus: number | undefined, { errors }: HttpResult['result']): number {
  // Apollo Server answers with 500 if a plugin refuses a request without naming a status.
  const isRefusedByPlugin = apolloStatus === 500 && errors?.[0]?.extensions?.['code'] === 'BAD_REQUEST';
  if (isRefusedByPlugin) return 400;
  return apolloStatus ?? 200;
}

/**
 * Returns a disabling plugin for each built-in plugin of Apollo Server that is not in `plugins`. Apollo Server would
 * otherwise install its built-in plugins, by default or because of an environment variable. The plugin for cache
 * control alone halves the speed of lists.
 */
function createDisablingPlugins(plugins: readonly Plugin[]): Plugin[] {
  const configuredIds = new Set(plugins.map(readPluginId));
  return [
    ApolloServerPluginCacheControlDisabled(),
    ApolloServerPluginInlineTraceDisabled(),
    ApolloServerPluginLandingPageDisabled(),
    ApolloServerPluginSchemaReportingDisabled(),
    ApolloServerPluginUsageReportingDisabled(),
  ].filter((plugin) => !configuredIds.has(readPluginId(plugin)));
}
