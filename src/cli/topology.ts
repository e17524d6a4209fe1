import { ClusterConnection, hasPolledAllNodes } from '../admin/cluster-connection.js';
import { openTerminal, type Paint } from '../base/terminal.js';
import type { Configuration } from '../config/configuration.js';
import type { LocateMessage } from '../config/message-locations.js';
import { findMemberId, findUnlistedMembers } from '../replicaset/members.js';
import { explainNotWritable, type ReplicaSetView } from '../replicaset/view.js';
import { type BucketReport, reportBuckets } from '../shards/bucket-report.js';
import { renderBuckets } from './buckets-text.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';
import type { Shutdown } from './run-command.js';
import { renderSummaryLine } from './topology-summary.js';
import { renderTopology } from './topology-text.js';
import { readMessageLocator } from './problem-locations.js';
import { findLeaderStatus } from '../shards/observed-shards.js';

/** The observed state of one replica set. A cluster without sharding is a single shard. */
interface ShardView {
  readonly name: string;
  readonly view: ReplicaSetView;
}

/** Healthy nodes respond in milliseconds; a frozen node is detected after a second. */
const timeoutMs = 2_000;

/** `employee-gateway topology`: asks the nodes, not a gateway, for their state. Fails unless each replica set accepts writes. */
export async function runTopologyCommand(
  args: CommandArguments,
  { signal }: Pick<Shutdown, 'signal'>,
): Promise<number> {
  const configuration = await readCommandConfiguration(args.environmentFile);
  printWarnings(configuration);

  const shards = await observeShards(configuration, signal);
  // Without sharding there are no buckets.
  const { bucketCount } = configuration.cluster;
  const bucketReport = bucketCount === null ? null : reportBuckets(bucketCount, shards);

  const statuses = shards.flatMap(({ view }) => findLeaderStatus(view) ?? []);
  const locate = await readMessageLocator(configuration.cluster, statuses);

  const terminal = openTerminal(process.stdout, process.env);
  terminal.say(
    args.has('--json')
      ? renderJson(shards, bucketReport)
      : renderText(
          shards.map((shard) => locateProblems(shard, locate)),
          bucketReport,
          terminal.paint,
        ),
  );

  const isWritable = shards.every(({ view }) => explainNotWritable(view) === null);
  return isWritable ? exitCodes.success : exitCodes.failure;
}

/** Polls until each replica set has a leader and all nodes are known, or until the timeout. */
async function observeShards(
  configuration: Configuration,
  signal: AbortSignal,
): Promise<readonly ShardView[]> {
  const connection = new ClusterConnection(configuration);
  await connection.runConnected(() => connection.waitUntil(isSettled, { timeoutMs, signal }));
  return connection.shards.all.map(({ name, replicaSet }) => ({ name, view: replicaSet.view }));
}

/** True if the replica set has a writable leader (`led`), and each node is known to be reachable or unreachable. */
function isSettled(view: ReplicaSetView): boolean {
  return view.state === 'led' && hasPolledAllNodes(view);
}

/** Returns a shard for display, in which the paths of problems have their lines. */
function locateProblems({ name, view }: ShardView, locate: LocateMessage): ShardView {
  const declarationProblems = view.declarationProblems?.map((problem) => ({
    ...problem,
    path: locate(problem.path),
  }));
  return { name, view: { ...view, declarationProblems } };
}

function renderText(shards: readonly ShardView[], bucketReport: BucketReport | null, paint: Paint): string {
  const allNodes = shards.flatMap(({ view }) => view.nodes);
  const paragraphs = shards.flatMap(({ name, view }) => [
    renderTopology(name, view, paint),
    renderSummaryLine(view, paint, { allNodes }),
  ]);
  if (bucketReport !== null) paragraphs.push(renderBuckets(bucketReport, paint));
  return paragraphs.join('\n\n');
}

/** Without sharding, the JSON is the only replica set. With sharding, it is `{ shards, buckets }`. */
function renderJson(views: readonly ShardView[], bucketReport: BucketReport | null): string {
  const shards = views.map(({ name, view }) => ({
    name,
    ...view,
    nodes: view.nodes.map((node) => ({ id: findMemberId(node, view) ?? null, ...node })),
    unlistedMembers: findUnlistedMembers(view),
  }));
  if (bucketReport === null) return JSON.stringify(shards[0], null, 2);

  const { count, toMove, isMoving, missing, duplicated } = bucketReport;
  // `missing` and `duplicated` are sets of buckets, which print as ranges such as `1-100`.
  const buckets = { count, toMove, isMoving, missing: missing.toString(), duplicated: duplicated.toString() };
  return JSON.stringify({ shards, buckets }, null, 2);
}
