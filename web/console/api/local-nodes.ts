/* Controls the database processes of a development cluster, so that a developer can try a failover from the console. */

import { toGatewayUrl } from '../../gateway-url.js';
import { loadPageHeaders } from '../../page-headers.js';
import { fetchWithToken } from '../../token-renewal.js';

export type NodeProcessAction = 'kill' | 'freeze' | 'resume' | 'start';

/** The process of a node that `npm start` started together with the gateway. */
export interface LocalNodeInfo {
  readonly name: string;
  readonly state: 'running' | 'frozen' | 'ended';
}

/** True if the gateway controls local processes. Reads a header instead of trying the endpoint, because browsers log a 404 as an error. */
export async function hasLocalNodes(): Promise<boolean> {
  const headers = await loadPageHeaders();
  return headers?.has('x-local-nodes') === true;
}

/** Resolves to the state of all processes, or to null if the request fails. */
export async function listLocalNodes(): Promise<readonly LocalNodeInfo[] | null> {
  const response = await fetchWithToken(toGatewayUrl('local/nodes')).catch(() => null);
  if (response === null || !response.ok) return null;
  const { nodes }: { nodes: readonly LocalNodeInfo[] } = await response.json();
  return nodes;
}

/** Resolves to the new state of all processes. Rejects with an Error whose message is shown to the user. */
export async function actOnNode(name: string, action: NodeProcessAction): Promise<readonly LocalNodeInfo[]> {
  const url = toGatewayUrl(`local/nodes/${encodeURIComponent(name)}/${action}`);
  // The gateway requires this header against cross-site requests: a page of another origin cannot send it.
  const headers = { 'x-local-control': '1' };
  const response = await fetchWithToken(url, { method: 'POST', headers }).catch(() => null);
  if (response === null) throw new Error('Gateway unreachable');

  const body: { nodes?: readonly LocalNodeInfo[]; problem?: string } = await response.json();
  if (body.nodes === undefined) throw new Error(body.problem ?? 'Request rejected');
  return body.nodes;
}
