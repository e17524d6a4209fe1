import {
  getNamedType,
  GraphQLError,
  OperationTypeNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { clusterPermissionsOf } from '../../auth/field-permissions.js';
import { kindOf } from '../../base/operation-kind.js';
import type { Space } from '../../records/model/space.js';
import type { ValidOperation } from '../documents.js';
import { collectFields, fragmentsOf, selectionsInside } from '../execution/collect-fields.js';
import { metaFields } from '../execution/plan.js';
import { selectedFields } from '../execution/selected-fields.js';
import { limitExceeded } from '../limits/limits.js';

/** What the document of a live query tells about it, in either form. */
export interface LiveOperation {
  /** Those whose rows or lists it selects. */
  readonly spaces: readonly Space[];
  /** True if it calls code of the project, whose results can depend on the caller. */
  readonly isPersonal: boolean;
}

type Inspected = GraphQLError | LiveOperation | null;

/** Makes the function that returns null for other operations, and the error for a query that cannot be followed. */
export function createLiveInspector(
  schema: GraphQLSchema,
  { spaces, maxRootFields: max }: { readonly spaces: readonly Space[]; readonly maxRootFields: number },
): (operation: ValidOperation) => Inspected {
  const ofCluster = clusterPermissionsOf(spaces);
  const byType = new Map(
    spaces.flatMap((space) => ['', 'Connection'].map((end) => [space.names.type + end, space])),
  );
  const known = new WeakMap<OperationDefinitionNode, Inspected>();

  function inspect(valid: ValidOperation): Inspected {
    const [selected, fragments] = [[...selectedFields(schema, valid)], fragmentsOf(valid.document)];
    const top = collectFields([valid.operation.selectionSet], fragments);
    const isQuery = valid.operation.operation === OperationTypeNode.QUERY;
    if (!isQuery && selected[0]?.field.extensions.isLive !== true) return null;
    const roots = [
      ...(isQuery ? top : collectFields(selectionsInside([...top.values()].flat()), fragments)).values(),
    ];
    if (roots.length > max)
      return limitExceeded('rootFields', `A live query may have ${max} fields at its root at most`, {
        max,
        actual: roots.length,
      });
    for (const node of roots.flat()) {
      if (metaFields.has(node.name.value)) return refusal(node, 'send it as a query of its own');
      if (`Query.${node.name.value}` in ofCluster)
        return refusal(node, 'subscribe to topologySnapshots or leadershipChanged');
      const advice = schema.getQueryType()?.getFields()[node.name.value]?.extensions.notLive;
      if (advice !== undefined) return refusal(node, advice);
    }
    return {
      spaces: [...new Set(selected.flatMap(({ field }) => byType.get(getNamedType(field.type).name) ?? []))],
      // The queries of resolver classes have no extensions.
      isPersonal: selected.some(
        ({ type, field: { extensions } }) =>
          extensions.isPersonal ?? (type === schema.getQueryType() && extensions.requires === undefined),
      ),
    };
  }

  return (valid) => {
    if (kindOf(valid.operation) !== OperationTypeNode.SUBSCRIPTION) return null;
    if (!known.has(valid.operation)) known.set(valid.operation, inspect(valid));
    return known.get(valid.operation) ?? null;
  };
}

const refusal = (node: FieldNode, advice: string): GraphQLError =>
  new GraphQLError(`${node.name.value} cannot be live: ${advice}`, {
    nodes: node,
    extensions: { code: 'NOT_AVAILABLE', http: { status: 400 } },
  });
