import { expelFromShard } from '../../admin/nodes/expel.js';
import { transferToAny } from '../../admin/nodes/transfer-to-any.js';
import { waitForReplication } from '../../admin/nodes/wait.js';
import { OperatorError } from '../../base/errors.js';
import { showReportedProgress } from '../../base/terminal.js';
import { findUnlistedMembers } from '../../replicaset/members.js';
import { findLeaderStatus } from '../../shards/observed-shards.js';
import { getFirstShard, listNodeNames, type Shard, type Shards } from '../../shards/shards.js';
import { runAsOperator, runOnCluster } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { parseTimeoutMs } from './timeout.js';

/* The commands for the maintenance of nodes. A cluster without sharding is a single shard. */

/** `employee-gateway transfer`: moves the leadership of a replica set to a node, or away from a node. */
export function runTransferCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnCluster(args, { signal }, async ({ connection, terminal }) => {
    const [toNode] = args.operands;
    const fromNode = args.getValue('--from');
    if (toNode !== undefined && fromNode !== undefined)
      throw new OperatorError('Too many nodes', ['give either NODE or --from NODE']);

    const shard = findShardByNode(toNode ?? fromNode, connection.shards);
    const formerLeader = shard.replicaSet.view.leader;
    const excludedNode = fromNode ?? formerLeader;
    const otherNodes = listNodeNames(shard).filter((name) => name !== excludedNode);
    const candidates = toNode === undefined ? otherNodes : [toNode];

    const timeoutMs = parseTimeoutMs(args, 'transfer');
    const leader = await transferToAny(shard, candidates, { timeoutMs, signal });
    terminal.say(`${leader} ${leader === formerLeader ? 'already' : 'now'} leads ${shard.name}`);
    return exitCodes.success;
  });
}

/** `employee-gateway wait`: waits until each replica set has a leader, and all nodes replicate. */
export function runWaitCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnCluster(args, { signal }, async ({ connection, terminal }) => {
    const { shards } = connection;
    const timeoutMs = parseTimeoutMs(args, 'wait');
    const followsProgress = !args.has('--timeout');
    await showReportedProgress(terminal, 'Waiting for the nodes', (onProgress) =>
      waitForReplication(shards, { timeoutMs, signal, followsProgress, onProgress }),
    );

    for (const { name, replicaSet } of shards.all) {
      const { view } = replicaSet;
      terminal.say(`${view.leader} leads ${name}, and all of its nodes replicate`);
      if (findLeaderStatus(view)?.declaration?.isPreparing === true)
        terminal.say(`${view.leader} is still changing its spaces: employee-gateway release waits for that`);
    }
    return exitCodes.success;
  });
}

/** `employee-gateway expel`: removes a node, given by its name or id, from the members that count for the quorum. */
export function runExpelCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runAsOperator(args, { signal }, async ({ connection, nodes, terminal }) => {
    const [node = ''] = args.operands;
    const shards = selectShardsToSearch(connection.shards, { node, shardName: args.getValue('--shard') });
    const timeoutMs = parseTimeoutMs(args, 'expel');

    for (const shard of shards) {
      const isExpelled = await expelFromShard(nodes, shard, { node, timeoutMs });
      if (isExpelled) {
        terminal.say(`Expelled ${node} from ${shard.name}. Empty its data directory before it starts again`);
        return exitCodes.success;
      }
    }

    // The node can still be a member: its name can be mistyped, and Tarantool 2.6 knows only the names in its config.yaml.
    const suggestions = shards.flatMap(suggestExpulsions);
    if (suggestions.length > 0) throw new OperatorError(`No member is known as ${node}`, suggestions);
    terminal.say(`${node} is not a member: nothing was changed`);
    return exitCodes.success;
  });
}

/** @throws OperatorError if the shard is unknown, or if the node is ambiguous: an id is unique only within a replica set */
function selectShardsToSearch(
  { all: allShards }: Shards,
  { node, shardName }: { readonly node: string; readonly shardName: string | undefined },
): readonly Shard[] {
  const selected = shardName === undefined ? allShards : allShards.filter(({ name }) => name === shardName);
  const isId = /^\d+$/.test(node);
  const isAmbiguous = isId && selected.length > 1;
  if (selected.length > 0 && !isAmbiguous) return selected;

  const shardNames = allShards.map(({ name }) => name).join(', ');
  throw new OperatorError(`Cannot expel ${node}`, [`give --shard with one of ${shardNames}`]);
}

/** Returns the command to run for each member of the shard that config.yaml does not list. */
function suggestExpulsions(shard: Shard): readonly string[] {
  return findUnlistedMembers(shard.replicaSet.view).map(
    ({ id, name }) => `for ${name ?? 'the member without a name'}, run expel ${id} --shard ${shard.name}`,
  );
}

/**
 * Returns the shard that has the node. Without a node, returns the only shard.
 * @throws OperatorError
 */
function findShardByNode(node: string | undefined, shards: Shards): Shard {
  const advice = `name one of ${shards.all.flatMap(listNodeNames).join(', ')}`;
  if (node === undefined) {
    if (shards.all.length === 1) return getFirstShard(shards);
    throw new OperatorError('There are several shards', [advice]);
  }

  const shard = shards.all.find((candidate) => listNodeNames(candidate).includes(node));
  if (shard === undefined) throw new OperatorError(`config.yaml has no node ${node}`, [advice]);
  return shard;
}
