import {
  getNamedType,
  GraphQLError,
  OperationTypeNode,
  type FieldNode,
  type GraphQLSchema,
  type OperationDefinitionNode,
} from 'graphql';
import { buildClusterFieldPermissions } from '../../auth/field-permissions.js';
import { getOperationKind } from '../../base/operation-kind.js';
import type { Space } from '../../records/model/space.js';
import type { ValidOperation } from '../documents.js';
import {
  collectFields,
  getSubSelections,
  indexFragments,
  type CollectedFields,
} from '../execution/collect-fields.js';
import { metaFields } from '../execution/plan.js';
import { walkSelectedFields, type SelectedField } from '../execution/selected-fields.js';
import { createLimitError } from '../limits/limits.js';

/** What the document of a live query tells about it. A live query is written as `query @live { … }` or as `subscription { live { … } }`. */
export interface LiveOperation {
  /** The Tarantool spaces whose rows or lists the query selects. */
  readonly spaces: readonly Space[];
  /** True if the query calls custom code of the project, whose results can depend on the caller. */
  readonly isPersonal: boolean;
}

/** The details of a live query; an error if the query cannot be served live; null if the operation is not a live query. */
type Inspection = GraphQLError | LiveOperation | null;

/** Creates the function that recognizes and checks live queries. Results are cached for each operation. */
export function createLiveInspector(
  schema: GraphQLSchema,
  { spaces, maxRootFields }: { readonly spaces: readonly Space[]; readonly maxRootFields: number },
): (operation: ValidOperation) => Inspection {
  const queryType = schema.getQueryType();
  const clusterFieldPermissions = buildClusterFieldPermissions(spaces);
  const spacesByTypeName = indexSpacesByTypeName(spaces);
  const cache = new WeakMap<OperationDefinitionNode, Inspection>();

  function inspect(valid: ValidOperation): Inspection {
    const selected = [...walkSelectedFields(schema, valid)];
    // Ordinary queries never get here, so the keyword `query` means `query @live`.
    const isQueryForm = valid.operation.operation === OperationTypeNode.QUERY;
    const isSubscriptionForm = selected[0]?.field.extensions.isLive === true;
    if (!isQueryForm && !isSubscriptionForm) return null;

    const error = checkQueryFields(collectQueryFields(valid));
    if (error !== null) return error;

    const selectedSpaces = new Set<Space>();
    for (const { field } of selected) {
      const space = spacesByTypeName.get(getNamedType(field.type).name);
      if (space !== undefined) selectedSpaces.add(space);
    }
    return { spaces: [...selectedSpaces], isPersonal: selected.some(dependsOnCaller) };
  }

  /** Returns an error if there are too many root fields, or if a root field cannot be live. */
  function checkQueryFields(fields: CollectedFields): GraphQLError | null {
    if (fields.size > maxRootFields) {
      const rule = `A live query may have ${maxRootFields} fields at its root at most`;
      return createLimitError('rootFields', rule, { max: maxRootFields, actual: fields.size });
    }

    for (const node of [...fields.values()].flat()) {
      const advice = findAlternativeToLive(node.name.value);
      if (advice !== undefined) return createNotLiveError(node, advice);
    }
    return null;
  }

  /** Returns what a client should do instead of selecting this root field, or undefined if the field can be live. */
  function findAlternativeToLive(fieldName: string): string | undefined {
    if (metaFields.has(fieldName)) return 'send it as a query of its own';

    const isAboutCluster = `Query.${fieldName}` in clusterFieldPermissions;
    if (isAboutCluster) return 'subscribe to topologySnapshots or leadershipChanged';

    // Any other field that cannot be live has its own advice in `notLive`.
    return queryType?.getFields()[fieldName]?.extensions.notLive;
  }

  function dependsOnCaller({ type, field }: SelectedField): boolean {
    // Unlike generated queries, those about the cluster have no `extensions.requires`.
    const isClusterQuery = type === queryType && field.extensions.requires === undefined;
    return field.extensions.isPersonal ?? isClusterQuery;
  }

  return (valid) => {
    // `getOperationKind` counts `query @live` as a subscription, so only ordinary queries and mutations return early.
    if (getOperationKind(valid.operation) !== OperationTypeNode.SUBSCRIPTION) return null;

    if (!cache.has(valid.operation)) cache.set(valid.operation, inspect(valid));
    return cache.get(valid.operation) ?? null;
  };
}

/** Maps the names of the row type and of the connection type of each space to that space. */
function indexSpacesByTypeName(spaces: readonly Space[]): ReadonlyMap<string, Space> {
  const spacesByTypeName = new Map<string, Space>();
  for (const space of spaces) {
    spacesByTypeName.set(space.names.type, space);
    spacesByTypeName.set(space.names.supportTypes.connection, space);
  }
  return spacesByTypeName;
}

/** Returns the selected fields of `Query`: at the top of `query @live`, or inside `subscription { live }`. */
function collectQueryFields({ document, operation }: ValidOperation): CollectedFields {
  const fragments = indexFragments(document);
  const topFields = collectFields([operation.selectionSet], fragments);
  if (operation.operation === OperationTypeNode.QUERY) return topFields;

  const liveFieldNodes = [...topFields.values()].flat();
  return collectFields(getSubSelections(liveFieldNodes), fragments);
}

const createNotLiveError = (node: FieldNode, advice: string): GraphQLError =>
  new GraphQLError(`${node.name.value} cannot be live: ${advice}`, {
    nodes: node,
    extensions: { code: 'NOT_AVAILABLE', http: { status: 400 } },
  });
