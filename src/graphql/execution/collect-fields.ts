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
  type VariableValues,
} from 'graphql';

export type Fragments = ReadonlyMap<string, FragmentDefinitionNode>;

/** Fields by response key (the alias, or else the name), in the order of the response. */
export type CollectedFields = ReadonlyMap<string, readonly FieldNode[]>;

/** Returns the fragments of a document by name. If an invalid document repeats a name, the last fragment wins. */
export function indexFragments({ definitions }: DocumentNode): Map<string, FragmentDefinitionNode> {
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
  const visitedFragments = new Set<string>();

  const collect = ({ selections }: SelectionSetNode): void => {
    for (const selection of selections) {
      if (visit(selection) === false) continue;

      if (selection.kind === Kind.FIELD) {
        addField(fields, selection);
      } else if (selection.kind === Kind.INLINE_FRAGMENT) {
        collect(selection.selectionSet);
      } else if (!visitedFragments.has(selection.name.value)) {
        visitedFragments.add(selection.name.value);
        const fragment = fragments.get(selection.name.value);
        if (fragment !== undefined) collect(fragment.selectionSet);
      }
    }
  };

  for (const set of sets) collect(set);
  return fields;
}

/** True if `@skip` or `@include` excludes the selection. */
export function isSkipped(selection: SelectionNode, variables: VariableValues): boolean {
  try {
    return (
      getDirectiveValues(GraphQLSkipDirective, selection, variables)?.['if'] === true ||
      getDirectiveValues(GraphQLIncludeDirective, selection, variables)?.['if'] === false
    );
  } catch {
    // The argument `if` is null. The execution of the operation reports that error.
    return false;
  }
}

/** Returns the type name after `on` of a fragment. Undefined for a field, and for a fragment without a condition. */
export function findTypeCondition(selection: SelectionNode, fragments: Fragments): string | undefined {
  if (selection.kind === Kind.FIELD) return undefined;
  const fragment = selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments.get(selection.name.value);
  return fragment?.typeCondition?.name.value;
}

/**
 * True if a selection applies to objects of this type: DoesFragmentTypeApply() of the specification. A field always
 * applies. Code that reads the arguments of collected fields must filter with this function, because fields for
 * different types can share a response key and still differ in name and arguments.
 */
export function appliesTo(
  type: GraphQLObjectType,
  selection: SelectionNode,
  { schema, fragments }: { readonly schema: GraphQLSchema; readonly fragments: Fragments },
): boolean {
  const name = findTypeCondition(selection, fragments);
  if (name === undefined || name === type.name) return true;
  const condition = schema.getType(name);
  return isAbstractType(condition) && schema.isSubType(condition, type);
}

/** Returns the object types that a value of this type can have. The list is empty for a scalar or an enum. */
export function listObjectTypes(
  type: GraphQLNamedType | null,
  schema: GraphQLSchema,
): readonly GraphQLObjectType[] {
  if (isAbstractType(type)) return schema.getPossibleTypes(type);
  return isObjectType(type) ? [type] : [];
}

function addField(fields: Map<string, FieldNode[]>, field: FieldNode): void {
  const responseKey = (field.alias ?? field.name).value;
  const merged = fields.get(responseKey);
  if (merged === undefined) fields.set(responseKey, [field]);
  else merged.push(field);
}

/** Returns the selection sets of fields that share a response key. */
export const getSubSelections = (merged: readonly FieldNode[]): readonly SelectionSetNode[] =>
  merged.flatMap(({ selectionSet }) => selectionSet ?? []);

/**
 * Returns a key that identifies selection sets of one document on one type. With this key, callers visit the sets only once:
 * below nested interfaces, exponentially many paths lead to the same selections.
 */
export function buildSelectionKey(type: GraphQLObjectType, sets: readonly SelectionSetNode[]): string {
  const offsetsInDocument = sets.map(({ loc }) => loc?.start);
  return `${type.name} ${offsetsInDocument.join()}`;
}
