import {
  getOperationAST,
  GraphQLError,
  type ExecutionArgs,
  OperationTypeNode,
  type GraphQLSchema,
} from 'graphql';
import { asError } from '../base/errors.js';
import { kindOf } from '../base/operation-kind.js';
import type { Space } from '../records/model/space.js';
import { createOperationAuthorizer } from './authorization/operation-authorization.js';
import type { FieldPermissions } from './authorization/permission-table.js';
import type { GatewayContext } from './context.js';
import {
  type ValidOperation,
  createDocumentCache,
  hidesSuggestions,
  type DocumentOptions,
} from './documents.js';
import type { ErrorHandler } from './errors/error-handler.js';
import { GraphQLHttpError } from './errors/http-error.js';
import { collectFields, fragmentsOf } from './execution/collect-fields.js';
import { createPlanner, type OperationPlan } from './execution/plan.js';
import { createCostCheck } from './limits/cost-check.js';
import type { CostBudget } from './limits/cost-meter.js';
import { rateLimited, type RateLimiter } from './limits/rate-limiter.js';
import { checkVariableDepth } from './limits/variable-depth.js';
import { createLiveInspector, type LiveOperation } from './live/live-operation.js';
import { PersistedQueries } from './persisted-queries.js';
import { beginTransaction } from './transactions.js';
import { checkOperationType } from './transport.js';
import type { TrustedDocuments } from './trusted-documents.js';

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
  /** Null if its estimated cost is within the limit. */
  readonly budget: CostBudget | null;
  /** Null unless it is a live query. */
  readonly live: LiveOperation | null;
}

// For the rate limit, long documents count as several operations: one for each 1 to 2 ms of CPU time.
const charactersPerToken = 4_000;

export interface PrepareOptions extends DocumentOptions {
  readonly spaces: readonly Space[];
  /** Whether Apollo Server parses and validates each document again for its plugins, which the rate limit must count. */
  readonly hasPlugins?: boolean;
  /** Null for no rate limit. */
  readonly rateLimiter: RateLimiter | null;
  /** Null if every document is allowed. */
  readonly trustedDocuments: TrustedDocuments | null;
}

/** Runs all checks, the cheapest first. Returns the operation, or its errors. */
export type Prepare = (
  request: OperationRequest,
  context: GatewayContext,
) => PreparedOperation | readonly GraphQLError[];

export function createPrepare(
  schema: GraphQLSchema,
  options: PrepareOptions & { readonly permissions: FieldPermissions; readonly handleErrors: ErrorHandler },
): Prepare {
  const { trustedDocuments, permissions, handleErrors } = options;
  const persistedQueries = new PersistedQueries(trustedDocuments);
  const prepareDocument = createDocumentCache(schema, options);
  const plan = createPlanner(schema);
  const checkCost = createCostCheck(schema, { max: options.limits.cost, plan });
  const authorize = createOperationAuthorizer(schema, permissions);
  const inspectLive = createLiveInspector(schema, {
    spaces: options.spaces,
    maxRootFields: options.limits.rootFields,
  });

  return ({ query, operationName, variables, extensions }, contextValue) => {
    const { tracker, identity } = contextValue;
    // An operation is charged once, at its start.
    const rateLimiter = contextValue.isResumed ? null : options.rateLimiter;
    const charge = (tokens: number) => rateLimiter?.charge(identity.subject, tokens);
    const waitMs = rateLimiter?.take(identity.subject) ?? 0;
    if (waitMs > 0) return [rateLimited(waitMs)];
    const tooDeep = checkVariableDepth(variables);
    if (tooDeep !== null) return [tooDeep];
    const found = persistedQueries.find({ query, extensions });
    if (found instanceof GraphQLError) return [found];
    if (found.text === '') return [noQuery()];
    tracker.text = found.text;
    const prepared = prepareDocument(found.text);
    if (prepared.isNew || options.hasPlugins === true) {
      charge(Math.floor(found.text.length / charactersPerToken));
    }
    if ('errors' in prepared) {
      const { document, errors } = prepared;
      handleErrors(errors, { tracker, identity, document, operationName, variables });
      return errors;
    }
    const { document } = prepared;
    const operation = getOperationAST(document, operationName);
    if (operation == null) return [unresolved(operationName)];
    tracker.definition = operation;
    const valid = { document, operation, variables, extensions };
    const live = checkOperationType(kindOf(operation), contextValue) ?? inspectLive(valid);
    if (live instanceof GraphQLError) return [live];
    const budget = checkCost(valid, charge);
    if (budget instanceof GraphQLError) return [budget];
    const error =
      authorize(valid, identity) ??
      checkIdempotencyKey(valid, contextValue) ??
      beginTransaction(schema, valid, contextValue);
    if (error !== null) return [error];
    persistedQueries.remember(found);
    trustedDocuments?.logUntrusted(found.text, operation.name?.value);
    tracker.admit();
    return {
      schema,
      hideSuggestions: hidesSuggestions(options),
      document,
      operationName,
      variableValues: variables,
      contextValue,
      // V8 copies an object faster if the copy gets no new property.
      rootValue: undefined,
      plan: plan(document, operation),
      budget,
      live,
    };
  };
}

/** Returns the error of an invalid key, before any mutation is applied. */
function checkIdempotencyKey(
  { document, operation, extensions }: ValidOperation,
  { idempotencyKeys, tracker }: GatewayContext,
): GraphQLError | null {
  if (operation.operation !== OperationTypeNode.MUTATION) return null;
  const responseKeys = [...collectFields([operation.selectionSet], fragmentsOf(document)).keys()];
  try {
    idempotencyKeys.begin(extensions?.['idempotencyKey'], responseKeys);
  } catch (error) {
    return new GraphQLError('Invalid idempotency key', { originalError: asError(error) });
  }
  tracker.idempotencyKeys = idempotencyKeys;
  return null;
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
