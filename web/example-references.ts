/* Finds rows to which the example mutation of the GraphQL editors can refer. */

import { asObject } from '../src/base/json.js';
import { listReferredLists, type RowIds } from './examples.js';
import { toGatewayUrl } from './gateway-url.js';
import type { SpaceDescription } from './spaces.js';
import { fetchWithToken } from './token-renewal.js';

/** Short, because the editor opens only afterwards, and must also open while the cluster has no leader. */
const timeoutMs = 2000;

/** Resolves to the ids that the examples need. A list that is empty or cannot be read has no entry. */
export async function fetchReferredIds(spaces: readonly SpaceDescription[]): Promise<RowIds> {
  const ids = new Map<string, string>();
  const requests = listReferredLists(spaces).map(async (many) => {
    const id = await fetchFirstId(many).catch(() => null);
    if (id !== null) ids.set(many, id);
  });
  await Promise.all(requests);
  return ids;
}

async function fetchFirstId(many: string): Promise<string | null> {
  const response = await fetchWithToken(toGatewayUrl('graphql'), {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query: `{ rows: ${many}(first: 1) { nodes { id } } }` }),
    signal: AbortSignal.timeout(timeoutMs),
  });
  const { data } = asObject(await response.json());
  const { rows } = asObject(data);
  const { nodes } = asObject(rows);
  if (!Array.isArray(nodes)) return null;

  const { id } = asObject(nodes[0]);
  return typeof id === 'string' ? id : null;
}
