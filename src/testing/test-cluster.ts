import { timeoutSignal } from '../base/clock.js';
import { messageOf, OperatorError } from '../base/errors.js';
import type { LocalNodes } from '../local/local-nodes.js';
import { consoleSocket, nodeDirectory } from '../node-setup/node-command.js';
import { evaluate, evaluateIn } from '../local/node-console.js';
import { prepareStepCall, type StepCall } from '../admin/steps/step-protocol.js';
import { type ReplicaSetObserver, waitForView } from '../replicaset/replica-set.js';
import { explainNotWritable, isSetUp, type ReplicaSetView } from '../replicaset/view.js';
import { type ObservedShards, statusOfLeader } from '../shards/observed-shards.js';

/** An election takes a second, on a busy machine several. */
const timeoutMs = 30_000;

/** The copies are in a space, so that every leader has them, and no value is decoded. Outcomes of writes are rows like all others. */
const prelude = `
local leadership, COPIES = require('replicaset.leadership'), 'records.test_rows'
local is_kept = {[COPIES] = true, election_terms = true, _bucket = true, ['records.changes'] = true, ['records.handovers'] = true}
local spaces = box.space._space:pairs({512}, {iterator = 'GE'}):map(function(row) return box.space[row.id] end)
    :filter(function(space) return space.index[0] ~= nil and not is_kept[space.name] end):totable()
local function each(rows, change)
    for first = 1, #rows, 1000 do
        box.begin()
        for i = first, math.min(first + 999, #rows) do change(rows[i]) end
        leadership.commit()
    end
end`;

const save = `
local copies = require('records.storage.internal_spaces').create(COPIES)
copies:create_index('id', {parts = {{1, 'unsigned'}, {2, 'unsigned'}}})
local count = 0
for _, space in ipairs({box.space._sequence_data, box.space._schema, unpack(spaces)}) do
    each(space:select(), function(row)
        count = count + 1
        copies:insert(box.tuple.new(row):update({{'!', 1, count}, {'!', 1, space.id}}))
    end)
end`;

const restore = `
local function saved(space)
    return box.space[COPIES]:pairs({space.id}):map(function(copy) return box.tuple.new(copy):update({{'#', 1, 2}}) end):totable()
end
for _, space in ipairs(spaces) do
    local key = require('key_def').new(space.index[0].parts)
    each(space:select(), function(row) space:delete(key:extract_key(row)) end)
end
for _, space in ipairs(spaces) do
    each(saved(space), function(row) space:replace(row) end)
end
each(box.space._sequence:select(), function(row) box.sequence[row.name]:reset() end)
each(saved(box.space._sequence_data), function(row) box.sequence[box.space._sequence:get(row[1]).name]:set(row[2]) end)
-- The ids of removed rows, which are not generated.
each(saved(box.space._schema), function(row) return row[1]:endswith('_sequence') and box.space._schema:replace(row) end)`;

/** What tests do to the nodes. Call one method at a time. All reject with OperatorError. */
export class TestCluster {
  constructor(
    private readonly nodes: LocalNodes,
    private readonly shards: ObservedShards,
    private readonly dataDir: string,
  ) {}

  /** Waits for the migrations, and copies the rows for `reset`. */
  async save(): Promise<void> {
    // No shard is copied while another can still send buckets.
    for (const { replicaSet } of this.shards.all) await this.#waitForNodes(replicaSet);
    await this.#runOnLeaders(save);
  }

  reset(): Promise<void> {
    return this.#runOnLeaders(restore);
  }

  async killLeader(shard: string | undefined): Promise<string> {
    const { all } = this.shards;
    const { replicaSet } = all.find(({ name }) => name === (shard ?? name)) ?? {};
    if (replicaSet === undefined)
      throw new OperatorError(`Unknown shard ${shard}`, [`use ${all.map(({ name }) => name).join(', ')}`]);
    if (replicaSet.view.nodes.length < 3)
      throw new OperatorError('Cannot kill the leader', ['a failover needs a replica set of three nodes']);
    const killed = await this.#waitForNodes(replicaSet);
    this.nodes.process(killed)?.signal('SIGKILL');
    try {
      await this.#waitFor(replicaSet, ({ leader }) => leader !== null && leader !== killed);
    } finally {
      await this.nodes.process(killed)?.exited;
      await this.nodes.start([killed]);
    }
    await this.#waitForNodes(replicaSet);
    return killed;
  }

  /** Resolves when all nodes have the changes: a test can read from any. */
  async #runOnLeaders(code: string): Promise<void> {
    const hex = Buffer.from(prelude + code).toString('hex');
    const line = `local ok, err = pcall(loadstring(('${hex}'):fromhex(), 'reset')) box.rollback() return ok and 'finished' or tostring(err)`;
    for (const { replicaSet } of this.shards.all) {
      const leader = await this.#waitForNodes(replicaSet);
      const signal = timeoutSignal(timeoutMs);
      const runStep = async <Result>(node: string, call: StepCall<Result>): Promise<Result> => {
        const output = await evaluateIn(this.dataDir)(node, call.expression, signal);
        return call.parseOutput(node, output);
      };
      const waitForSchema = () => runStep(leader, prepareStepCall('release.wait_for_schema'));
      await waitForSchema().catch(async (error: unknown) => {
        // A migration that fails is only in the log.
        throw new OperatorError(
          `${messageOf(error)}\n${await this.nodes.process(leader)?.lastLogLines()}`,
          [],
        );
      });
      const path = consoleSocket(nodeDirectory(this.dataDir, leader));
      const output = await evaluate(line, { path, signal });
      if (!/^- finished$/m.test(output))
        throw new OperatorError(`${leader} cannot reset its rows`, [
          output.replace(/^[^]*?---\n- |\n\.\.\.\n$/g, ''),
        ]);
      const position = await waitForSchema();
      for (const { name } of replicaSet.view.nodes)
        await runStep(name, prepareStepCall('release.wait_for_position', position));
    }
  }

  /** Resolves to the leader when the current processes of all nodes follow it, and it has its share of the buckets. */
  async #waitForNodes(replicaSet: ReplicaSetObserver): Promise<string> {
    const view = await this.#waitFor(replicaSet, (current) => {
      const { leader, nodes } = current;
      const follows = ({ name, status }: (typeof nodes)[number]) =>
        status?.pid === this.nodes.pids.get(name) &&
        (name === leader ||
          status?.replication.some(({ peer, upstream }) => peer === leader && upstream?.status === 'follow'));
      return (
        leader !== null && nodes.every((node) => isSetUp(node) && follows(node)) && hasItsBuckets(current)
      );
    });
    return view.leader ?? '';
  }

  #waitFor(replicaSet: ReplicaSetObserver, condition: (view: ReplicaSetView) => boolean) {
    return waitForView(replicaSet, condition, timeoutSignal(timeoutMs)).catch(() => {
      throw new OperatorError(`The nodes are not ready after ${timeoutMs / 1000} s`, [
        explainNotWritable(replicaSet.view) ?? 'a node does not follow the leader, or buckets still move',
      ]);
    });
  }
}

function hasItsBuckets(view: ReplicaSetView): boolean {
  const buckets = statusOfLeader(view)?.buckets;
  if (buckets === undefined) return true;
  const { active, target, sending, receiving, garbage } = buckets;
  return active === target && sending + receiving + garbage === 0;
}
