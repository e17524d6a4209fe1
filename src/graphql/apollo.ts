import { setImmediate as nextTurn } from 'node:timers/promises';
import { ApolloServer, HeaderMap, type HTTPGraphQLRequest } from '@apollo/server';
import {
  ApolloServerPluginCacheControlDisabled,
  ApolloServerPluginInlineTraceDisabled,
  ApolloServerPluginLandingPageDisabled,
  ApolloServerPluginSchemaReportingDisabled,
  ApolloServerPluginUsageReportingDisabled,
} from '@apollo/server/plugin/disabled';
import { GraphQLError } from 'graphql';
import type { Logger } from 'pino';
import { within } from '../base/clock.js';
import { asError, messageOf, OperatorError } from '../base/errors.js';
import { applyChecks, CheckedRequest, executorOf, type ApolloContext } from './apollo-checks.js';
import type { GatewayContext } from './context.js';
import { validationOptionsOf } from './documents.js';
import { describeDeadline } from './errors/deadline.js';
import { appliedKey, formatError } from './errors/format-error.js';
import type { HttpResult, Pipeline } from './pipeline.js';
import { disablesSuggestions, pluginContextOf, readPluginId, type Plugin } from './plugins.js';
import type { OperationRequest } from './prepare-operation.js';

export interface ApolloOptions {
  readonly logger: Logger;
  readonly introspection: boolean;
  readonly plugins: readonly Plugin[];
}

type HttpRequest = Omit<HTTPGraphQLRequest, 'headers'> & { readonly headers: Iterable<[string, string]> };

/** For the hooks of a start or a stop: enough to call another service. */
const hookTimeoutMs = 30_000;
const hookTimeout = () => new Error(`a hook has not ended within ${hookTimeoutMs / 1000} s`);

/** After the deadline of an operation, whose own errors tell the client more. */
const graceMs = 1_000;

function deadlineExceeded(checked: CheckedRequest): GraphQLError {
  const { tracker, deadlineAt } = checked.context;
  const message = describeDeadline(
    { tracker, timeoutMs: deadlineAt - tracker.startedAt },
    checked.measureSteps(),
  );
  return new GraphQLError(message, { extensions: { code: 'DEADLINE_EXCEEDED' } });
}

/**
 * Takes operations through the request life cycle of Apollo Server. Limits, permissions, persisted queries and the executor are
 * those of the pipeline, as on the other transports.
 */
export class Apollo {
  readonly #pipeline: Pipeline;
  readonly #server: ApolloServer<ApolloContext>;
  readonly #hasPlugins: boolean;

  constructor(pipeline: Pipeline, { logger, introspection, plugins }: ApolloOptions) {
    this.#pipeline = pipeline;
    this.#hasPlugins = plugins.length > 0;
    this.#server = new ApolloServer<ApolloContext>({
      gateway: executorOf(pipeline.schema),
      logger,
      formatError,
      introspection,
      validationOptions: validationOptionsOf({
        introspection,
        disablesSuggestions: disablesSuggestions(plugins),
      }),
      persistedQueries: false,
      documentStore: null,
      includeStacktraceInErrorResponses: false,
      stopOnTerminationSignals: false,
      plugins: [applyChecks(pipeline)],
    });
    const server: Pick<ApolloServer<never>, 'addPlugin'> = this.#server;
    for (const plugin of [...plugins, ...disabledUnlessIn(plugins)]) server.addPlugin(plugin);
  }

  /** Rejects with OperatorError. */
  start(): Promise<void> {
    return within(() => this.#server.start(), hookTimeoutMs, hookTimeout).catch((cause: unknown) => {
      throw new OperatorError('Cannot start the plugins', [messageOf(cause)], { cause });
    });
  }

  /** Never rejects. */
  async stop(): Promise<void> {
    // Usage reporting records an operation one turn after its response, and only until the stop.
    await nextTurn();
    await within(() => this.#server.stop(), hookTimeoutMs, hookTimeout).catch((error: unknown) =>
      this.#server.logger.error(`Cannot stop the plugins: ${messageOf(error)}`),
    );
  }

  /** Checks and executes an operation. `httpOf` is called only for plugins. Never rejects, unless the checks have a defect. */
  async execute(
    given: OperationRequest,
    context: GatewayContext,
    httpOf: () => HttpRequest,
  ): Promise<HttpResult> {
    const { tracker, idempotencyKeys } = context;
    const checked = new CheckedRequest(this.#pipeline.prepare(given, context), context, this.#hasPlugins);
    try {
      const { http, body } = await (this.#hasPlugins
        ? this.#executeForPlugins(given, checked, httpOf())
        : this.#server.executeOperation(checked.requestOf(given), { contextValue: { checked } }));
      if (body.kind !== 'single') throw new TypeError('A plugin has made a response of several parts');
      tracker.end(body.singleResult.errors);
      // A plugin has refused the request, and named no status.
      const isRefused =
        http.status === 500 && body.singleResult.errors?.[0]?.extensions?.['code'] === 'BAD_REQUEST';
      return {
        status: isRefused ? 400 : (http.status ?? 200),
        headers: http.headers,
        result: body.singleResult,
      };
    } catch (thrown) {
      const error =
        thrown instanceof GraphQLError
          ? thrown
          : new GraphQLError('', { originalError: checked.failure ?? asError(thrown) });
      if (idempotencyKeys.applied.size > 0) error.extensions[appliedKey] = true;
      return { status: 500, headers: [], result: { errors: this.#pipeline.formatErrors([error], tracker) } };
    }
  }

  #executeForPlugins(given: OperationRequest, checked: CheckedRequest, http: HttpRequest) {
    const { context } = checked;
    const execute = () =>
      this.#server.executeOperation(
        { ...checked.requestOf(given), http: { ...http, headers: new HeaderMap(http.headers) } },
        { contextValue: { ...pluginContextOf(context), checked } },
      );
    return within(execute, context.deadlineAt + graceMs - context.clock.now(), () =>
      deadlineExceeded(checked),
    );
  }
}

/** Plugins that Apollo Server would add by itself, some for an environment variable. Cache control halves the speed of lists. */
function disabledUnlessIn(plugins: readonly Plugin[]): Plugin[] {
  const given = new Set(plugins.map(readPluginId));
  return [
    ApolloServerPluginCacheControlDisabled(),
    ApolloServerPluginInlineTraceDisabled(),
    ApolloServerPluginLandingPageDisabled(),
    ApolloServerPluginSchemaReportingDisabled(),
    ApolloServerPluginUsageReportingDisabled(),
  ].filter((plugin) => !given.has(readPluginId(plugin)));
}
