import {
  getOperationAST,
  GraphQLError,
  type ExecutionArgs,
  type ExecutionResult,
  OperationTypeNode,
  type GraphQLSchema,
} from 'graphql';
import { getLimitKey } from '../auth/identity.js';
import type { Clock } from '../base/clock.js';
import { asError } from '../base/errors.js';
import type { Space } from '../records/model/space.js';
import { createOperationAuthorizer } from './authorization/operation-authorization.js';
import type { FieldPermissions } from './authorization/permission-table.js';
import { checkKeyAge, type KeyRetention, readResumeCursor } from './client-retries.js';
import type { GatewayContext } from './context.js';
import {
  type ValidOperation,
  createDocumentCache,
  hidesSuggestions,
  type DocumentOptions,
} from './documents.js';
import type { ErrorHandler } from './errors/error-handler.js';
import { GraphQLHttpError } from './errors/http-error.js';
import { collectFields, indexFragments } from './execution/collect-fields.js';
import { planVariables } from './execution/inputs.js';
import type { OperationPlan } from './execution/plan.js';
import { createPlanner } from './execution/planner.js';
import { markInexactVariables, type SentVariables } from './inexact-variables.js';
import { Introspector, isIntrospection } from './introspection/introspector.js';
import { createCostCheck } from './limits/cost-check.js';
import type { CostBudget } from './limits/cost-meter.js';
import { createRateLimitError, type RateLimiter } from './limits/rate-limiter.js';
import { checkVariableDepth } from './limits/variable-depth.js';
import { createLiveInspector, type LiveOperation } from './live/live-operation.js';
import { PersistedQueries } from './persisted-queries.js';
import { areRulesReplaced, createReplacedRulesError } from './replaced-rules.js';
import { beginTransaction } from './transactions.js';
import { checkOperationType } from './transport.js';
import type { TrustedDocuments } from './trusted-documents.js';

/** The parameters of a request, on any transport. */
export interface OperationRequest extends SentVariables {
  readonly query?: string | null | undefined;
  readonly operationName?: string | null | undefined;
  readonly extensions?: Readonly<Record<string, unknown>> | null | undefined;
}

/** An operation that passed all checks. */
export interface PreparedOperation extends ExecutionArgs {
  readonly contextValue: GatewayContext;
  /** The precomputed execution plan. Null if graphql-js must execute the operation. */
  readonly plan: OperationPlan | null;
  /** The cost limit to enforce during execution. Null if the estimated cost is within the limit. */
  readonly budget: CostBudget | null;
  /** Checks the cost of an introspection query, and executes it. Null for other operations. */
  readonly introspect: (() => Promise<ExecutionResult>) | null;
  /** The details of a live query, whose result is sent again whenever it changes. Null for other operations. */
  readonly live: LiveOperation | null;
}

// The rate limit is a token bucket, from which each operation takes one token. Parsing and validating a long document
// takes a further token for each 1 to 2 ms of CPU time, which is about this many characters.
const charactersPerRateLimitToken = 4_000;

export interface PrepareOptions extends KeyRetention, DocumentOptions {
  readonly spaces: readonly Space[];
  readonly clock: Clock;
  /** True if Apollo Server may parse and validate documents again for its plugins, which the rate limit must count. */
  readonly hasPlugins?: boolean;
  /** Null for no rate limit. */
  readonly rateLimiter: RateLimiter | null;
  /** Null if every document is allowed. */
  readonly trustedDocuments: TrustedDocuments | null;
}

/** Runs all checks, the cheapest first. Returns the operation, or its errors. */
export type PrepareOperation = (
  request: OperationRequest,
  context: GatewayContext,
) => PreparedOperation | readonly GraphQLError[];

/** True if the request passed all checks; false if `result` is the list of errors that refuse it. */
export const isPrepared = (
  result: PreparedOperation | readonly GraphQLError[],
): result is PreparedOperation => 'document' in result;

/** A request on its way through the checks. */
interface PendingRequest {
  readonly request: OperationRequest;
  readonly context: GatewayContext;
  /** Takes further tokens from the caller's rate limit, for expensive work. */
  readonly charge: (tokens: number) => void;
}

/** Creates the function that takes a request through all checks that precede its execution, on any transport. */
export function createOperationPreparer(
  schema: GraphQLSchema,
  options: PrepareOptions & { readonly permissions: FieldPermissions; readonly handleErrors: ErrorHandler },
): PrepareOperation {
  const { trustedDocuments, permissions, handleErrors } = options;
  const persistedQueries = new PersistedQueries(trustedDocuments);
  const prepareDocument = createDocumentCache(schema, options);
  const findPlan = createPlanner(schema);
  const checkCost = createCostCheck(schema, { max: options.limits.cost });
  const introspector = new Introspector(schema, {
    alwaysAllowedSize: options.limits.cost,
    sharesResponses: options.hasPlugins !== true,
    clock: options.clock,
  });
  const authorize = createOperationAuthorizer(schema, permissions);
  const inspectLive = createLiveInspector(schema, {
    spaces: options.spaces,
    maxRootFields: options.limits.rootFields,
  });

  /** Parses and validates the document, and picks the requested operation from it. */
  function parseOperation(
    text: string,
    { request, context, charge }: PendingRequest,
  ): ValidOperation | readonly GraphQLError[] {
    const { operationName, variables, extensions } = request;
    const { tracker, identity } = context;

    const parsed = prepareDocument(text);
    // A cached document costs nothing, unless Apollo Server may parse it again for its plugins.
    const needsParsing = parsed.isNew || options.hasPlugins === true;
    if (needsParsing) charge(Math.floor(text.length / charactersPerRateLimitToken));
    if ('errors' in parsed) {
      handleErrors(parsed.errors, { tracker, identity, document: parsed.document, operationName, variables });
      return parsed.errors;
    }

    const { document } = parsed;
    const operation = getOperationAST(document, operationName);
    if (operation == null) return [createUnknownOperationError(operationName)];

    const marked = markInexactVariables(schema, operation, request);
    if (marked !== null) {
      const { errors } = planVariables(schema, operation)(marked, {
        hideSuggestions: hidesSuggestions(options),
      });
      if (errors !== undefined) {
        handleErrors(errors, { tracker, identity, document, operationName, variables: marked });
        return errors;
      }
    }
    return { document, operation, variables, extensions };
  }

  /** Checks transport, cost and permissions, and sets up the context of a mutation. Stops at the first error. */
  function checkAndSetUp(
    valid: ValidOperation,
    { context, charge }: PendingRequest,
  ): Pick<PreparedOperation, 'plan' | 'introspect' | 'budget' | 'live'> | GraphQLError {
    const transportError = checkOperationType(valid.operation, context);
    if (transportError !== null) return transportError;

    const live = inspectLive(valid);
    if (live instanceof GraphQLError) return live;

    const plan = findPlan(valid);
    const introspect =
      plan !== null && isIntrospection(plan) ? () => introspector.execute(plan, charge, context) : null;
    const budget = introspect === null ? checkCost(valid, charge) : null;
    if (budget instanceof GraphQLError) return budget;

    const permissionError = authorize(valid, context.identity);
    if (permissionError !== null) return permissionError;

    const keyError = setUpIdempotencyKeys(valid, context);
    if (keyError !== null) return keyError;

    const isMutation = valid.operation.operation === OperationTypeNode.MUTATION;
    const ageError = isMutation ? checkKeyAge(valid.extensions, options, context) : null;
    if (ageError !== null) return ageError;

    const transactionError = beginTransaction(schema, valid, context);
    if (transactionError !== null) return transactionError;

    return { plan, introspect, budget, live };
  }

  return (request, context) => {
    const { tracker, identity } = context;

    // A subscription that resumes after a change of the schema was already charged at its start.
    const rateLimiter = context.isResumed ? null : options.rateLimiter;
    const waitMs = rateLimiter?.take(getLimitKey(identity)) ?? 0;
    if (waitMs > 0) return [createRateLimitError(waitMs)];

    if (areRulesReplaced(context.shards, context.spaces)) return [createReplacedRulesError()];

    const depthError = checkVariableDepth(request.variables);
    if (depthError !== null) return [depthError];

    const query = persistedQueries.find(request);
    if (query instanceof GraphQLError) return [query];
    if (query.text === '') return [createNoQueryError()];
    tracker.text = query.text;

    const charge = (tokens: number) => rateLimiter?.charge(getLimitKey(identity), tokens);
    const pending = { request, context, charge };
    const parsed = parseOperation(query.text, pending);
    const isValid = 'operation' in parsed;
    if (!isValid) return parsed;
    const { document, operation } = parsed;
    tracker.definition = operation;

    const checked = checkAndSetUp(parsed, pending);
    if (checked instanceof GraphQLError) return [checked];

    const isSubscription = operation.operation === OperationTypeNode.SUBSCRIPTION;
    const resumeAfter = isSubscription ? readResumeCursor(request.extensions) : null;
    if (resumeAfter instanceof GraphQLError) return [resumeAfter];

    persistedQueries.remember(query);
    trustedDocuments?.logUntrusted(query.text, operation.name?.value);
    tracker.admit();

    return {
      schema,
      hideSuggestions: hidesSuggestions(options),
      document,
      operationName: request.operationName,
      variableValues: request.variables,
      contextValue: resumeAfter === null ? context : { ...context, resumeAfter },
      // A subscription copies this object for each event, and sets `rootValue`. V8 copies faster if that property exists already.
      rootValue: undefined,
      plan: checked.plan,
      introspect: checked.introspect,
      budget: checked.budget,
      live: checked.live,
    };
  };
}

/**
 * Registers the idempotency key and the root fields of a mutation. Returns an error if the key is invalid, or else
 * null.
 */
function setUpIdempotencyKeys(
  { document, operation, extensions }: ValidOperation,
  { idempotencyKeys, tracker }: GatewayContext,
): GraphQLError | null {
  if (operation.operation !== OperationTypeNode.MUTATION) return null;

  const rootFields = collectFields([operation.selectionSet], indexFragments(document));
  const responseKeys = [...rootFields.keys()];
  try {
    idempotencyKeys.begin(extensions?.['idempotencyKey'], responseKeys);
  } catch (error) {
    return new GraphQLError('Invalid idempotency key', { originalError: asError(error) });
  }
  tracker.idempotencyKeys = idempotencyKeys;
  return null;
}

const createNoQueryError = (): GraphQLHttpError =>
  new GraphQLHttpError('The request has no query', { code: 'BAD_REQUEST' }, { status: 400, headers: {} });

/** Creates the error for a missing or unknown operation name, with the message that graphql-js uses. */
function createUnknownOperationError(operationName: string | null | undefined): GraphQLError {
  const message =
    operationName == null
      ? 'Must provide operation name if query contains multiple operations.'
      : `Unknown operation named "${operationName}".`;
  return new GraphQLError(message, { extensions: { code: 'OPERATION_RESOLUTION_FAILURE' } });
}
