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
  fragmentsOf,
  keyOfSelections,
  objectTypesOf,
  selectionsInside,
} from './collect-fields.js';

export interface SelectedField {
  readonly type: GraphQLObjectType;
  readonly field: GraphQLField<unknown, unknown>;
  readonly node: FieldNode;
  /** The root field that it is in, or is. Those of a live query are root fields, too. */
  readonly root: FieldNode;
}

/**
 * The fields of an operation at every depth, for each type that an object can have. Validation ensures that those with one response
 * key have equal arguments.
 */
export function* selectedFields(
  schema: GraphQLSchema,
  { document, operation }: Pick<ValidOperation, 'document' | 'operation'>,
  isIncluded: (selection: SelectionNode) => boolean = () => true,
): Generator<SelectedField> {
  const scope = { schema, fragments: fragmentsOf(document) };
  const seen = new Set<string>();
  function* visit(
    type: GraphQLObjectType,
    sets: readonly SelectionSetNode[],
    outer?: FieldNode,
  ): Generator<SelectedField> {
    const key = keyOfSelections(type, sets);
    if (seen.has(key)) return;
    seen.add(key);
    const applies = (selection: SelectionNode) => appliesTo(type, selection, scope) && isIncluded(selection);
    for (const merged of collectFields(sets, scope.fragments, applies).values()) {
      const [node] = merged;
      const field = node && type.getFields()[node.name.value];
      // `__typename`, `__schema` and `__type` need no permission.
      if (node === undefined || field === undefined) continue;
      const root = outer === undefined || type === schema.getQueryType() ? node : outer;
      yield { type, field, node, root };
      for (const inner of objectTypesOf(getNamedType(field.type), schema))
        yield* visit(inner, selectionsInside(merged), root);
    }
  }
  const type = schema.getRootType(operation.operation);
  if (type != null) yield* visit(type, [operation.selectionSet]);
}
