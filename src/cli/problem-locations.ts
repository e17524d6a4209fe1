import { type ClusterDefinition, readConfigText } from '../config/cluster-config.js';
import { createMessageLocator, type LocateMessage } from '../config/message-locations.js';
import type { NodeStatus } from '../tarantool/node-status.js';

/**
 * Resolves to a locator for the messages of config.yaml, and of the nodes with these statuses. If a node runs another declaration, its
 * paths can mean other fields than in the file, so the messages stay unchanged.
 */
export async function readMessageLocator(
  { path, declaration }: ClusterDefinition,
  statuses: readonly Pick<NodeStatus, 'declaration'>[] = [],
): Promise<LocateMessage> {
  const runningHashes = statuses.flatMap((status) => status.declaration?.hash ?? []);
  if (runningHashes.some((hash) => hash !== declaration.hash)) return (message) => message;
  return createMessageLocator(await readConfigText(path));
}
