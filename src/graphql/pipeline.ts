import type {
  GraphQLError,
  GraphQLSchema,
  ExecutionResult,
  FormattedExecutionResult,
  GraphQLFormattedError,
} from 'graphql';
import type { Logger } from 'pino';
import { onExpiry, type Authenticator, type Identity } from '../auth/identity.js';
import { runAtOnce } from '../base/slices.js';
import type { FieldPermissions } from './authorization/permission-table.js';
import type { SchemaSource } from './build-schema.js';
import {
  createContextFactory,
  createIdentityExtender,
  type ContextOptions,
  type GatewayContext,
  type OperationSource,
} from './context.js';
import type { ErrorCode } from './errors/error-codes.js';
import { createErrorHandler, type ErrorHandler, type FailedOperation } from './errors/error-handler.js';
import { formatError } from './errors/format-error.js';
import { decideRefusalHead } from './errors/http-error.js';
import { executePrepared } from './execute-prepared.js';
import type { OperationTracker } from './operation-tracker.js';
import {
  createOperationPreparer,
  isPrepared,
  type PrepareOperation,
  type PreparedOperation,
  type PrepareOptions,
} from './prepare-operation.js';
import { blameRelease, resumeAcrossReleases, type ResumeOperation, type Resumption } from './resuming.js';
import { buildServedSchema, type ServedSchema } from './served-schema.js';
import { createSubscriptionOpener, type OpenSubscription } from './subscriptions.js';

export interface PipelineOptions extends ContextOptions, PrepareOptions, Omit<SchemaSource, 'introspection'> {
  readonly logger: Logger;
  readonly authenticator: Authenticator;
  /**
   * Resolves to the pipeline that serves new operations. If the schema is being replaced, it first waits until that has
   * succeeded or failed. Default: this pipeline.
   */
  readonly served?: () => Promise<Pipeline>;
}

/** The HTTP response to an operation. */
export interface HttpResult {
  readonly status: number;
  readonly headers: Iterable<readonly [string, string]>;
  readonly result: FormattedExecutionResult;
}

/** An `ExecutionResult` whose properties may also be explicitly undefined. */
type OperationResult = { readonly [Key in keyof ExecutionResult]: ExecutionResult[Key] | undefined };

/**
 * The steps of an operation that are the same on every transport: authenticate, create a context, prepare (run all
 * checks), execute, and format the result. A pipeline serves one schema. A release of a new schema replaces the
 * pipeline, and open subscriptions move to its successor.
 */
export class Pipeline {
  readonly schema: GraphQLSchema;
  readonly permissions: FieldPermissions;
  /** Must be called before the body of a request is read. */
  readonly authenticator: Authenticator;
  /** Adds the permissions that config.yaml grants, for a route that runs no operation. `createContext` does this itself. */
  readonly extendIdentity: (identity: Identity) => Identity;
  /** Must be called when the operation is received: its deadline counts from here. */
  readonly createContext: (source: OperationSource) => GatewayContext;
  readonly prepare: PrepareOperation;
  readonly subscribe: (prepared: PreparedOperation) => ReturnType<OpenSubscription>;
  readonly handleErrors: ErrorHandler;
  readonly #options: PipelineOptions;
  readonly #openSubscription: OpenSubscription;
  readonly #replaced = new AbortController();

  constructor(
    options: PipelineOptions,
    { schema, permissions }: ServedSchema = runAtOnce(buildServedSchema(options)),
  ) {
    const { served = async () => this } = options;
    this.#options = options;
    this.schema = schema;
    this.permissions = permissions;
    this.authenticator = options.authenticator;
    this.extendIdentity = createIdentityExtender(options);

    const isReplaced = async () => (await served()) !== this;
    this.createContext = createContextFactory(options, isReplaced);
    this.handleErrors = createErrorHandler(schema, { ...options, permissions });
    this.prepare = createOperationPreparer(schema, {
      ...options,
      permissions,
      handleErrors: this.handleErrors,
    });
    this.#openSubscription = createSubscriptionOpener(
      this.#format.bind(this),
      options,
      this.#replaced.signal,
    );

    this.subscribe = async (prepared) => {
      const results = await this.#openSubscription(prepared);
      const isStream = Symbol.asyncIterator in results;
      if (!isStream) return results;

      return resumeAcrossReleases(results, async (resumption) => {
        const successor = await served();
        return successor.#resume(prepared, resumption);
      });
    };
  }

  /** Makes the open subscriptions and live queries move to the pipeline that has replaced this pipeline. */
  retire(): void {
    this.#replaced.abort();
  }

  /** Executes a query or a mutation over HTTP, or formats its refusal. */
  async execute(
    prepared: ReturnType<PrepareOperation>,
    { tracker, identity }: GatewayContext,
  ): Promise<HttpResult> {
    if (!isPrepared(prepared)) {
      const { status, headers } = decideRefusalHead(prepared);
      const errors = this.formatErrors(prepared, tracker);
      return { status, headers: Object.entries(headers), result: { errors } };
    }

    const operation = { tracker, identity, document: prepared.document, variables: prepared.variableValues };
    const executed = await executePrepared(prepared);
    const result = this.formatResult(executed, operation);
    // Without data nothing was executed: the variables are invalid, or an introspection is refused.
    return { status: result.data === undefined ? 400 : 200, headers: [], result };
  }

  /**
   * Continues a subscription of an earlier pipeline. Resolves to its further results or, if it no longer passes the
   * checks, to a final error result as JSON.
   */
  async #resume(
    earlier: PreparedOperation,
    { after = null, events }: Resumption,
  ): ReturnType<ResumeOperation> {
    const { operationName, variableValues: variables, contextValue: earlierContext } = earlier;
    const { tracker, transport, byGet, signal, progress } = earlierContext;
    const context = this.createContext({
      tracker,
      transport,
      byGet,
      signal,
      // `earlierContext.identity` has permissions that were derived from the earlier schema, and must not carry over.
      identity: earlierContext.authenticated,
      requestId: tracker.requestId,
      idempotencyKey: null,
    });

    const request = { query: tracker.text, operationName, variables };
    const prepared = this.prepare(request, { ...context, resumeAfter: after, progress });
    const results = isPrepared(prepared)
      ? await this.#openSubscription(prepared, events)
      : { errors: prepared.map(blameRelease) };
    const isStream = Symbol.asyncIterator in results;
    if (isStream) return results;

    const operation = { tracker, identity: context.identity, document: earlier.document, variables };
    return JSON.stringify(this.formatResult(results, operation));
  }

  /** Calls back when the identity expires; long-lived connections must then close. Never calls back after the signal. */
  onExpiry(identity: Identity, signal: AbortSignal, callback: () => void): void {
    onExpiry(identity, callback, { clock: this.#options.clock, signal });
  }

  /** Counts a request that was rejected before it became an operation. */
  rejectRequest(code: ErrorCode): void {
    for (const observer of this.#options.observers ?? []) observer.requestRejected?.(code);
  }

  /** Formats a result for the client, and reports it to the observers. */
  formatResult(result: OperationResult, operation: FailedOperation): FormattedExecutionResult {
    const formatted = this.#format(result, operation);
    operation.tracker.reportResult(formatted.errors);
    return formatted;
  }

  /** Formats the errors of an operation that has no result, and reports its end to the observers. */
  formatErrors(errors: readonly GraphQLError[], tracker: OperationTracker): readonly GraphQLFormattedError[] {
    const { errors: formatted = [] } = this.#format({ errors }, { tracker });
    tracker.end(formatted);
    return formatted;
  }

  /** Adds details to the errors, logs internal causes, and converts the result for the client. */
  #format(
    { data, errors, extensions }: OperationResult,
    operation: FailedOperation,
  ): FormattedExecutionResult {
    const formatted: FormattedExecutionResult = {};
    if (errors) {
      this.handleErrors(errors, operation);
      formatted.errors = errors.map((error) => formatError(error.toJSON(), error));
    }
    if (data !== undefined) formatted.data = data;
    if (extensions) formatted.extensions = extensions;
    return formatted;
  }
}
