import { OperatorError } from '../base/errors.js';
import { explainNotWritable, type ReplicaSetView } from '../replicaset/view.js';
import { countServedBuckets, type ObservedShards, statusOfLeader } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import type { Terminal } from '../base/terminal.js';
import { describeDeclarationProblems, describeLeadershipChange, type NamedView } from './messages.js';

/** Without sharding, the output does not name the replica set. */
const shownName = ({ bucketCount }: ObservedShards, name: string): string | null =>
  bucketCount === null ? null : name;

export const aboutShard = (shard: string | null, text: string): string =>
  shard === null ? text : `${shard}: ${text}`;

export const namedViewsOf = (shards: ObservedShards): readonly NamedView[] =>
  shards.all.map(({ name, replicaSet }) => ({ ...replicaSet.view, shard: shownName(shards, name) }));

/** Prints changes of leadership, and problems of the declared spaces now and after each change. Returns a function that ends this. */
export function reportShards(
  shards: ObservedShards,
  { terminal, configPath }: { terminal: Terminal; configPath: string },
): () => void {
  return attachToShards(shards, ({ name, replicaSet }) => {
    const say = (text: string) => terminal.say(aboutShard(shownName(shards, name), text));
    let last: ReplicaSetView['declarationProblems'];
    const reportProblems = ({ declarationProblems }: ReplicaSetView): void => {
      if (declarationProblems === last) return;
      last = declarationProblems;
      const text = describeDeclarationProblems(declarationProblems ?? [], configPath);
      say(terminal.paint(declarationProblems === undefined ? 'green' : 'yellow', text));
    };
    reportProblems(replicaSet.view);
    const options = { isBackground: true };
    const stopProblems = replicaSet.onView(reportProblems, options);
    const stopLeaders = replicaSet.onLeadership(
      (event) => say(describeLeadershipChange(event, replicaSet.history)),
      options,
    );
    return () => {
      stopProblems();
      stopLeaders();
    };
  });
}

/** For a start in which all nodes run, but the spaces are not served in time. */
export function describeLateStart(shards: ObservedShards, timeoutMs: number, dataDir: string): OperatorError {
  const views = namedViewsOf(shards);
  const reasons = views.flatMap((view) => {
    const reason = explainNotWritable(view) ?? statusOfLeader(view)?.buckets?.preparing;
    return reason == null ? [] : [aboutShard(view.shard, reason)];
  });
  const nodes = views.flatMap((view) => view.nodes);
  return new OperatorError(`The cluster is not ready after ${timeoutMs / 1000} s`, [
    ...(reasons.length > 0 ? reasons : [explainSilence(shards)]),
    ...nodes.flatMap(({ name, problem }) => (problem === null ? [] : [`${name}: ${problem}`])),
    `see the logs of the nodes: ${dataDir}/<node>/node.log`,
  ]);
}

function explainSilence(shards: ObservedShards): string {
  const served = countServedBuckets(shards);
  return served < (shards.bucketCount ?? 0)
    ? `the shards have ${served} of ${shards.bucketCount} buckets: if a replica set was removed from config.yaml, add it again`
    : 'the leader is writable, but does not respond to the gateway';
}
