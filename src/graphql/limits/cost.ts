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
import type { FieldCost, ListSizeEstimate } from '../../records/api/feature.js';
import type { ValidOperation } from '../documents.js';
import {
  appliesTo,
  collectFields,
  indexFragments,
  buildSelectionKey,
  listObjectTypes,
  getSubSelections,
  type Fragments,
} from '../execution/collect-fields.js';
import { metaFields } from '../execution/plan.js';
import { addCosts, evaluateCost, pickHighestCost, multiplyCosts, type CostFormula } from './cost-formula.js';
import { collectFieldCosts, type FieldCosts } from './field-costs.js';

type Variables = Readonly<Record<string, unknown>>;

/**
 * Estimates the cost of an operation before execution: 1 for each value in the response, and more for some fields
 * (field-costs.ts). A list multiplies the cost of its items by the requested size. The cost of a subscription is that of one
 * event. Skipped fields count too, and an interface or a union counts as its most expensive type.
 */
export function createCostEstimator(schema: GraphQLSchema): (operation: ValidOperation) => number {
  return createCachingEstimator({ schema, costs: collectFieldCosts(schema), unsizedRows: null });
}

/** A list field at one place in a document. `fieldNodes` must come from `getStableNodes`, because it is a cache key. */
export type SelectedList = Pick<GraphQLResolveInfo, 'fieldNodes' | 'parentType'>;

/**
 * The cost of an operation, split into a fixed part and a part for each row of its unsized lists. A list is unsized if
 * it accepts a size argument, such as `first`, and the client gives none. cost-meter.ts counts those rows.
 */
export interface ItemizedCost {
  /** The cost if all unsized lists are empty. */
  readonly base: number;
  /**
   * Returns the cost that each row of a list adds, if the unsized lists inside the row are empty. Zero if the client has
   * given the size of the list, because `base` then includes its rows.
   */
  readonly estimateRowCost: (list: SelectedList) => number;
}

export function createCostItemizer(schema: GraphQLSchema): (operation: ValidOperation) => ItemizedCost {
  const model = { schema, costs: collectFieldCosts(schema), unsizedRows: 0 };
  const estimateBase = createCachingEstimator(model);
  const rowFormulas = new WeakMap<readonly FieldNode[], CostFormula>();

  return (valid) => ({
    base: estimateBase(valid),
    estimateRowCost({ fieldNodes, parentType }) {
      const formula = rowFormulas.getOrInsertComputed(fieldNodes, () =>
        new Estimator(valid, model).estimateRow(fieldNodes, parentType),
      );
      return evaluateCost(formula, valid.variables ?? {});
    },
  });
}

/** Creates an estimator that builds the formula of an operation once, and evaluates it with each request's variables. */
function createCachingEstimator(model: CostModel): (operation: ValidOperation) => number {
  const formulas = new WeakMap<OperationDefinitionNode, CostFormula>();

  return (valid) => {
    const { operation, variables } = valid;
    const formula = formulas.getOrInsertComputed(operation, () =>
      new Estimator(valid, model).estimateOperation(operation),
    );
    return Math.ceil(evaluateCost(formula, variables ?? {}));
  };
}

interface CostModel {
  readonly schema: GraphQLSchema;
  readonly costs: FieldCosts;
  /** The number of rows to assume for each unsized list. Null to assume the list's default size. */
  readonly unsizedRows: number | null;
}

/** List sizes that the parent field determines, by field name: `employees(first: 5)` sets the size of its `nodes`. */
type InheritedSizes = ReadonlyMap<string, CostFormula>;

const noSizes: InheritedSizes = new Map();

interface FieldScope extends Pick<CostModel, 'unsizedRows'> {
  readonly parentType: GraphQLObjectType;
  readonly sizes: InheritedSizes;
}

/** Reads the value of one argument. */
interface ArgumentReader {
  readonly usesVariables: boolean;
  readonly read: (variables: Variables) => unknown;
}

/** Builds the cost formulas for one operation. A formula is a number, or a function of the variables. */
class Estimator {
  readonly #model: CostModel;
  readonly #scope: { readonly schema: GraphQLSchema; readonly fragments: Fragments };
  readonly #variableDefaults = new Map<string, unknown>();
  /** Filter costs are cached, because a field in a fragment is estimated wherever the fragment is spread. */
  readonly #filterCosts = new Map<FieldNode, CostFormula>();
  /** Costs below interfaces and unions are cached, because exponentially many paths can lead to one selection. */
  readonly #possibleTypeCosts = new Map<string, CostFormula>();

  constructor({ document, operation }: ValidOperation, model: CostModel) {
    this.#model = model;
    this.#scope = { schema: model.schema, fragments: indexFragments(document) };
    for (const { variable, defaultValue } of operation.variableDefinitions ?? []) {
      if (defaultValue === undefined) continue;
      this.#variableDefaults.set(variable.name.value, valueFromASTUntyped(defaultValue));
    }
  }

  estimateOperation({ operation, selectionSet }: OperationDefinitionNode): CostFormula {
    const rootType = this.#model.schema.getRootType(operation);
    return rootType == null ? 0 : this.#estimateObject([selectionSet], rootType, noSizes);
  }

  /** Returns what one row adds to an unsized list: the cost with one row, minus the cost with no rows. */
  estimateRow(nodes: readonly FieldNode[], parentType: GraphQLObjectType): CostFormula {
    const withOneRow = this.#estimateField(nodes, { parentType, sizes: noSizes, unsizedRows: 1 });
    const withNoRows = this.#estimateField(nodes, { parentType, sizes: noSizes, unsizedRows: 0 });
    return addCosts(withOneRow, multiplyCosts(-1, withNoRows));
  }

  /** Returns the total cost of the fields that the selection sets select on one object. */
  #estimateObject(
    sets: readonly SelectionSetNode[],
    type: GraphQLObjectType,
    sizes: InheritedSizes,
  ): CostFormula {
    const applies = (selection: SelectionNode) => appliesTo(type, selection, this.#scope);
    const fields = collectFields(sets, this.#scope.fragments, applies);
    const fieldScope = { parentType: type, sizes, unsizedRows: this.#model.unsizedRows };

    let sum: CostFormula = 0;
    for (const nodes of fields.values()) sum = addCosts(sum, this.#estimateField(nodes, fieldScope));
    return sum;
  }

  /**
   * Returns the cost of a field: work + filter + size × (1 + cost of its subfields). `nodes` share one response key,
   * so validation ensures that their names and arguments are equal.
   */
  #estimateField(nodes: readonly FieldNode[], { parentType, sizes, unsizedRows }: FieldScope): CostFormula {
    const [field] = nodes;
    if (field === undefined) return 0;

    const name = field.name.value;
    const declaredCost = this.#model.costs.get(`${parentType.name}.${name}`) ?? {};
    const { work = 0, filter, items, nestedListSizes: childLists = {} } = declaredCost;
    const size = sizes.get(name) ?? this.#estimateSize(items, field, unsizedRows);

    const valueType = findValueType(parentType, name);
    if (!isCompositeType(valueType)) return addCosts(work, size);

    const childSizes = new Map<string, CostFormula>();
    for (const [childName, childList] of Object.entries(childLists)) {
      childSizes.set(childName, this.#estimateSize(childList, field, unsizedRows));
    }

    const sets = getSubSelections(nodes);
    const subfieldsCost = isObjectType(valueType)
      ? this.#estimateObject(sets, valueType, childSizes)
      : this.#estimateCostliestType(sets, valueType);

    const fixedCost = addCosts(work, this.#estimateFilter(filter, field));
    const itemCost = addCosts(1, subfieldsCost);
    return addCosts(fixedCost, multiplyCosts(size, itemCost));
  }

  /** Returns the cost of the selections for the most expensive object type of an interface or a union. */
  #estimateCostliestType(sets: readonly SelectionSetNode[], abstractType: GraphQLNamedType): CostFormula {
    const costs = listObjectTypes(abstractType, this.#scope.schema).map((type) => {
      const key = buildSelectionKey(type, sets);
      return this.#possibleTypeCosts.getOrInsertComputed(key, () =>
        this.#estimateObject(sets, type, noSizes),
      );
    });
    return pickHighestCost(costs);
  }

  /** Returns the cost of the argument `filter`, or 0 if the field declares no function to price it. */
  #estimateFilter(priceFilter: FieldCost['filter'], field: FieldNode): CostFormula {
    if (priceFilter === undefined) return 0;

    const cached = this.#filterCosts.get(field);
    if (cached !== undefined) return cached;

    const argument = field.arguments?.find(({ name }) => name.value === 'filter');
    const reader = argument === undefined ? undefined : this.#createReader(argument.value);
    const computeCost = (variables: Variables) => priceFilter(reader?.read(variables));

    const cost = reader?.usesVariables ? computeCost : computeCost({});
    this.#filterCosts.set(field, cost);
    return cost;
  }

  /** Returns the number of items in a list, going by the arguments of `field`. Returns 1 for a field that is no list. */
  #estimateSize(
    list: ListSizeEstimate | undefined,
    field: FieldNode,
    unsizedRows: number | null,
  ): CostFormula {
    if (list === undefined) return 1;

    const { by: sizeArgumentNames = [], max, otherwise: defaultSize, singleWithout } = list;
    if (sizeArgumentNames.length === 0) return defaultSize;

    const givenArguments = field.arguments ?? [];
    // `singleWithout` names an argument without which the list has at most one item.
    const hasSingleItem =
      singleWithout !== undefined && givenArguments.every(({ name }) => name.value !== singleWithout);
    if (hasSingleItem) return 1;

    const readers = givenArguments
      .filter(({ name }) => sizeArgumentNames.includes(name.value))
      .map(({ value }) => this.#createReader(value));

    const computeSize = (variables: Variables): number => {
      const values = readers.map(({ read }) => read(variables)).filter((value) => value != null);
      if (values.length === 0) return unsizedRows ?? defaultSize;
      return Math.max(...values.map((value) => toListSize(value, max)));
    };
    return readers.some(({ usesVariables }) => usesVariables) ? computeSize : computeSize({});
  }

  #createReader(node: ValueNode): ArgumentReader {
    if (node.kind === Kind.VARIABLE) {
      return { usesVariables: true, read: (variables) => this.#readVariable(variables, node.name.value) };
    }

    const names = listVariableNames(node);
    if (names.length === 0) {
      const constant = valueFromASTUntyped(node);
      return { usesVariables: false, read: () => constant };
    }

    const read = (variables: Variables): unknown => {
      const entries = names.map((name) => [name, this.#readVariable(variables, name)]);
      return valueFromASTUntyped(node, Object.fromEntries(entries));
    };
    return { usesVariables: true, read };
  }

  #readVariable(variables: Variables, name: string): unknown {
    return Object.hasOwn(variables, name) ? variables[name] : this.#variableDefaults.get(name);
  }
}

/** Returns the size that an argument asks for: a number itself, or the length of a list of inputs. */
function toListSize(argument: unknown, max: number): number {
  if (Array.isArray(argument)) return Math.min(argument.length, max);
  // GraphQL accepts one object in place of a list.
  if (typeof argument === 'object') return Math.min(1, max);
  if (typeof argument === 'number' && argument >= 0) return Math.min(argument, max);
  // Any other value is invalid, and the resolver will reject it. Until then, the largest size is the safe estimate.
  return max;
}

function listVariableNames(node: ValueNode): string[] {
  const names: string[] = [];
  visit(node, {
    Variable({ name }) {
      names.push(name.value);
    },
  });
  return names;
}

/** Returns the type of a field without list and non-null wrappers. Null for `__typename`, which has no definition. */
function findValueType(type: GraphQLObjectType, fieldName: string): GraphQLNamedType | null {
  const field = type.getFields()[fieldName] ?? metaFields.get(fieldName);
  return field === undefined ? null : getNamedType(field.type);
}
