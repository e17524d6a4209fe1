import { execute, type ExecutionResult } from 'graphql';
import { GroupBudget } from '../records/store/group-budget.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { DeniedFields } from './authorization/field-authorization.js';
import type { GatewayContext } from './context.js';
import { executePlan } from './execution/execute-plan.js';
import { CostMeter, type CostBudget } from './limits/cost-meter.js';
import { limitResponse } from './limits/response-size.js';
import type { PreparedOperation } from './prepare-operation.js';

/** Executes a query, a mutation, or one event of a subscription. */
export function executePrepared(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  return operation.budget === null ? run(operation) : runMetered(operation, operation.budget);
}

const neverAborted: CancelSignal = { aborted: false, addEventListener() {}, removeEventListener() {} };

/** Executes an operation again, for several subscribers. It goes on when the one that began it leaves. */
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
  return executePrepared({ ...prepared, rootValue, contextValue });
}

async function runMetered(operation: PreparedOperation, budget: CostBudget): Promise<ExecutionResult> {
  const costMeter = new CostMeter(budget);
  const { store, deadlineAt, signal } = operation.contextValue;
  // Each execution has a context of its own. A copy would lack the hidden properties of Apollo Server.
  Object.assign(operation.contextValue, {
    costMeter,
    store: store.during({ deadlineAt, signal: costMeter.signalWith(signal), groupBudget: new GroupBudget() }),
  });
  const result = await run(operation);
  return costMeter.stoppedBy === null ? result : { errors: [costMeter.stoppedBy], data: null };
}

function run(operation: PreparedOperation): ExecutionResult | Promise<ExecutionResult> {
  const { plan, contextValue, variableValues, hideSuggestions, rootValue } = operation;
  const result =
    plan === null
      ? execute(operation)
      : executePlan(plan, { contextValue, variableValues, hideSuggestions, rootValue });
  return result instanceof Promise
    ? result.then((settled) => limitResponse(settled, operation))
    : limitResponse(result, operation);
}
