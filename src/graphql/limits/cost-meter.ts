import {
  defaultFieldResolver,
  isObjectType,
  responsePathAsArray,
  type FieldNode,
  type GraphQLError,
  type GraphQLResolveInfo,
  type GraphQLSchema,
} from 'graphql';
import { asObject } from '../../base/json.js';
import type { CancelSignal } from '../../replicaset/replica-set.js';
import type { ItemizedCost } from './cost.js';
import { fieldCostsOf } from './field-costs.js';
import { limitExceeded } from './limits.js';

/*
 * A list without `first` or `last` is estimated with its default size, but most relations have far fewer rows. If only that puts an
 * operation above the limit, it runs with a meter. Each row is counted before anything below it is resolved, so an operation never
 * does more work than the limit allows.
 */

export interface CostBudget extends ItemizedCost {
  readonly max: number;
  /** False for a mutation: later mutations must run, and the client must learn their outcome. Only the list fails then. */
  readonly canStop: boolean;
  /** Called with the cost so far, whenever it has grown. */
  readonly onSpent: (cost: number) => void;
}

export interface MeteredContext {
  /** Only in the execution of an operation that has a budget. */
  readonly costMeter?: CostMeter;
}

interface CountedList {
  readonly info: GraphQLResolveInfo;
  readonly perRow: number;
  /** Of its rows below all parents. */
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

  /** The error that replaces the result, if the execution was stopped. */
  get stoppedBy(): GraphQLError | null {
    return this.#stoppedBy;
  }

  /** A signal for the reads of the execution: none is sent after the stop. */
  signalWith(client: CancelSignal): CancelSignal {
    const isStopped = () => this.#stoppedBy !== null;
    return {
      get aborted() {
        return isStopped() || client.aborted;
      },
      addEventListener: (...args) => client.addEventListener(...args),
      removeEventListener: (...args) => client.removeEventListener(...args),
    };
  }

  /** Resolves to the list or connection, or to null after the stop. Rejects if its rows exceed the limit. */
  async count(read: () => unknown, info: GraphQLResolveInfo): Promise<unknown> {
    const value = this.#stoppedBy === null ? await read() : null;
    if (this.#stoppedBy !== null) return null;
    const rows = asObject(value)['nodes'] ?? value;
    if (Array.isArray(rows) && rows.length > 0) this.#add(rows.length, info);
    return value;
  }

  #add(rows: number, info: GraphQLResolveInfo): void {
    const { max, canStop, perRowOf, onSpent } = this.#budget;
    const list = this.#lists.get(info.fieldNodes) ?? { info, perRow: perRowOf(info), cost: 0 };
    this.#lists.set(info.fieldNodes, list);
    const cost = rows * list.perRow;
    list.cost += cost;
    if (this.#spent + cost <= max) return onSpent((this.#spent += cost));
    if (!canStop) throw tooExpensive(list, max);
    // The list that reaches the limit can be a small one that came last.
    const largest = [...this.#lists.values()].reduce((one, other) => (other.cost > one.cost ? other : one));
    this.#stoppedBy = tooExpensive(largest, max);
    throw this.#stoppedBy;
  }
}

function tooExpensive({ info: { path, fieldNodes } }: CountedList, max: number): GraphQLError {
  const name = responsePathAsArray(path)
    .filter((key) => typeof key === 'string')
    .join('.');
  const rule = `An operation may have a cost of ${max} at most; the rows of ${name} exceed it`;
  return limitExceeded('cost', `${rule}. Shorten this list with first, or select less in it`, {
    max,
    nodes: fieldNodes,
  });
}

/** Makes each list whose size can be requested report its rows to the meter of the execution, if that has one. */
export function addCostMeter(schema: GraphQLSchema): void {
  for (const [coordinate, { items, itemsOf }] of fieldCostsOf(schema)) {
    if ((items ?? itemsOf?.['nodes'])?.by === undefined) continue;
    const [typeName = '', fieldName = ''] = coordinate.split('.');
    const type = schema.getType(typeName);
    const field = isObjectType(type) ? type.getFields()[fieldName] : undefined;
    if (field === undefined) continue;
    const { resolve = defaultFieldResolver } = field;
    field.resolve = (source, args, context: MeteredContext, info) =>
      context.costMeter === undefined
        ? resolve(source, args, context, info)
        : context.costMeter.count(() => resolve(source, args, context, info), info);
  }
}
