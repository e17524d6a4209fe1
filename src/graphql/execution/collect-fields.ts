import {
  getDirectiveValues,
  GraphQLIncludeDirective,
  GraphQLSkipDirective,
  isAbstractType,
  isObjectType,
  Kind,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';

export type Fragments = ReadonlyMap<string, FragmentDefinitionNode>;

/** Fields by response key, in the order of the response. */
export type CollectedFields = ReadonlyMap<string, readonly FieldNode[]>;

/** Of fragments with the same name, which are invalid, the last one counts. */
export function fragmentsOf({ definitions }: DocumentNode): Map<string, FragmentDefinitionNode> {
  const fragments = new Map<string, FragmentDefinitionNode>();
  for (const definition of definitions) {
    if (definition.kind === Kind.FRAGMENT_DEFINITION) fragments.set(definition.name.value, definition);
  }
  return fragments;
}

/**
 * CollectFields() of the GraphQL specification (October 2021, 6.3.2), without directives and type conditions. `visit` gets
 * every selection, and returns false to exclude it.
 */
export function collectFields(
  sets: readonly SelectionSetNode[],
  fragments: Fragments,
  visit: (selection: SelectionNode) => boolean | void = () => undefined,
): CollectedFields {
  const fields = new Map<string, FieldNode[]>();
  const spread = new Set<string>();
  const collect = ({ selections }: SelectionSetNode): void => {
    for (const selection of selections) {
      if (visit(selection) === false) continue;
      if (selection.kind === Kind.FIELD) add(fields, selection);
      else if (selection.kind === Kind.INLINE_FRAGMENT) collect(selection.selectionSet);
      else if (!spread.has(selection.name.value)) {
        spread.add(selection.name.value);
        const fragment = fragments.get(selection.name.value);
        if (fragment !== undefined) collect(fragment.selectionSet);
      }
    }
  };
  for (const set of sets) collect(set);
  return fields;
}

export function isSkipped(selection: SelectionNode, variables: Readonly<Record<string, unknown>>): boolean {
  try {
    return (
      getDirectiveValues(GraphQLSkipDirective, selection, variables)?.['if'] === true ||
      getDirectiveValues(GraphQLIncludeDirective, selection, variables)?.['if'] === false
    );
  } catch {
    // The condition is null, which execution reports.
    return false;
  }
}

/** The name of the type that a fragment is for; undefined for a field, and for a fragment without a condition. */
export function typeConditionOf(selection: SelectionNode, fragments: Fragments): string | undefined {
  if (selection.kind === Kind.FIELD) return undefined;
  const fragment = selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments.get(selection.name.value);
  return fragment?.typeCondition?.name.value;
}

/**
 * DoesFragmentTypeApply() of the specification; true for a field. Whatever looks at the arguments of collected fields needs it:
 * fields for different types can have one response key, and other names and arguments.
 */
export function appliesTo(
  type: GraphQLObjectType,
  selection: SelectionNode,
  { schema, fragments }: { readonly schema: GraphQLSchema; readonly fragments: Fragments },
): boolean {
  const name = typeConditionOf(selection, fragments);
  if (name === undefined || name === type.name) return true;
  const condition = schema.getType(name);
  return isAbstractType(condition) && schema.isSubType(condition, type);
}

/** The object types that a value of this type can have; none for a leaf. */
export function objectTypesOf(
  type: GraphQLNamedType | null,
  schema: GraphQLSchema,
): readonly GraphQLObjectType[] {
  if (isAbstractType(type)) return schema.getPossibleTypes(type);
  return isObjectType(type) ? [type] : [];
}

function add(fields: Map<string, FieldNode[]>, field: FieldNode): void {
  const responseKey = (field.alias ?? field.name).value;
  const merged = fields.get(responseKey);
  if (merged === undefined) fields.set(responseKey, [field]);
  else merged.push(field);
}

/** The selection sets of fields with the same response key. */
export const selectionsInside = (merged: readonly FieldNode[]): readonly SelectionSetNode[] =>
  merged.flatMap(({ selectionSet }) => selectionSet ?? []);

/** Equal for the same selections on the same type. Below nested interfaces, there are exponentially many ways to them. */
export const keyOfSelections = (type: GraphQLObjectType, sets: readonly SelectionSetNode[]): string =>
  `${type.name} ${sets.map(({ loc }) => loc?.start).join()}`;
