import type { SpaceDescription } from '../../spaces.js';
import type { ApiRow } from '../graphql/records.js';
import { buildChildrenQuery, type ChildList } from '../graphql/row-queries.js';
import type { LoadedChildren } from '../state/child-changes.js';
import { queryGateway } from './query.js';

/** Half of the largest page, so that a page of wide rows stays below the default limit of cost. */
const pageSize = 100;
/** Enough for the parts of one row. Longer lists, such as the orders of a product, are edited in their table. */
const maxChildren = 1_000;

interface ChildrenRequest {
  /** The space of the parent. */
  readonly space: SpaceDescription;
  readonly parentId: string;
  readonly list: ChildList;
}

/** Reads the children in one list from the leader, for the form of their parent. Rejects with ApiError, or with the signal's reason. */
export async function readChildren(
  { space, parentId, list }: ChildrenRequest,
  signal?: AbortSignal,
): Promise<LoadedChildren> {
  const operation = buildChildrenQuery(space, list);
  const rows: ApiRow[] = [];
  let after: string | null = null;
  for (let requested = 0; requested < maxChildren; requested += pageSize) {
    const variables: { id: string; first: number; after: string | null } = {
      id: parentId,
      first: pageSize,
      after,
    };
    const { parent } = await queryGateway(operation, variables, signal);
    rows.push(...(parent?.page.nodes ?? []));
    if (parent?.page.pageInfo.hasNextPage !== true) return { rows, isComplete: true };
    after = parent.page.pageInfo.endCursor;
  }
  return { rows, isComplete: false };
}
