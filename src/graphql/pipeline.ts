import type {
  GraphQLError,
  GraphQLSchema,
  ExecutionResult,
  FormattedExecutionResult,
  GraphQLFormattedError,
} from 'graphql';
import type { Logger } from 'pino';
import type { ClassType } from 'type-graphql';
import { clusterPermissionsOf } from '../auth/field-permissions.js';
import { onExpiry, type Authenticator, type Identity } from '../auth/identity.js';
import type { OwnOperation } from '../extensions/declaration.js';
import { addFieldAuthorization } from './authorization/field-authorization.js';
import {
  authorizedFieldsOf,
  fieldPermissionsOf,
  type FieldPermissions,
} from './authorization/permission-table.js';
import { buildGatewaySchema, type SchemaOptions } from './build-schema.js';
import {
  createContextFactory,
  type ContextOptions,
  type GatewayContext,
  type OperationSource,
} from './context.js';
import type { ErrorCode } from './errors/error-codes.js';
import { createErrorHandler, type ErrorHandler, type FailedOperation } from './errors/error-handler.js';
import { formatError } from './errors/format-error.js';
import { headOf } from './errors/http-error.js';
import { executePrepared } from './execute-prepared.js';
import { addCostMeter } from './limits/cost-meter.js';
import type { OperationTracker } from './operation-tracker.js';
import {
  createPrepare,
  type Prepare,
  type PreparedOperation,
  type PrepareOptions,
} from './prepare-operation.js';
import { resolvers as ownResolvers } from './resolvers.js';
import { resuming, type Resume, type Resumption } from './resuming.js';
import { createSubscribe, type Subscribe } from './subscriptions.js';

export interface PipelineOptions extends ContextOptions, PrepareOptions, Pick<SchemaOptions, 'federation'> {
  readonly logger: Logger;
  readonly authenticator: Authenticator;
  /** Beside those of the gateway. Default: those of resolvers.ts. */
  readonly resolvers?: readonly ClassType[] | undefined;
  /** Those of the project. */
  readonly operations?: readonly OwnOperation[] | undefined;
  /** Resolves to the pipeline for new operations, after a replacement in progress. Default: this one. */
  readonly served?: () => Promise<Pipeline>;
}

/** What the response to an operation over HTTP has. */
export interface HttpResult {
  readonly status: number;
  readonly headers: Iterable<readonly [string, string]>;
  readonly result: FormattedExecutionResult;
}

type OperationResult = { readonly [Key in keyof ExecutionResult]: ExecutionResult[Key] | undefined };

/** The steps of an operation that are the same on every transport: authenticate, create a context, prepare, format the result. */
export class Pipeline {
  readonly schema: GraphQLSchema;
  readonly permissions: FieldPermissions;
  /** Must be called before the body of a request is read. */
  readonly authenticator: Authenticator;
  /** Must be called when the operation is received: its deadline counts from here. */
  readonly createContext: (source: OperationSource) => GatewayContext;
  readonly prepare: Prepare;
  readonly subscribe: (prepared: PreparedOperation) => ReturnType<Subscribe>;
  readonly handleErrors: ErrorHandler;
  readonly #options: PipelineOptions;
  readonly #subscribe: Subscribe;
  readonly #replaced = new AbortController();

  constructor(options: PipelineOptions) {
    const { spaces, resolvers = ownResolvers, operations = [], served = async () => this } = options;
    const schema = buildGatewaySchema(spaces, resolvers, operations, options);
    const permissions = fieldPermissionsOf(schema, {
      ...clusterPermissionsOf(spaces),
      ...authorizedFieldsOf(resolvers),
    });
    addCostMeter(schema);
    addFieldAuthorization(schema, permissions);
    this.#options = options;
    this.schema = schema;
    this.permissions = permissions;
    this.authenticator = options.authenticator;
    this.createContext = createContextFactory(options, async () => (await served()) !== this);
    this.handleErrors = createErrorHandler(schema, { ...options, permissions });
    this.prepare = createPrepare(schema, { ...options, permissions, handleErrors: this.handleErrors });
    this.#subscribe = createSubscribe(this.#format.bind(this), options, this.#replaced.signal);
    this.subscribe = async (prepared) => {
      const results = await this.#subscribe(prepared);
      if (!(Symbol.asyncIterator in results)) return results;
      return resuming(results, async (resumption) => (await served()).#resume(prepared, resumption));
    };
  }

  /** Moves the open operations to the pipeline that is served now. */
  retire(): void {
    this.#replaced.abort();
  }

  /** Executes a query or a mutation over HTTP, or formats its refusal. */
  async execute(prepared: ReturnType<Prepare>, { tracker, identity }: GatewayContext): Promise<HttpResult> {
    if (!('document' in prepared)) {
      const { status, headers } = headOf(prepared);
      const errors = this.formatErrors(prepared, tracker);
      return { status, headers: Object.entries(headers), result: { errors } };
    }
    const operation = { tracker, identity, document: prepared.document, variables: prepared.variableValues };
    const result = this.formatResult(await executePrepared(prepared), operation);
    // Without data nothing was executed: the variables are invalid.
    return { status: result.data === undefined ? 400 : 200, headers: [], result };
  }

  /** Continues a subscription of an earlier pipeline, if it still passes all checks. */
  async #resume(earlier: PreparedOperation, { after = null, events }: Resumption): ReturnType<Resume> {
    const { operationName, variableValues: variables, contextValue: begun } = earlier;
    const { tracker, transport, byGet, signal } = begun;
    const context = this.createContext({
      tracker,
      transport,
      byGet,
      signal,
      identity: begun.authenticated,
      requestId: tracker.requestId,
      idempotencyKey: null,
    });
    const { identity } = context;
    const prepared = this.prepare(
      { query: tracker.text, operationName, variables },
      { ...context, resumeAfter: after },
    );
    const results = 'document' in prepared ? await this.#subscribe(prepared, events) : { errors: prepared };
    if (Symbol.asyncIterator in results) return results;
    return JSON.stringify(
      this.formatResult(results, { tracker, identity, document: earlier.document, variables }),
    );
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

  /** As `formatResult`, for an operation that ends without a result. */
  formatErrors(errors: readonly GraphQLError[], tracker: OperationTracker): readonly GraphQLFormattedError[] {
    const { errors: formatted = [] } = this.#format({ errors }, { tracker });
    tracker.end(formatted);
    return formatted;
  }

  #format({ data, errors, extensions }: OperationResult, failed: FailedOperation): FormattedExecutionResult {
    if (errors) this.handleErrors(errors, failed);
    return {
      ...(errors && { errors: errors.map((error) => formatError(error.toJSON(), error)) }),
      ...(data !== undefined && { data }),
      ...(extensions && { extensions }),
    };
  }
}
