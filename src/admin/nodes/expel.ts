import { OperatorError } from '../../base/errors.js';
import type { NodeView } from '../../replicaset/view.js';
import type { ObservedShards } from '../../shards/observed-shards.js';
import type { NodeSteps } from '../node-steps.js';
import type { ListedMember } from '../steps/step-results.js';
import { reloadNodes } from './reload.js';
import { waitForReplication } from './wait.js';

type Shard = ObservedShards['all'][number];

interface Expulsion {
  /** The name or the replica id of the node to remove. */
  readonly node: string;
  readonly timeoutMs: number;
}

/**
 * Removes a stopped node that config.yaml no longer has: all nodes reload the file, and the leader deletes the node from the members
 * of the replica set. Resolves to false if the shard does not know the node. Rejects with OperatorError.
 */
export async function expelFromShard(steps: NodeSteps, shard: Shard, expulsion: Expulsion): Promise<boolean> {
  const { node, timeoutMs } = expulsion;
  const nodes = steps.withTimeout(timeoutMs);

  const members = await listMembers(nodes, shard);
  const registrations = members.filter(({ id, name }) => String(id) === node || name === node);
  // A node that has never joined is not registered, but the other nodes can have it in their configuration.
  if (registrations.length === 0 && !isConfiguredPeer(shard, node)) return false;

  const obstacles = findObstaclesInShard(shard, node, registrations);
  if (obstacles.length > 0) throw new OperatorError(`Cannot expel ${node}`, obstacles);

  // The result is not needed: this call only makes sure that there is a leader. The reload below lowers the quorum, which must not
  // happen in a replica set without a leader.
  await nodes.runOnLeader(shard, 'members.list');

  // The nodes of other shards also connect to the expelled node, so all shards reload.
  await reloadNodes(nodes, timeoutMs);
  await waitForReplication({ all: [shard] }, { timeoutMs, signal: nodes.signal });

  await unregister(nodes, shard, { ...expulsion, uuid: registrations[0]?.uuid });
  return true;
}

/**
 * Has the leader delete a member, and repeats that until no node lists the member. `uuid` is undefined for a node that has
 * never joined, and then there is nothing to delete.
 */
async function unregister(
  nodes: NodeSteps,
  shard: Shard,
  { node, uuid, timeoutMs }: Expulsion & { uuid: string | undefined },
): Promise<void> {
  const giveUpAt = performance.now() + timeoutMs;
  for (;;) {
    const members = await listMembers(nodes, shard);
    const remaining = members.find((member) => member.uuid === uuid);
    if (remaining === undefined) return;
    if (performance.now() > giveUpAt)
      throw new OperatorError(`Some nodes still count ${node}`, ['repeat the command']);

    await nodes.runOnLeader(shard, 'members.expel', remaining.uuid);
    await nodes.pause();
  }
}

/** Concatenates the lists of members that the reachable nodes have, so a member usually appears several times. */
async function listMembers(nodes: NodeSteps, shard: Shard): Promise<readonly ListedMember[]> {
  const lists = await Promise.all(
    shard.replicaSet.view.nodes.map(({ name }) => nodes.tryOnNode(name, 'members.list')),
  );
  if (lists.every((list) => list === undefined))
    throw new OperatorError(`No node of ${shard.name} is reachable`, ['see NoLeader in docs/runbook.md']);
  return lists.flatMap((list) => list ?? []);
}

/** True if the node is in the config.yaml of the command, or in the file that a node of the shard has loaded. */
function isConfiguredPeer(shard: Shard, node: string): boolean {
  return shard.replicaSet.view.nodes.some(
    ({ name, status }) => name === node || status?.replication.some(({ peer }) => peer === node),
  );
}

/** Returns what the operator must do first: the node must be stopped and out of config.yaml, and all other nodes must be up. */
function findObstaclesInShard(
  shard: Shard,
  node: string,
  registrations: readonly ListedMember[],
): readonly string[] {
  const configuredNodes = shard.replicaSet.view.nodes;
  const isExpelledNode = ({ name, status }: NodeView) =>
    name === node ||
    registrations.some((member) => member.name === name || member.uuid === status?.instanceUuid);

  const stillConfigured = configuredNodes.find(isExpelledNode);
  if (stillConfigured !== undefined)
    return [`config.yaml has ${stillConfigured.name}: stop it, and remove it from the file on every host`];
  if (registrations.some((member) => member.is_running)) return ['it still replicates: stop it first'];
  return configuredNodes
    .filter(({ reach }) => reach !== 'reachable')
    .map(({ name }) => `${name} is unreachable: start it, or remove it from config.yaml, too`);
}
