import {
  getNamedType,
  isCompositeType,
  isObjectType,
  Kind,
  valueFromASTUntyped,
  visit,
  type FieldNode,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
  type ValueNode,
} from 'graphql';
import type { Items } from '../../records/api/feature.js';
import type { ValidOperation } from '../documents.js';
import {
  appliesTo,
  collectFields,
  fragmentsOf,
  keyOfSelections,
  objectTypesOf,
  selectionsInside,
  type Fragments,
} from '../execution/collect-fields.js';
import { metaFields } from '../execution/plan.js';
import { fieldCostsOf, type FieldCosts } from './field-costs.js';

type Variables = Readonly<Record<string, unknown>>;

/**
 * Estimates the cost of an operation before execution: 1 for each value in the response, and more for some fields
 * (field-costs.ts). A list multiplies the cost of its items by the requested size. The cost of a subscription is that of one
 * event. Skipped fields count too, and an interface or a union counts as its most expensive type.
 */
export function createCostEstimator(schema: GraphQLSchema): (operation: ValidOperation) => number {
  return estimatorOf({ schema, costs: fieldCostsOf(schema), unsizedRows: null });
}

/** A list at one place of an operation. Both executors have one array of nodes for all of its parents. */
export type SelectedList = Pick<GraphQLResolveInfo, 'fieldNodes' | 'parentType'>;

/** The same cost in parts, for lists without a requested size: cost-meter.ts counts their rows. */
export interface ItemizedCost {
  /** The cost if all of these lists are empty. */
  readonly base: number;
  /** What each row adds, with empty lists below it. 0 for a list with a requested size, which has been counted. */
  readonly perRowOf: (list: SelectedList) => number;
}

export function createCostItemizer(schema: GraphQLSchema): (operation: ValidOperation) => ItemizedCost {
  const prices = { schema, costs: fieldCostsOf(schema), unsizedRows: 0 };
  const baseOf = estimatorOf(prices);
  const cache = new WeakMap<readonly FieldNode[], Amount>();
  return (valid) => ({
    base: baseOf(valid),
    perRowOf({ fieldNodes, parentType }) {
      const amount =
        cache.get(fieldNodes) ?? new Estimator(valid, prices).estimateRow(fieldNodes, parentType);
      cache.set(fieldNodes, amount);
      return valueOf(amount, valid.variables ?? {});
    },
  });
}

function estimatorOf(prices: Prices): (operation: ValidOperation) => number {
  const cache = new WeakMap<OperationDefinitionNode, Amount>();
  return (valid) => {
    const { operation, variables } = valid;
    let amount = cache.get(operation);
    if (amount === undefined) {
      const root = prices.schema.getRootType(operation.operation);
      amount =
        root == null ? 0 : new Estimator(valid, prices).estimate([operation.selectionSet], root, new Map());
      cache.set(operation, amount);
    }
    return Math.ceil(typeof amount === 'number' ? amount : amount(variables ?? {}));
  };
}

/** A function if it depends on the variables. */
type Amount = number | ((given: Variables) => number);

function add(one: Amount, other: Amount): Amount {
  if (typeof one === 'number' && typeof other === 'number') return one + other;
  return (given) => valueOf(one, given) + valueOf(other, given);
}

function multiply(one: Amount, other: Amount): Amount {
  if (typeof one === 'number' && typeof other === 'number') return one * other;
  return (given) => valueOf(one, given) * valueOf(other, given);
}

function largest(amounts: readonly Amount[]): Amount {
  if (amounts.every((amount) => typeof amount === 'number')) return Math.max(...amounts);
  // Nested interfaces share their amounts, which must not be computed for each way to them.
  const known = new WeakMap<Variables, number>();
  return (given) => {
    const value = known.get(given) ?? Math.max(...amounts.map((amount) => valueOf(amount, given)));
    known.set(given, value);
    return value;
  };
}

const valueOf = (amount: Amount, given: Variables): number =>
  typeof amount === 'number' ? amount : amount(given);

type Sizes = ReadonlyMap<string, Amount>;

interface Prices {
  readonly schema: GraphQLSchema;
  readonly costs: FieldCosts;
  /** The size of lists that can have a requested one, and have none. Null for their default size. */
  readonly unsizedRows: number | null;
}

class Estimator {
  readonly #prices: Prices;
  readonly #scope: { readonly schema: GraphQLSchema; readonly fragments: Fragments };
  /** Default values of variables. */
  readonly #defaults = new Map<string, unknown>();
  /** A field of a fragment is estimated wherever that is spread. */
  readonly #filterCosts = new Map<FieldNode, Amount>();
  readonly #ofPossibleTypes = new Map<string, Amount>();

  constructor({ document, operation }: ValidOperation, prices: Prices) {
    this.#prices = prices;
    this.#scope = { schema: prices.schema, fragments: fragmentsOf(document) };
    for (const { variable, defaultValue } of operation.variableDefinitions ?? []) {
      if (defaultValue !== undefined)
        this.#defaults.set(variable.name.value, valueFromASTUntyped(defaultValue));
    }
  }

  /** The cost of merged selection sets. `sizes`: of list fields whose size the parent field determines. */
  estimate(sets: readonly SelectionSetNode[], type: GraphQLObjectType, sizes: Sizes): Amount {
    let sum: Amount = 0;
    const applies = (selection: SelectionNode) => appliesTo(type, selection, this.#scope);
    for (const merged of collectFields(sets, this.#scope.fragments, applies).values()) {
      sum = add(sum, this.#estimateField(merged, { type, sizes, unsizedRows: this.#prices.unsizedRows }));
    }
    return sum;
  }

  /** What one row adds to a list without a requested size. */
  estimateRow(merged: readonly FieldNode[], type: GraphQLObjectType): Amount {
    const withRows = (unsizedRows: number) =>
      this.#estimateField(merged, { type, sizes: new Map(), unsizedRows });
    return add(withRows(1), multiply(-1, withRows(0)));
  }

  /** The cost of fields with the same response key; validation ensures that name and arguments are equal. */
  #estimateField(
    merged: readonly FieldNode[],
    { type, sizes, unsizedRows }: { type: GraphQLObjectType; sizes: Sizes; unsizedRows: number | null },
  ): Amount {
    const [field] = merged;
    if (field === undefined) return 0;
    const {
      work = 0,
      filter,
      items,
      itemsOf = {},
    } = this.#prices.costs.get(`${type.name}.${field.name.value}`) ?? {};
    const size =
      sizes.get(field.name.value) ?? (items === undefined ? 1 : this.#sizeOf(items, field, unsizedRows));
    const valueType = valueTypeOf(type, field.name.value);
    if (!isCompositeType(valueType)) return add(work, size);
    const sizesInside = Object.entries(itemsOf).map(
      ([name, itemsInside]) => [name, this.#sizeOf(itemsInside, field, unsizedRows)] as const,
    );
    const sets = selectionsInside(merged);
    const inside = isObjectType(valueType)
      ? this.estimate(sets, valueType, new Map(sizesInside))
      : largest([
          0,
          ...objectTypesOf(valueType, this.#scope.schema).map((each) => this.#estimateOnce(sets, each)),
        ]);
    return add(add(work, filter ? this.#filterCost(filter, field) : 0), multiply(size, add(1, inside)));
  }

  #estimateOnce(sets: readonly SelectionSetNode[], type: GraphQLObjectType): Amount {
    const key = keyOfSelections(type, sets);
    const amount = this.#ofPossibleTypes.get(key) ?? this.estimate(sets, type, new Map());
    this.#ofPossibleTypes.set(key, amount);
    return amount;
  }

  #filterCost(costOf: (filter: unknown) => number, field: FieldNode): Amount {
    const known = this.#filterCosts.get(field);
    if (known !== undefined) return known;
    const argument = field.arguments?.find(({ name }) => name.value === 'filter');
    const read = argument && this.#readerOf(argument.value);
    const amount: Amount = typeof read === 'function' ? (given) => costOf(read(given)) : costOf(read);
    this.#filterCosts.set(field, amount);
    return amount;
  }

  #sizeOf({ by = [], max, otherwise }: Items, field: FieldNode, unsizedRows: number | null): Amount {
    if (by.length === 0) return otherwise;
    const requested = (field.arguments ?? [])
      .filter(({ name }) => by.includes(name.value))
      .map(({ value }) => this.#readerOf(value));
    const sizeFor = (given: Variables): number => {
      const sizes = requested
        .map((read) => (typeof read === 'function' ? read(given) : read))
        .filter((size) => size != null)
        // One object stands for a list of one.
        .map((size) => (typeof size === 'object' ? [size].flat().length : size))
        // The resolver rejects any other value.
        .map((size) => (typeof size === 'number' && size >= 0 && size <= max ? size : max));
      return sizes.length === 0 ? (unsizedRows ?? otherwise) : Math.max(...sizes);
    };
    return requested.some((read) => typeof read === 'function') ? sizeFor : sizeFor({});
  }

  /** The value, or a function that reads it from the variables. */
  #readerOf(value: ValueNode): unknown {
    const read = (given: Variables, name: string): unknown =>
      Object.hasOwn(given, name) ? given[name] : this.#defaults.get(name);
    if (value.kind === Kind.VARIABLE) return (given: Variables) => read(given, value.name.value);
    const names: string[] = [];
    visit(value, { Variable: ({ name }) => void names.push(name.value) });
    if (names.length === 0) return valueFromASTUntyped(value);
    return (given: Variables) =>
      valueFromASTUntyped(value, Object.fromEntries(names.map((name) => [name, read(given, name)])));
  }
}

function valueTypeOf(type: GraphQLObjectType, name: string): GraphQLNamedType | null {
  const field = type.getFields()[name] ?? metaFields.get(name);
  return field === undefined ? null : getNamedType(field.type);
}
