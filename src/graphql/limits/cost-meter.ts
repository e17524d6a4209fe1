import {
  defaultFieldResolver,
  isIntrospectionType,
  isObjectType,
  type GraphQLField,
  responsePathAsArray,
  type FieldNode,
  type GraphQLError,
  type GraphQLResolveInfo,
  type GraphQLSchema,
} from 'graphql';
import { asObject } from '../../base/json.js';
import type { SlicedWork } from '../../base/slices.js';
import { forEachType } from '../../records/api/deferred-types.js';
import { getStableNodes } from '../../records/api/field-cache.js';
import type { CancelSignal } from '../../replicaset/replica-set.js';
import { isThenable } from '../execution/values.js';
import type { ItemizedCost } from './cost.js';
import { findDeclaredCost } from './field-costs.js';
import { createLimitError } from './limits.js';

/*
 * The cost of an operation is estimated before its execution, and must not exceed a limit. The estimate assumes the default size
 * for a list without `first` or `last`, but most such lists have far fewer rows. An operation that exceeds the limit only because
 * of this assumption is therefore executed, with a meter that counts the real rows. Each row is counted before its fields are
 * resolved, so the operation never does more work than the limit allows.
 */

export interface CostBudget extends ItemizedCost {
  readonly max: number;
  /**
   * True if exceeding the limit stops the whole execution. False for a mutation, where only the list fails: later
   * mutations must run, and the client must learn their outcome.
   */
  readonly canStop: boolean;
  /** Called with the cost so far, whenever it has grown. */
  readonly onSpent: (cost: number) => void;
}

export interface MeteredContext {
  /** Present only while an operation with a budget is executed. */
  readonly costMeter?: CostMeter;
}

/** A list field at one place in the document. */
interface CountedList {
  readonly info: GraphQLResolveInfo;
  readonly costPerRow: number;
  /** The cost of the list's rows so far, summed over all parent objects. */
  cost: number;
}

/** Counts the cost of one execution: of a query, a mutation, or one event of a subscription. */
export class CostMeter {
  readonly #budget: CostBudget;
  readonly #lists = new Map<readonly FieldNode[], CountedList>();
  #spent: number;
  #stoppedBy: GraphQLError | null = null;

  constructor(budget: CostBudget) {
    this.#budget = budget;
    this.#spent = budget.base;
  }

  /** The error that replaces the result of a stopped execution. Null unless the meter has stopped it. */
  get stoppedBy(): GraphQLError | null {
    return this.#stoppedBy;
  }

  /**
   * Returns a signal whose `aborted` also becomes true when the meter stops the execution, so that no more reads are
   * sent.
   */
  extendSignal(client: CancelSignal): CancelSignal {
    const isStopped = () => this.#stoppedBy !== null;
    return {
      get aborted() {
        return isStopped() || client.aborted;
      },
      addEventListener: (...args) => client.addEventListener(...args),
      removeEventListener: (...args) => client.removeEventListener(...args),
    };
  }

  /**
   * Calls the resolver of a list or connection, and counts its rows. Throws or rejects if they exceed the limit. The
   * value is null if the execution has been stopped.
   */
  resolveAndCount(resolve: () => unknown, info: GraphQLResolveInfo): unknown {
    if (this.#stoppedBy !== null) return null;

    const value = resolve();
    return isThenable(value) ? value.then((settled) => this.#count(settled, info)) : this.#count(value, info);
  }

  #count(value: unknown, info: GraphQLResolveInfo): unknown {
    // Another list can have exceeded the limit in the meantime.
    if (this.#stoppedBy !== null) return null;

    // A connection has its rows in `nodes`.
    const rows = asObject(value)['nodes'] ?? value;
    if (Array.isArray(rows) && rows.length > 0) this.#chargeRows(rows.length, info);
    return value;
  }

  /** Adds the cost of the rows to the total, or throws if the total would exceed the limit. */
  #chargeRows(rowCount: number, info: GraphQLResolveInfo): void {
    const { max, canStop, onSpent } = this.#budget;
    const list = this.#getOrAddList(info);
    const cost = rowCount * list.costPerRow;
    list.cost += cost;

    if (this.#spent + cost <= max) {
      this.#spent += cost;
      onSpent(this.#spent);
      return;
    }
    if (!canStop) throw createListCostError(list, max);

    // The error names the costliest list, because the list that crosses the limit can be a small one that came last.
    this.#stoppedBy = createListCostError(this.#findCostliestList(), max);
    throw this.#stoppedBy;
  }

  #getOrAddList(info: GraphQLResolveInfo): CountedList {
    return this.#lists.getOrInsertComputed(getStableNodes(info), (fieldNodes) => {
      const costPerRow = this.#budget.estimateRowCost({ fieldNodes, parentType: info.parentType });
      return { info, costPerRow, cost: 0 };
    });
  }

  #findCostliestList(): CountedList {
    const lists = [...this.#lists.values()];
    return lists.reduce((costliest, list) => (list.cost > costliest.cost ? list : costliest));
  }
}

function createListCostError({ info: { path, fieldNodes } }: CountedList, max: number): GraphQLError {
  const name = responsePathAsArray(path)
    .filter((key) => typeof key === 'string')
    .join('.');
  const rule = `An operation may have a cost of ${max} at most; the rows of ${name} exceed it`;
  return createLimitError('cost', `${rule}. Shorten this list with first, or select less in it`, {
    max,
    nodes: fieldNodes,
  });
}

/** Wraps the resolver of each list that has a size argument, so that it reports its rows if the context has a meter. */
export function* addCostMeter(schema: GraphQLSchema): SlicedWork {
  yield* forEachType(schema, (type) => {
    if (!isObjectType(type) || isIntrospectionType(type)) return;

    for (const field of Object.values(type.getFields())) {
      const { items, nestedListSizes } = findDeclaredCost(type, field) ?? {};
      // The field is either a list, or a connection with the list `nodes`.
      const listSize = items ?? nestedListSizes?.['nodes'];
      // `by` names the arguments that set the size, such as `first` and `last`.
      if (listSize?.by !== undefined) meterResolver(field);
    }
  });
}

function meterResolver(field: GraphQLField<unknown, MeteredContext>): void {
  const { resolve = defaultFieldResolver } = field;
  field.resolve = (source, args, context, info) => {
    if (context.costMeter === undefined) return resolve(source, args, context, info);
    return context.costMeter.resolveAndCount(() => resolve(source, args, context, info), info);
  };
}
