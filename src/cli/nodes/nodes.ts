import { OperatorError } from '../../base/errors.js';
import { expelFrom } from '../../admin/nodes/expel.js';
import { transferToAny } from '../../admin/nodes/transfer-to-any.js';
import { waitForReplication } from '../../admin/nodes/wait.js';
import { unlistedMembersOf } from '../../replicaset/members.js';
import { firstShard, type Shard, type Shards } from '../../shards/shards.js';
import { valueOf, type Arguments } from '../command.js';
import { asGateway, asOperator } from '../admin-connection.js';
import { timeoutMsOf } from './timeout.js';

/** `employee-gateway transfer`. Resolves to the exit code. */
export const transfer = (signal: AbortSignal, args: Arguments): Promise<number> =>
  asGateway(signal, args, async ({ shards, terminal }) => {
    const [[to], from] = [args.operands, valueOf(args, '--from')];
    if (to !== undefined && from !== undefined)
      throw new OperatorError('Too many nodes', ['give either NODE or --from NODE']);
    const shard = shardOf(to ?? from, shards);
    const before = shard.replicaSet.view.leader;
    const candidates = to === undefined ? namesIn(shard).filter((name) => name !== (from ?? before)) : [to];
    const leader = await transferToAny(shard, candidates, {
      timeoutMs: timeoutMsOf(args, 'transfer'),
      signal,
    });
    terminal.say(`${leader} ${leader === before ? 'already' : 'now'} leads ${shard.name}`);
    return 0;
  });

/** `employee-gateway wait`. Resolves to the exit code. */
export const wait = (signal: AbortSignal, args: Arguments): Promise<number> =>
  asGateway(signal, args, async ({ shards, terminal }) => {
    const timeoutMs = timeoutMsOf(args, 'wait');
    await terminal.during('Waiting for the nodes', waitForReplication(shards, { timeoutMs, signal }));
    for (const { name, replicaSet } of shards.all)
      terminal.say(`${replicaSet.view.leader} leads ${name}, and all of its nodes replicate`);
    return 0;
  });

/** `employee-gateway expel`. Resolves to the exit code. */
export const expel = (signal: AbortSignal, args: Arguments): Promise<number> =>
  asOperator(signal, args, async ({ shards: { all }, nodes, configuration, terminal }) => {
    const [[node = ''], only] = [args.operands, valueOf(args, '--shard')];
    const [shards, isId] = [all.filter(({ name }) => name === (only ?? name)), /^\d+$/.test(node)];
    if (shards.length === 0 || (isId && shards.length > 1))
      throw new OperatorError(`Cannot expel ${node}`, [
        `give --shard with one of ${all.map(({ name }) => name).join(', ')}`,
      ]);
    const expulsion = {
      node,
      hash: configuration.cluster.declaration.hash,
      timeoutMs: timeoutMsOf(args, 'expel'),
    };
    for (const shard of shards) {
      if (!(await expelFrom(nodes, shard, expulsion))) continue;
      terminal.say(`Expelled ${node} from ${shard.name}. Empty its data directory before it starts again`);
      return 0;
    }
    // The name can be mistyped; and Tarantool 2.6 knows only the names of its config.yaml.
    const hints = shards.flatMap(({ name: shard, replicaSet }) =>
      unlistedMembersOf(replicaSet.view).map(
        ({ id, name }) => `for ${name ?? 'the member without a name'}, run expel ${id} --shard ${shard}`,
      ),
    );
    if (hints.length > 0) throw new OperatorError(`No member is known as ${node}`, hints);
    terminal.say(`${node} is not a member: nothing was changed`);
    return 0;
  });

const namesIn = ({ replicaSet }: Shard): readonly string[] => replicaSet.view.nodes.map(({ name }) => name);

/** @throws OperatorError */
function shardOf(node: string | undefined, shards: Shards): Shard {
  if (node === undefined && shards.all.length === 1) return firstShard(shards);
  const shard = shards.all.find((each) => namesIn(each).some((name) => name === node));
  if (shard !== undefined) return shard;
  throw new OperatorError(
    node === undefined ? 'There are several shards' : `config.yaml has no node ${node}`,
    [`name one of ${shards.all.flatMap(namesIn).join(', ')}`],
  );
}
