import { OperationTypeNode, type GraphQLError, type GraphQLSchema } from 'graphql';
import { kindOf } from '../../base/operation-kind.js';
import { countCost } from '../../records/api/lists.js';
import type { ValidOperation } from '../documents.js';
import type { createPlanner } from '../execution/plan.js';
import type { CostBudget } from './cost-meter.js';
import { createCostEstimator, createCostItemizer } from './cost.js';
import { createIntrospectionMeter } from './introspection-size.js';
import { limitExceeded } from './limits.js';

// For the rate limit, large operations count as several: one for each 1 to 2 ms of CPU time.
const costPerToken = 1_000;
// The schema of 100 spaces must fit in the default limit of one second.
const introspectedPerToken = 5_000;

/** Takes tokens from the rate limit of the caller. */
type Charge = (tokens: number) => void;

interface CostCheckOptions {
  readonly max: number;
  readonly plan: ReturnType<typeof createPlanner>;
}

/**
 * Makes the check of the cost, which also charges it to the rate limit of the subject. It returns null for an operation within the
 * limit, the error for one above it, and a budget if that depends on the rows of its lists.
 */
export function createCostCheck(
  schema: GraphQLSchema,
  { max, plan }: CostCheckOptions,
): (operation: ValidOperation, charge: Charge) => GraphQLError | CostBudget | null {
  const [costOf, itemize] = [createCostEstimator(schema), createCostItemizer(schema)];
  const introspectionOf = createIntrospectionMeter(schema, { plan, costOf, leastMax: max });

  function budgetOf(valid: ValidOperation, charge: Charge): GraphQLError | CostBudget {
    const itemized = itemize(valid);
    if (!(itemized.base <= max)) return withAdvice(refusal(valid, itemized.base, max));
    let charged = 0;
    const onSpent = (cost: number): void => {
      const tokens = Math.max(0, Math.floor(cost / costPerToken) - charged);
      charged += tokens;
      charge(tokens);
    };
    const kind = kindOf(valid.operation);
    // A subscription is charged once, for its most expensive event.
    onSpent(kind === OperationTypeNode.SUBSCRIPTION ? max : itemized.base);
    return { ...itemized, max, canStop: kind !== OperationTypeNode.MUTATION, onSpent };
  }

  return (valid, charge) => {
    const introspection = introspectionOf(valid);
    if (introspection !== null) {
      const { size, max: allowed } = introspection;
      // Also if it is refused: measuring introspection is work.
      charge(Math.floor(Math.min(size, allowed) / introspectedPerToken));
      return size <= allowed ? null : refusal(valid, size, allowed);
    }
    const estimate = costOf(valid);
    if (!(estimate <= max)) return budgetOf(valid, charge);
    charge(Math.floor(estimate / costPerToken));
    return null;
  };
}

function refusal({ operation }: ValidOperation, actual: number, max: number): GraphQLError {
  const violation = { max, nodes: [operation], ...(Number.isFinite(actual) && { actual }) };
  return limitExceeded('cost', `An operation may have a cost of ${max} at most`, violation);
}

const withAdvice = (error: GraphQLError): GraphQLError =>
  Object.assign(error, {
    message: `${error.message}. Select less, or lower first; a list without first counts only the rows that it has, and each totalCount costs ${countCost}`,
  });
