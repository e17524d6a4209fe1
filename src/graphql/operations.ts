import {
  getOperationAST,
  GraphQLError,
  type ExecutionArgs,
  type ExecutionResult,
  type FormattedExecutionResult,
  type GraphQLFormattedError,
} from 'graphql';
import type { Identity } from '../auth/identity.js';
import { createPlanner, type OperationPlan } from './execution/plan.js';
import { createDocumentCache, type DocumentOptions } from './documents.js';
import { formatError } from './format-error.js';
import { createCostEstimator, type MeasuredOperation } from './limits/cost.js';
import { createIntrospectionMeter } from './limits/introspection-size.js';
import { limitExceeded } from './limits/limits.js';
import { rateLimited, type RateLimiter } from './limits/rate-limiter.js';
import { GraphQLHttpError } from './http-error.js';
import type { FailedOperation, GatewayContext, Pipeline } from './pipeline.js';
import { PersistedQueries } from './persisted-queries.js';
import type { TrustedDocuments } from './trusted-documents.js';
import { checkOperationType } from './transport.js';

/** The parameters of a request, on any transport. */
export interface OperationRequest {
  readonly query?: string | null | undefined;
  readonly operationName?: string | null | undefined;
  readonly variables?: Readonly<Record<string, unknown>> | null | undefined;
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
}

/** An operation that passed all checks. */
export interface PreparedOperation extends ExecutionArgs {
  readonly contextValue: GatewayContext;
  /** Null if graphql-js must execute it. */
  readonly plan: OperationPlan | null;
}

export type OperationResult = { readonly [Key in keyof ExecutionResult]: ExecutionResult[Key] | undefined };

/** Prepares operations and formats their results, for every transport. */
export interface Operations {
  /** Every permission that an identity can have. */
  readonly permissions: readonly string[];
  /** Runs all checks, the cheapest first. Returns the operation, or the errors for `formatErrors`. */
  resolve(request: OperationRequest, context: GatewayContext): PreparedOperation | readonly GraphQLError[];
  /** Formats the result for the client, logs internal errors and completes the tracker of the operation. */
  formatResult(result: OperationResult, operation: FailedOperation): FormattedExecutionResult;
  /** As `formatResult`, without the tracker: for a result that several subscriptions share. */
  formatShared(result: OperationResult, operation: FailedOperation): FormattedExecutionResult;
  /** As `formatResult`, for an operation without a result. */
  formatErrors(errors: readonly GraphQLError[], operation: FailedOperation): GraphQLFormattedError[];
}

// For the rate limit, large operations count as several: one for each 1 to 2 ms of CPU time.
const charactersPerToken = 4_000;
const costPerToken = 1_000;
const introspectedPerToken = 4_000;

export interface OperationsOptions extends DocumentOptions {
  /** Whether Apollo Server parses and validates each document again for its plugins, which the rate limit must count. */
  readonly hasPlugins?: boolean;
  /** Null for no rate limit. */
  readonly rateLimiter: RateLimiter | null;
  /** Null if every document is allowed. */
  readonly trustedDocuments: TrustedDocuments | null;
}

export function createOperations(pipeline: Pipeline, options: OperationsOptions): Operations {
  const { schema } = pipeline;
  const prepareDocument = createDocumentCache(schema, options);
  const plan = createPlanner(schema);
  const costOf = createCostEstimator(schema, pipeline.spaces);
  const introspectionOf = createIntrospectionMeter(schema, { plan, costOf, leastMax: options.limits.cost });
  const { rateLimiter, trustedDocuments } = options;
  const persistedQueries = new PersistedQueries(trustedDocuments);

  function checkCost(measured: MeasuredOperation, { subject }: Identity): GraphQLError | null {
    const introspection = introspectionOf(measured);
    const max = introspection?.max ?? options.limits.cost;
    const actual = introspection?.size ?? costOf(measured);
    const perToken = introspection === null ? costPerToken : introspectedPerToken;
    // Also if it is refused: measuring introspection is work.
    if (actual <= max || introspection !== null)
      rateLimiter?.charge(subject, Math.floor(Math.min(actual, max) / perToken));
    if (actual <= max) return null;
    const nodes = [measured.operation];
    const violation = Number.isFinite(actual) ? { max, actual, nodes } : { max, nodes };
    return limitExceeded('cost', `An operation may have a cost of ${max} at most`, violation);
  }

  function format(errors: readonly GraphQLError[], operation: FailedOperation): GraphQLFormattedError[] {
    pipeline.handleErrors(errors, operation);
    return errors.map((error) => formatError(error.toJSON(), error));
  }

  function formatShared(
    { data, errors, extensions }: OperationResult,
    operation: FailedOperation,
  ): FormattedExecutionResult {
    return {
      ...(errors && { errors: format(errors, operation) }),
      ...(data !== undefined && { data }),
      ...(extensions && { extensions }),
    };
  }

  return {
    permissions: pipeline.permissions,
    resolve({ query, operationName, variables, extensions }, contextValue) {
      const { tracker, identity } = contextValue;
      const waitMs = rateLimiter?.take(identity.subject) ?? 0;
      if (waitMs > 0) return [rateLimited(waitMs)];
      const found = persistedQueries.find({ query, extensions });
      if (found instanceof GraphQLError) return [found];
      if (found.text === '') return [noQuery()];
      tracker.text = found.text;
      const prepared = prepareDocument(found.text);
      if (prepared.isNew || options.hasPlugins === true) {
        rateLimiter?.charge(identity.subject, Math.floor(found.text.length / charactersPerToken));
      }
      if ('errors' in prepared) {
        const { document, errors } = prepared;
        pipeline.handleErrors(errors, { tracker, document, variables });
        return errors;
      }
      const { document } = prepared;
      const operation = getOperationAST(document, operationName);
      if (operation == null) return [unresolved(operationName)];
      tracker.definition = operation;
      const error =
        checkOperationType(operation.operation, contextValue) ??
        checkCost({ document, operation, variables }, identity) ??
        pipeline.admit({ document, operation, variables, extensions }, contextValue);
      if (error !== null) return [error];
      persistedQueries.remember(found);
      trustedDocuments?.logUntrusted(found.text, operation.name?.value);
      tracker.admit();
      return {
        schema,
        hideSuggestions: !options.introspection,
        document,
        operationName,
        variableValues: variables,
        contextValue,
        plan: plan(document, operation),
      };
    },
    formatResult(result, operation) {
      const formatted = formatShared(result, operation);
      operation.tracker.reportResult(formatted.errors);
      return formatted;
    },
    formatShared,
    formatErrors(errors, operation) {
      const formatted = format(errors, operation);
      operation.tracker.end(formatted);
      return formatted;
    },
  };
}

const noQuery = (): GraphQLHttpError =>
  new GraphQLHttpError('The request has no query', { code: 'BAD_REQUEST' }, { status: 400, headers: {} });

/** The messages of graphql-js. */
function unresolved(operationName: string | null | undefined): GraphQLError {
  const message =
    operationName == null
      ? 'Must provide operation name if query contains multiple operations.'
      : `Unknown operation named "${operationName}".`;
  return new GraphQLError(message, { extensions: { code: 'OPERATION_RESOLUTION_FAILURE' } });
}
