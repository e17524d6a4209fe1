import { systemClock, timeoutSignal } from '../base/clock.js';
import type { Configuration } from '../config/configuration.js';
import { silentLog } from '../observability/log.js';
import { nodeOpenerOf } from '../select-only/plain-node.js';
import { memberIdOf, unlistedMembersOf } from '../replicaset/members.js';
import { explainNotWritable, type ReplicaSetView } from '../replicaset/view.js';
import { type BucketReport, reportBuckets } from '../shards/bucket-report.js';
import { waitForViews } from '../shards/observed-shards.js';
import { OpenShards } from '../shards/open-shards.js';
import { openTerminal, type Paint } from '../base/terminal.js';
import { renderBuckets } from './buckets-text.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { renderSummaryLine, renderTopology } from './topology-text.js';

/** Healthy nodes respond in milliseconds; a frozen one is detected after a second. */
const timeoutMs = 2_000;

const isComplete = ({ state, nodes }: ReplicaSetView) =>
  state === 'led' && nodes.every(({ reach }) => reach !== 'unknown');

/** `employee-gateway topology`: queries the nodes directly. Resolves to the exit code. */
export async function topology(
  signal: AbortSignal,
  options: readonly string[],
  environmentFile?: string,
): Promise<number> {
  const configuration = await readCommandConfiguration(environmentFile);
  printWarnings(configuration);
  const shards = await readViews(configuration, signal);
  const { bucketCount } = configuration.cluster;
  const report = bucketCount === null ? null : reportBuckets(bucketCount, shards);
  const terminal = openTerminal(process.stdout, process.env);
  terminal.say(options.includes('--json') ? toJson(shards, report) : toText(shards, report, terminal.paint));
  return shards.every(({ view }) => explainNotWritable(view) === null) ? 0 : 1;
}

type ShardViews = readonly { readonly name: string; readonly view: ReplicaSetView }[];

async function readViews(
  { settings, cluster, login }: Configuration,
  signal: AbortSignal,
): Promise<ShardViews> {
  const shards = new OpenShards({
    ...settings,
    ...login,
    cluster,
    createNodeOpener: () => nodeOpenerOf(cluster),
    clock: systemClock,
    log: silentLog,
  });
  try {
    shards.start();
    await waitForViews(shards, isComplete, timeoutSignal(timeoutMs, signal)).catch(() => {});
  } finally {
    await shards.stop();
  }
  return shards.all.map(({ name, replicaSet: { view } }) => ({ name, view }));
}

function toText(shards: ShardViews, report: BucketReport | null, paint: Paint): string {
  const allNodes = shards.flatMap(({ view }) => view.nodes);
  return [
    ...shards.flatMap(({ name, view }) => [
      renderTopology(name, view, paint),
      renderSummaryLine(view, paint, { allNodes }),
    ]),
    ...(report === null ? [] : [renderBuckets(report, paint)]),
  ].join('\n\n');
}

function toJson(views: ShardViews, report: BucketReport | null): string {
  const shards = views.map(({ name, view }) => ({
    name,
    ...view,
    nodes: view.nodes.map((node) => ({ id: memberIdOf(node, view) ?? null, ...node })),
    unlistedMembers: unlistedMembersOf(view),
  }));
  if (report === null) return JSON.stringify(shards[0], null, 2);
  const { count, toMove, isMoving, missing, duplicated } = report;
  const buckets = { count, toMove, isMoving, missing: missing.toString(), duplicated: duplicated.toString() };
  return JSON.stringify({ shards, buckets }, null, 2);
}
