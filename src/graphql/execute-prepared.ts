import { execute, OperationTypeNode, type ExecutionResult } from 'graphql';
import { GroupBudget } from '../records/store/group-budget.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { DeniedFields } from './authorization/field-authorization.js';
import type { GatewayContext } from './context.js';
import { executePlan } from './execution/execute-plan.js';
import { CostMeter, type CostBudget } from './limits/cost-meter.js';
import { limitResponse } from './limits/response-size.js';
import type { PreparedOperation } from './prepare-operation.js';

/** Executes a query, a mutation, or one event of a subscription. All reads of a query see one moment. */
export function executePrepared(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  const context = operation.contextValue;
  if (context.tracker.definition?.operation !== OperationTypeNode.QUERY) return executeOnce(operation);

  return context.store.readAtOneMoment((store) => {
    // The context is changed in place, for the reason that `executeWithCostMeter` gives.
    Object.assign(context, { store, deniedFields: new DeniedFields() });
    return executeOnce(operation);
  });
}

function executeOnce(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  if (operation.introspect !== null) return operation.introspect();
  return operation.budget === null
    ? executeAndLimitSize(operation)
    : executeWithCostMeter(operation, operation.budget);
}

const neverAborted: CancelSignal = { aborted: false, addEventListener() {}, removeEventListener() {} };

/**
 * Executes one event of a subscription, or one run of a live query, on behalf of several subscribers. The execution
 * ignores the abort signal of `prepared`, so that it goes on if that subscriber disconnects.
 */
export function executeShared(
  prepared: PreparedOperation,
  { store, deadlineAt }: Pick<GatewayContext, 'store' | 'deadlineAt'>,
  rootValue?: unknown,
): ExecutionResult | Promise<ExecutionResult> {
  const contextValue = {
    ...prepared.contextValue,
    store,
    deadlineAt,
    signal: neverAborted,
    deniedFields: new DeniedFields(),
  };
  return executeOnce({ ...prepared, rootValue, contextValue });
}

/** Executes an operation whose cost depends on the rows that it finds, and stops it if the cost exceeds the budget. */
async function executeWithCostMeter(
  operation: PreparedOperation,
  budget: CostBudget,
): Promise<ExecutionResult> {
  const context = operation.contextValue;
  const costMeter = new CostMeter(budget);
  // The store is the access to rows. `during` copies it with a signal that also aborts when the meter stops the execution.
  // The copy does not inherit `groupBudget`, the memory limit for aggregation, so it needs a new budget.
  const store = context.store.during({
    deadlineAt: context.deadlineAt,
    signal: costMeter.extendSignal(context.signal),
    groupBudget: new GroupBudget(),
  });
  // The context is changed in place, because a copy would lack the non-enumerable properties that Apollo Server adds.
  // That is safe: each execution has its own context.
  Object.assign(context, { costMeter, store });

  const result = await executeAndLimitSize(operation);
  if (costMeter.stoppedBy !== null) return { errors: [costMeter.stoppedBy], data: null };
  return result;
}

/** Executes the precomputed plan, or else uses graphql-js. A result that is too large is replaced by an error. */
function executeAndLimitSize(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  const { plan, contextValue, variableValues, hideSuggestions, rootValue } = operation;
  const result =
    plan === null
      ? execute(operation)
      : executePlan(plan, { contextValue, variableValues, hideSuggestions, rootValue });

  return result instanceof Promise
    ? result.then((settled) => limitResponse(settled, operation))
    : limitResponse(result, operation);
}
