import { z } from 'zod';
import { OperatorError } from '../../base/errors.js';
import { nodesOf, type ObservedShards } from '../../shards/observed-shards.js';
import { parseAs } from '../../tarantool/node-status.js';
import type { NodeSteps } from '../node-steps.js';
import { waitForReplication } from './wait.js';

type Shard = ObservedShards['all'][number];

const memberList = z.array(
  z.object({ id: z.number(), uuid: z.string(), name: z.string().nullish(), is_running: z.boolean() }),
);
type Member = z.output<typeof memberList>[number];

interface Expulsion {
  /** A name or an id. */
  readonly node: string;
  /** Of the declaration in the config.yaml of the command. */
  readonly hash: string;
  readonly timeoutMs: number;
}

/** Removes a stopped node that config.yaml no longer has. Resolves to false if the shard does not know it. Rejects like `NodeSteps`. */
export async function expelFrom(steps: NodeSteps, shard: Shard, expulsion: Expulsion): Promise<boolean> {
  const { node, timeoutMs } = expulsion;
  const nodes = steps.withTimeout(timeoutMs);
  const found = (await listMembers(nodes, shard)).filter(({ id, name }) => [String(id), name].includes(node));
  // A node that has never joined is only in the files that the others have loaded.
  const isPeer = shard.replicaSet.view.nodes.some(
    ({ name, status }) => name === node || status?.replication.some(({ peer }) => peer === node),
  );
  if (found.length === 0 && !isPeer) return false;
  const obstacles = [...obstaclesIn(shard, node, found), ...obstaclesToReload(nodes.shards, expulsion.hash)];
  if (obstacles.length > 0) throw new OperatorError(`Cannot expel ${node}`, obstacles);
  // Without a leader, the nodes must not load a file with a smaller quorum.
  await nodes.onLeader(shard, 'members.list');

  // The nodes of other shards connect to it, too.
  for (const { name } of nodesOf(nodes.shards)) await nodes.whileReachable(name, 'release.reload');
  await waitForReplication({ all: [shard] }, { timeoutMs, signal: nodes.signal });
  const [uuid, giveUpAt] = [found[0]?.uuid, performance.now() + timeoutMs];
  // A leader of version 0.5 deletes the row asynchronously, so the next leader can still have it.
  while ((await listMembers(nodes, shard)).some((member) => member.uuid === uuid)) {
    if (performance.now() > giveUpAt)
      throw new OperatorError(`Some nodes still count ${node}`, ['repeat the command']);
    await nodes.onLeader(shard, 'members.expel', uuid);
    await nodes.pause();
  }
  return true;
}

/** Each member once for each reachable node that knows it. */
async function listMembers(nodes: NodeSteps, { name: shard, replicaSet }: Shard): Promise<readonly Member[]> {
  const lists = await Promise.all(
    replicaSet.view.nodes.map(({ name }) => nodes.onNode(name, 'members.list')),
  );
  if (lists.every((list) => list === undefined))
    throw new OperatorError(`No node of ${shard} is reachable`, ['see NoLeader in docs/runbook.md']);
  return lists.flatMap((list) => parseAs(memberList, list ?? [], 'a list of members'));
}

function obstaclesIn(
  { replicaSet: { view } }: Shard,
  node: string,
  found: readonly Member[],
): readonly string[] {
  const listed = view.nodes.find(
    ({ name, status }) =>
      name === node || found.some((each) => each.name === name || each.uuid === status?.instanceUuid),
  );
  if (listed !== undefined)
    return [`config.yaml has ${listed.name}: stop it, and remove it from the file on every host`];
  if (found.some((each) => each.is_running)) return ['it still replicates: stop it first'];
  return view.nodes
    .filter(({ reach }) => reach !== 'reachable')
    .map(({ name }) => `${name} is unreachable: start it, or remove it from config.yaml, too`);
}

/** A reload would apply changed spaces without the checks of a release. */
const obstaclesToReload = (shards: ObservedShards, hash: string): readonly string[] =>
  nodesOf(shards)
    .filter(({ status }) => status !== null && status.declaration?.hash !== hash)
    .map(({ name }) => `${name} has other spaces than config.yaml: first run employee-gateway release`);
