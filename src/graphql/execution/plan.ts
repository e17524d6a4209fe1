import {
  defaultFieldResolver,
  getNullableType,
  GraphQLBoolean,
  GraphQLID,
  GraphQLInt,
  GraphQLString,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  SchemaMetaFieldDef,
  TypeMetaFieldDef,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLField,
  type GraphQLFieldResolver,
  type GraphQLLeafType,
  type GraphQLObjectType,
  type GraphQLOutputType,
  type GraphQLSchema,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';
import {
  collectFields,
  fragmentsOf,
  selectionsInside,
  typeConditionOf,
  type Fragments,
} from './collect-fields.js';
import { planArguments, planVariables, type InputValues } from './inputs.js';

/*
 * graphql-js collects fields, resolvers and types again for each object of a response. A plan has them once per document, as
 * plain data for execute-plan.ts; no code is generated.
 */

/** graphql-js executes the operation: its fields depend on variables or runtime types, or it is rare. */
class NotPlannable extends Error {
  override readonly name = 'NotPlannable';
}

/** How to complete the value of a field. */
export type Shape =
  | { readonly kind: 'leaf'; readonly type: GraphQLLeafType }
  | { readonly kind: 'object'; readonly selection: SelectionPlan }
  | { readonly kind: 'list'; readonly item: Shape }
  | { readonly kind: 'nonNull'; readonly of: NullableShape };

type NullableShape = Exclude<Shape, { kind: 'nonNull' }>;

/** Types whose values rarely need serialization. */
export type PlainLeaf = 'String' | 'Boolean' | 'Int' | 'ID';

export interface FieldPlan {
  readonly name: string;
  /** The response key: alias or name. */
  readonly key: string;
  readonly nodes: readonly FieldNode[];
  readonly parentType: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  /** Null for the default resolver. */
  readonly resolve: GraphQLFieldResolver<unknown, unknown> | null;
  /** @throws GraphQLError */
  readonly argumentsOf: (variables: InputValues) => InputValues;
  readonly shape: Shape;
  /** Null for fields with arguments and for other types. */
  readonly plainLeaf: PlainLeaf | null;
  /** Reads the value faster than the property of that name; null without such a function. */
  readonly read: ((source: unknown) => unknown) | null;
  /** True if the field can be read as a property in this context, although it has a resolver. */
  readonly isPermitted: (context: unknown) => boolean;
}

/** A resolver that only reads a property of its source. */
export interface PropertyResolver extends GraphQLFieldResolver<unknown, unknown> {
  /** The same without arguments, context and info. */
  readonly read?: (source: unknown) => unknown;
  /** The permission that it checks before; without this function, it needs none. */
  readonly isPermitted?: (context: unknown) => boolean;
}

/** The selected fields of one object type; `typeName` is the value of `__typename`. */
export interface SelectionPlan {
  readonly type: GraphQLObjectType;
  readonly fields: readonly (FieldPlan | { readonly key: string; readonly typeName: string })[];
}

export interface OperationPlan {
  readonly schema: GraphQLSchema;
  readonly operation: OperationDefinitionNode;
  readonly fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  readonly variablesOf: ReturnType<typeof planVariables>;
  readonly root: SelectionPlan;
}

/** Caches the plan of each operation for as long as its document. */
export function createPlanner(
  schema: GraphQLSchema,
): (document: DocumentNode, operation: OperationDefinitionNode) => OperationPlan | null {
  const plans = new WeakMap<OperationDefinitionNode, OperationPlan | null>();
  return (document, operation) => {
    const known = plans.get(operation);
    if (known !== undefined) return known;
    const plan = planOperation(schema, document, operation);
    plans.set(operation, plan);
    return plan;
  };
}

/** The document must be valid. Returns null for introspection, directives and abstract types. */
export function planOperation(
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
): OperationPlan | null {
  const type = schema.getRootType(operation.operation);
  if (type == null) return null;
  const fragments = fragmentsOf(document);
  try {
    const root = planSelection([operation.selectionSet], type, fragments);
    const variablesOf = planVariables(schema, operation);
    return { schema, operation, fragments: Object.fromEntries(fragments), variablesOf, root };
  } catch (error) {
    if (error instanceof NotPlannable) return null;
    throw error;
  }
}

function planSelection(
  selectionSets: readonly SelectionSetNode[],
  type: GraphQLObjectType,
  fragments: Fragments,
): SelectionPlan {
  const definitions = type.getFields();
  const visitSelection = (selection: SelectionNode) => assertAlwaysApplies(selection, type, fragments);
  const fields = [...collectFields(selectionSets, fragments, visitSelection)].map(([key, nodes]) => {
    // Assigning this key would set the prototype of the result.
    if (key === '__proto__') throw new NotPlannable();
    const name = nodes[0]?.name.value ?? '';
    if (name === '__typename') return { key, typeName: type.name };
    const field = definitions[name] ?? metaFields.get(name);
    if (field === undefined) throw new NotPlannable();
    return planField({ name, key, nodes, field, parentType: type }, fragments);
  });
  return { type, fields };
}

/** The root fields of introspection: `Query` does not list them. */
export const metaFields: ReadonlyMap<string, GraphQLField<unknown, unknown>> = new Map(
  [SchemaMetaFieldDef, TypeMetaFieldDef].map((field) => [field.name, field]),
);

/** @throws NotPlannable where a directive, or a condition on the type, decides about a selection */
function assertAlwaysApplies(selection: SelectionNode, type: GraphQLObjectType, fragments: Fragments): void {
  if (selection.directives !== undefined && selection.directives.length > 0) throw new NotPlannable();
  if ((typeConditionOf(selection, fragments) ?? type.name) !== type.name) throw new NotPlannable();
}

function planField(
  selected: Pick<FieldPlan, 'name' | 'key' | 'nodes' | 'field' | 'parentType'>,
  fragments: Fragments,
): FieldPlan {
  const { field, nodes } = selected;
  const { resolve = defaultFieldResolver }: { resolve?: PropertyResolver } = field;
  const selectionSets = selectionsInside(nodes);
  return {
    ...selected,
    resolve: resolve === defaultFieldResolver || resolve.read === resolve ? null : resolve,
    read: resolve.read ?? null,
    argumentsOf: planArguments(field, nodes[0]),
    shape: planShape(field.type, (type) => planSelection(selectionSets, type, fragments)),
    plainLeaf: field.args.length > 0 ? null : (plainLeaves.get(getNullableType(field.type)) ?? null),
    isPermitted: resolve.isPermitted ?? never,
  };
}

const never = (): boolean => false;

const plainLeaves: ReadonlyMap<GraphQLOutputType, PlainLeaf> = new Map<GraphQLOutputType, PlainLeaf>([
  [GraphQLString, 'String'],
  [GraphQLBoolean, 'Boolean'],
  [GraphQLInt, 'Int'],
  [GraphQLID, 'ID'],
]);

function planShape(type: GraphQLOutputType, select: (type: GraphQLObjectType) => SelectionPlan): Shape {
  if (isNonNullType(type)) {
    const of = planShape(type.ofType, select);
    if (of.kind === 'nonNull') throw new NotPlannable();
    return { kind: 'nonNull', of };
  }
  if (isListType(type)) return { kind: 'list', item: planShape(type.ofType, select) };
  if (isLeafType(type)) return { kind: 'leaf', type };
  if (isObjectType(type) && type.isTypeOf == null) return { kind: 'object', selection: select(type) };
  throw new NotPlannable();
}
