import { OperatorError } from '../../base/errors.js';
import { listAllNodes } from '../../shards/observed-shards.js';
import type { NodeSteps } from '../node-steps.js';

/** A reload takes milliseconds, unless it stores a user on a leader that has lost its quorum. */
const callTimeoutMs = 10_000;

/**
 * Makes the reachable nodes read config.yaml on their hosts, for the list of nodes, the users and the options of Tarantool. A leader
 * that reads a file with a new node can be read-only for some milliseconds. Rejects with OperatorError.
 */
export async function reloadNodes(nodes: NodeSteps, timeoutMs: number): Promise<void> {
  const leaders = nodes.shards.all.map(({ replicaSet }) => replicaSet.view.leader);
  const names = listAllNodes(nodes.shards).map(({ name }) => name);
  // The leaders come last, so that a file with a mistake is first refused by a follower.
  const followersFirst = names.toSorted((a, b) => Number(leaders.includes(a)) - Number(leaders.includes(b)));
  for (const node of followersFirst) {
    const waits = nodes.createWaitTracker();
    while (nodes.isReachable(node)) {
      if (await nodes.tryWithTimeout({ node, timeoutMs: callTimeoutMs }, 'release.reload')) break;

      const timedOut = waits.update([{ text: `${node} to read its file`, timeoutMs }], performance.now());
      if (timedOut.length > 0)
        throw new OperatorError(`${node} does not read its file`, ['see its log, and repeat the command']);
      await nodes.pause();
    }
  }
}
