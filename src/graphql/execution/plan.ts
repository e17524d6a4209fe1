import {
  defaultFieldResolver,
  getNullableType,
  GraphQLBoolean,
  GraphQLID,
  GraphQLIncludeDirective,
  GraphQLInt,
  GraphQLSkipDirective,
  GraphQLString,
  isLeafType,
  isListType,
  isNonNullType,
  isObjectType,
  Kind,
  SchemaMetaFieldDef,
  TypeMetaFieldDef,
  type DirectiveNode,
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
  type VariableValues,
} from 'graphql';
import { hasOwnResolver } from '../../records/api/own-resolvers.js';
import {
  collectFields,
  indexFragments,
  getSubSelections,
  findTypeCondition,
  type Fragments,
} from './collect-fields.js';
import { planArguments, planVariables, type CoerceVariables, type InputValues } from './inputs.js';

/*
 * graphql-js collects fields, resolvers and types again for each object of a response. A plan collects them once per operation,
 * as plain data for execute-plan.ts; no code is generated.
 */

/**
 * Thrown to leave an operation to graphql-js: its fields depend on runtime types or unknown conditions, or it uses a rare
 * feature.
 */
class NotPlannable extends Error {
  override readonly name = 'NotPlannable';
}

/** How to turn a resolved value into its part of the response. Mirrors the type of the field. */
export type ValuePlan =
  | { readonly kind: 'leaf'; readonly type: GraphQLLeafType }
  | { readonly kind: 'object'; readonly selection: SelectionPlan }
  | { readonly kind: 'list'; readonly item: ValuePlan }
  | { readonly kind: 'nonNull'; readonly of: NullableValuePlan };

type NullableValuePlan = Exclude<ValuePlan, { kind: 'nonNull' }>;

/** The built-in scalars whose values can usually be copied into the response as they are. */
export type PlainLeaf = 'String' | 'Boolean' | 'Int' | 'ID';

export interface FieldPlan {
  readonly name: string;
  /** The response key: alias or name. */
  readonly key: string;
  readonly nodes: readonly FieldNode[];
  readonly parentType: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  /** The resolver to call. Null if the value is simply read from the source: by `read`, or else as a property. */
  readonly resolve: GraphQLFieldResolver<unknown, unknown> | null;
  /** Returns the arguments of the field. Throws GraphQLError if they are invalid. */
  readonly coerceArguments: (variables: VariableValues) => InputValues;
  readonly shape: ValuePlan;
  /**
   * The scalar type, if the executor can copy the value straight from the source. Null for other types, and for a field with arguments.
   */
  readonly plainLeaf: PlainLeaf | null;
  /**
   * Reads the value from the source, faster than the property with the field's name. Null if there is no such shortcut.
   */
  readonly read: ((source: unknown) => unknown) | null;
  /** True if `resolve` can be skipped in this context, because it only checks permissions that the caller has. */
  readonly isPermitted: (context: unknown) => boolean;
}

/** A resolver that only reads a property of its source. */
export interface PropertyResolver extends GraphQLFieldResolver<unknown, unknown> {
  /** Reads the same value as the resolver, from the source alone. Can be the resolver itself. */
  readonly read?: (source: unknown) => unknown;
  /** True if the caller has the permissions that the resolver checks. Absent if the resolver checks no permission. */
  readonly isPermitted?: (context: unknown) => boolean;
}

/** The selected fields of one object type; `typeName` is the value of `__typename`. */
export interface SelectionPlan {
  readonly type: GraphQLObjectType;
  readonly fields: readonly (FieldPlan | { readonly key: string; readonly typeName: string })[];
  /** The selected fields that need only the id of the object, and so can be executed before the object has resolved (base/previews.ts). */
  readonly earlyFields: readonly FieldPlan[];
}

export interface OperationPlan {
  readonly schema: GraphQLSchema;
  readonly operation: OperationDefinitionNode;
  readonly fragments: Readonly<Record<string, FragmentDefinitionNode>>;
  readonly coerceVariables: CoerceVariables;
  readonly root: SelectionPlan;
}

/** The values of the variables in `@skip` and `@include` for which a plan holds. */
type Conditions = ReadonlyMap<string, boolean>;

interface PlanScope {
  readonly fragments: Fragments;
  readonly conditions: Conditions;
}

/** Plans an operation of a valid document. Returns null if graphql-js must execute it, as with abstract types or an unknown condition. */
export function planOperation(
  schema: GraphQLSchema,
  document: DocumentNode,
  operation: OperationDefinitionNode,
  conditions: Conditions = new Map(),
): OperationPlan | null {
  const type = schema.getRootType(operation.operation);
  if (type == null) return null;
  const fragments = indexFragments(document);
  try {
    const root = planSelection([operation.selectionSet], type, { fragments, conditions });
    const coerceVariables = planVariables(schema, operation);
    return { schema, operation, fragments: Object.fromEntries(fragments), coerceVariables, root };
  } catch (error) {
    if (error instanceof NotPlannable) return null;
    throw error;
  }
}

function planSelection(
  selectionSets: readonly SelectionSetNode[],
  type: GraphQLObjectType,
  scope: PlanScope,
): SelectionPlan {
  const definitions = type.getFields();
  const visitSelection = (selection: SelectionNode) => isSelected(selection, type, scope);

  const collected = collectFields(selectionSets, scope.fragments, visitSelection);
  const fields = [...collected].map(([key, nodes]) => {
    // Assigning this key would set the prototype of the result.
    if (key === '__proto__') throw new NotPlannable();

    const name = nodes[0]?.name.value ?? '';
    if (name === '__typename') return { key, typeName: type.name };

    const field = definitions[name] ?? metaFields.get(name);
    if (field === undefined) throw new NotPlannable();
    return planField({ name, key, nodes, field, parentType: type }, scope);
  });
  const earlyFields = fields.filter((field) => 'field' in field).filter(canBeginEarly);
  return { type, fields, earlyFields };
}

/**
 * True if a field can be executed before its object has resolved, from the id of the object alone. A non-null field cannot: its error
 * must make the object null, and the object does not exist yet. Nor can a field whose resolver a plugin has wrapped
 * (`hasOwnResolver` is false): the wrapper can read any value of the object.
 */
const canBeginEarly = ({ field, shape }: FieldPlan): boolean =>
  field.extensions.needsOnlyId === true && shape.kind !== 'nonNull' && hasOwnResolver(field);

/** The root fields of introspection: `Query` does not list them. */
export const metaFields: ReadonlyMap<string, GraphQLField<unknown, unknown>> = new Map(
  [SchemaMetaFieldDef, TypeMetaFieldDef].map((field) => [field.name, field]),
);

/** @throws NotPlannable if a selection has a type condition that names another type, or like `excludes` */
function isSelected(selection: SelectionNode, type: GraphQLObjectType, scope: PlanScope): boolean {
  if (selection.directives?.some((directive) => excludes(directive, scope.conditions)) === true) return false;

  const typeCondition = findTypeCondition(selection, scope.fragments);
  if (typeCondition !== undefined && typeCondition !== type.name) throw new NotPlannable();
  return true;
}

/** The value of the argument `if` at which each directive excludes its selection. */
const excludingValues: ReadonlyMap<string, boolean> = new Map([
  [GraphQLSkipDirective.name, true],
  [GraphQLIncludeDirective.name, false],
]);

/** @throws NotPlannable for another directive than `@skip` and `@include`, or for a variable that `conditions` lacks */
function excludes(directive: DirectiveNode, conditions: Conditions): boolean {
  const excludingValue = excludingValues.get(directive.name.value);
  if (excludingValue === undefined) throw new NotPlannable();

  const argument = directive.arguments?.[0]?.value;
  if (argument?.kind === Kind.BOOLEAN) return argument.value === excludingValue;

  const value = argument?.kind === Kind.VARIABLE ? conditions.get(argument.name.value) : undefined;
  if (value === undefined) throw new NotPlannable();
  return value === excludingValue;
}

function planField(
  selected: Pick<FieldPlan, 'name' | 'key' | 'nodes' | 'field' | 'parentType'>,
  scope: PlanScope,
): FieldPlan {
  const { field, nodes } = selected;
  const resolve: PropertyResolver = field.resolve ?? defaultFieldResolver;
  const onlyReadsSource = resolve === defaultFieldResolver || resolve.read === resolve;
  const plainLeaf = plainLeaves.get(getNullableType(field.type)) ?? null;
  const selectionSets = getSubSelections(nodes);

  return {
    ...selected,
    resolve: onlyReadsSource ? null : resolve,
    read: resolve.read ?? null,
    coerceArguments: planArguments(field, nodes[0]),
    shape: planShape(field.type, (type) => planSelection(selectionSets, type, scope)),
    plainLeaf: field.args.length > 0 ? null : plainLeaf,
    isPermitted: resolve.isPermitted ?? neverPermitted,
  };
}

/** A resolver without `isPermitted` can do more than read a property, so it is never skipped. */
const neverPermitted = (): boolean => false;

const plainLeaves: ReadonlyMap<GraphQLOutputType, PlainLeaf> = new Map<GraphQLOutputType, PlainLeaf>([
  [GraphQLString, 'String'],
  [GraphQLBoolean, 'Boolean'],
  [GraphQLInt, 'Int'],
  [GraphQLID, 'ID'],
]);

function planShape(
  type: GraphQLOutputType,
  planObject: (type: GraphQLObjectType) => SelectionPlan,
): ValuePlan {
  if (isNonNullType(type)) {
    const inner = planShape(type.ofType, planObject);
    // GraphQL has no `Type!!`: this check only narrows the type.
    if (inner.kind === 'nonNull') throw new NotPlannable();
    return { kind: 'nonNull', of: inner };
  }
  if (isListType(type)) return { kind: 'list', item: planShape(type.ofType, planObject) };
  if (isLeafType(type)) return { kind: 'leaf', type };
  // Interfaces, unions and objects with `isTypeOf` need a type check of each value, which a plan does not make.
  if (isObjectType(type) && type.isTypeOf == null) return { kind: 'object', selection: planObject(type) };
  throw new NotPlannable();
}
