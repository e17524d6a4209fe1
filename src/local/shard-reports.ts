/*
 * Reports the state of a local cluster on the terminal. Each shard is one replica set, and its view is the last known state of its
 * nodes. A sharded cluster distributes its rows in `bucketCount` buckets; without sharding, `bucketCount` is null.
 */
import { describeTimeout, type WaitMeasurement } from '../admin/waits.js';
import { readFileSync } from 'node:fs';
import { OperatorError } from '../base/errors.js';
import { decodeText } from '../base/text-file.js';
import { explainNotWritable, type ReplicaSetView } from '../replicaset/view.js';
import { countServedBuckets, type ObservedShards, findLeaderStatus } from '../shards/observed-shards.js';
import { attachToShards } from '../shards/shards.js';
import type { ReportedDeclarationProblem } from '../tarantool/node-status.js';
import type { Terminal } from '../base/terminal.js';
import { describeDeclarationProblems, describeLeadershipChange, type NamedShardView } from './messages.js';
import { createMessageLocator } from '../config/message-locations.js';

/** Returns the name of a shard for the output; null without sharding, where the only replica set needs no name. */
const getDisplayName = ({ bucketCount }: ObservedShards, name: string): string | null =>
  bucketCount === null ? null : name;

export const prefixWithShard = (shard: string | null, text: string): string =>
  shard === null ? text : `${shard}: ${text}`;

export const listShardViews = (shards: ObservedShards): readonly NamedShardView[] =>
  shards.all.map(({ name, replicaSet }) => ({ ...replicaSet.view, shard: getDisplayName(shards, name) }));

interface ConfigPaths {
  readonly configPath: string;
  /** The copy that the nodes read; null if they read config.yaml itself, which can have been edited since. */
  readonly appliedPath: string | null;
}

/**
 * Prints each change of leadership. Also prints, now and whenever they change, the problems that keep the spaces from being as
 * config.yaml declares them, and the errors of the nodes' background jobs. Returns a function that stops the reports.
 */
export function reportShards(
  shards: ObservedShards,
  { terminal, ...paths }: { terminal: Terminal } & ConfigPaths,
): () => void {
  return attachToShards(shards, ({ name, replicaSet }) => {
    const print = (text: string) => terminal.say(prefixWithShard(getDisplayName(shards, name), text));

    // A view keeps the same array while its problems are unchanged, and has undefined if there are no problems.
    let printedProblems: ReplicaSetView['declarationProblems'];
    function printChangedProblems({ declarationProblems }: ReplicaSetView): void {
      if (declarationProblems === printedProblems) return;
      printedProblems = declarationProblems;
      const text = describeServedProblems(declarationProblems ?? [], paths);
      const color = declarationProblems === undefined ? 'green' : 'yellow';
      print(terminal.paint(color, text));
    }

    const printNewFailures = createFailurePrinter((text) => print(terminal.paint('yellow', text)));
    function printNews(view: ReplicaSetView): void {
      printChangedProblems(view);
      printNewFailures(view);
    }

    printNews(replicaSet.view);
    // An idle gateway polls the nodes less often. An ordinary listener would keep the polls at their full rate; a background
    // listener does not.
    const options = { isBackground: true };
    const stopProblemReports = replicaSet.onView(printNews, options);
    const stopLeadershipReports = replicaSet.onLeadership(
      (event) => print(describeLeadershipChange(event, replicaSet.history)),
      options,
    );
    return () => {
      stopProblemReports();
      stopLeadershipReports();
    };
  });
}

/** The nodes report on the applied configuration. After a refused save, that is not what config.yaml has. */
function describeServedProblems(
  problems: readonly ReportedDeclarationProblem[],
  { configPath, appliedPath }: ConfigPaths,
): string {
  if (appliedPath === null) return describeDeclarationProblems(problems, configPath);

  const appliedText = readTextOrEmpty(appliedPath);
  const isApplied = appliedText === readTextOrEmpty(configPath);
  const locate = createMessageLocator(appliedText);
  const located = problems.map((problem) => ({ ...problem, path: locate(problem.path) }));
  return describeDeclarationProblems(
    located,
    isApplied ? configPath : `the last good version of ${configPath}`,
  );
}

/** Reads synchronously, so that reports keep their order. */
function readTextOrEmpty(path: string): string {
  try {
    return decodeText(readFileSync(path));
  } catch {
    return '';
  }
}

/**
 * Returns a function that prints the first failure of each background job of a node, such as the job that runs the migrations. Later
 * failures are not printed, because the node retries a failed job several times a second.
 */
function createFailurePrinter(print: (text: string) => void): (view: ReplicaSetView) => void {
  const reportedJobs = new Set<string>();
  return ({ nodes }) => {
    for (const { name, status } of nodes) {
      for (const { fiber, message } of status?.fiberFailures ?? []) {
        const job = `${name} ${fiber}`;
        if (reportedJobs.has(job)) continue;
        reportedJobs.add(job);
        print(`A background job of ${name} has failed: ${message} (see its node.log)`);
      }
    }
  };
}

/** Builds the error for a start in which all nodes run, but the cluster does not become ready in time. */
export function createStartTimeoutError(
  shards: ObservedShards,
  wait: WaitMeasurement,
  dataDir: string,
): OperatorError {
  const views = listShardViews(shards);
  const reasons = views.map(explainUnreadyShard).filter((reason) => reason !== null);
  if (reasons.length === 0) reasons.push(explainUnreadyCluster(shards));

  const nodeProblems = views
    .flatMap((view) => view.nodes)
    .filter(({ problem }) => problem !== null)
    .map(({ name, problem }) => `${name}: ${problem}`);

  return new OperatorError(`The cluster is not ready after ${describeTimeout(wait)}`, [
    ...reasons,
    ...nodeProblems,
    `see the logs of the nodes: ${dataDir}/<node>/node.log`,
  ]);
}

/** Returns why a shard has no writable leader, or what its leader is still preparing; null if the shard looks ready. */
function explainUnreadyShard(view: NamedShardView): string | null {
  const reason = explainNotWritable(view) ?? findLeaderStatus(view)?.buckets?.preparing;
  return reason == null ? null : prefixWithShard(view.shard, reason);
}

/** Returns why the cluster is not ready, although each of its shards looks ready. */
function explainUnreadyCluster(shards: ObservedShards): string {
  const servedBuckets = countServedBuckets(shards);
  if (shards.bucketCount !== null && servedBuckets < shards.bucketCount) {
    return `the shards have ${servedBuckets} of ${shards.bucketCount} buckets: if a replica set was removed from config.yaml, add it again`;
  }
  return 'the leader is writable, but does not respond to the gateway';
}
