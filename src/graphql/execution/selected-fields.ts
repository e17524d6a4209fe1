import {
  getNamedType,
  type FieldNode,
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLSchema,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';
import type { ValidOperation } from '../documents.js';
import {
  appliesTo,
  collectFields,
  indexFragments,
  buildSelectionKey,
  listObjectTypes,
  getSubSelections,
} from './collect-fields.js';

export interface SelectedField {
  /** The type that has the field. */
  readonly type: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  readonly node: FieldNode;
  /** The root field that contains this field, or `node` itself if it is a root field. */
  readonly root: FieldNode;
}

/**
 * Yields the fields of an operation at every depth, for each type that an object can have. Fields that share a response
 * key are yielded once: validation ensures that their arguments are equal.
 */
export function* walkSelectedFields(
  schema: GraphQLSchema,
  { document, operation }: Pick<ValidOperation, 'document' | 'operation'>,
  isIncluded: (selection: SelectionNode) => boolean = () => true,
): Generator<SelectedField> {
  const scope = { schema, fragments: indexFragments(document) };
  const visitedKeys = new Set<string>();

  function* visit(
    type: GraphQLObjectType,
    sets: readonly SelectionSetNode[],
    parentRoot?: FieldNode,
  ): Generator<SelectedField> {
    const key = buildSelectionKey(type, sets);
    if (visitedKeys.has(key)) return;
    visitedKeys.add(key);

    const applies = (selection: SelectionNode) => appliesTo(type, selection, scope) && isIncluded(selection);
    for (const merged of collectFields(sets, scope.fragments, applies).values()) {
      const [node] = merged;
      if (node === undefined) continue;

      // `__typename`, `__schema` and `__type` are not fields of the type, and are left out.
      const field = type.getFields()[node.name.value];
      if (field === undefined) continue;

      // Fields of `Query` are root fields even when they are nested, as in `subscription { live { … } }`.
      const isRoot = parentRoot === undefined || type === schema.getQueryType();
      const root = isRoot ? node : parentRoot;
      yield { type, field, node, root };

      for (const childType of listObjectTypes(getNamedType(field.type), schema)) {
        yield* visit(childType, getSubSelections(merged), root);
      }
    }
  }

  const type = schema.getRootType(operation.operation);
  if (type != null) yield* visit(type, [operation.selectionSet]);
}
