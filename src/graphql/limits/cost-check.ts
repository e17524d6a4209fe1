import { OperationTypeNode, type GraphQLError, type GraphQLSchema } from 'graphql';
import { getOperationKind } from '../../base/operation-kind.js';
import { countCost } from '../../records/api/lists.js';
import type { ValidOperation } from '../documents.js';
import type { CostBudget } from './cost-meter.js';
import { createCostEstimator, createCostItemizer } from './cost.js';
import { createLimitError } from './limits.js';

// The rate limit is a token bucket, from which each operation takes one token. A large operation takes a further token
// for each 1 to 2 ms of CPU time, which is about this much cost.
const costPerToken = 1_000;

/** Takes tokens from the rate limit of the caller. */
export type Charge = (tokens: number) => void;

interface CostCheckOptions {
  /** The highest cost that an operation may have. The cost is about the number of values in the response. */
  readonly max: number;
}

/**
 * Creates the function that checks the cost of an operation, and charges it to the caller's rate limit. It returns:
 * - null if the estimated cost is within the limit;
 * - an error if the cost is above the limit;
 * - a budget to enforce during execution, if the outcome depends on how many rows the lists really have.
 */
export function createCostCheck(
  schema: GraphQLSchema,
  { max }: CostCheckOptions,
): (operation: ValidOperation, charge: Charge) => GraphQLError | CostBudget | null {
  const estimateCost = createCostEstimator(schema);
  const itemizeCost = createCostItemizer(schema);

  /**
   * Returns the budget for an operation whose estimate is above the limit, but whose lists without `first` may have fewer
   * rows than estimated. Returns an error if the operation is too expensive even if these lists are empty.
   */
  function openBudget(valid: ValidOperation, charge: Charge): GraphQLError | CostBudget {
    const itemized = itemizeCost(valid);
    // `base` is the cost with these lists empty.
    const canFit = itemized.base <= max;
    if (!canFit) {
      const error = createCostError(valid, itemized.base, max);
      error.message += `. Select less, or lower first; a list without first counts only the rows that it has, and each totalCount costs ${countCost}`;
      return error;
    }

    let chargedTokens = 0;
    const chargeUpTo = (totalCost: number): void => {
      const totalTokens = Math.floor(totalCost / costPerToken);
      const dueTokens = Math.max(0, totalTokens - chargedTokens);
      chargedTokens += dueTokens;
      charge(dueTokens);
    };

    const kind = getOperationKind(valid.operation);
    // A subscription is charged once, for the most that one event may cost.
    chargeUpTo(kind === OperationTypeNode.SUBSCRIPTION ? max : itemized.base);
    const { base, estimateRowCost } = itemized;
    // A mutation is never stopped midway, because the client must learn what was written.
    const canStop = kind !== OperationTypeNode.MUTATION;
    return { base, estimateRowCost, max, canStop, onSpent: chargeUpTo };
  }

  return (valid, charge) => {
    const estimate = estimateCost(valid);
    if (estimate <= max) {
      charge(Math.floor(estimate / costPerToken));
      return null;
    }
    return openBudget(valid, charge);
  };
}

/** Creates the error for an operation whose cost is above the limit. */
export function createCostError(
  { operation }: Pick<ValidOperation, 'operation'>,
  actual: number,
  max: number,
): GraphQLError {
  const rule = `An operation may have a cost of ${max} at most`;
  const nodes = [operation];
  // The size of an introspection is Infinity if counting stopped at the limit. The error then omits the size.
  const violation = Number.isFinite(actual) ? { max, nodes, actual } : { max, nodes };
  return createLimitError('cost', rule, violation);
}
