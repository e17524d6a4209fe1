import { clusterChecks } from '../admin/checks/cluster-checks.js';
import {
  type ClusterFacts,
  splitFactsByShard,
  gatherClusterFacts,
  listReachableNodes,
} from '../admin/checks/cluster-facts.js';
import {
  type CheckFinding,
  mergeRepeatedFindings,
  renderFindings,
  runChecks,
  summarizeFindings,
  renderFindingsAsJson,
} from '../admin/checks/findings.js';
import { healthChecks } from '../admin/checks/health-checks.js';
import { nodeConfigChecks } from '../admin/checks/node-config-checks.js';
import { optionChecks } from '../admin/checks/option-checks.js';
import { selectOnlyChecks } from '../admin/checks/select-only-checks.js';
import { releaseChecks } from '../admin/checks/release-checks.js';
import {
  type ComparisonDepth,
  type ComparisonOptions,
  compareNodes,
} from '../admin/checks/rows/compare-nodes.js';
import { rowChecks, selectOnlyFinding } from '../admin/checks/rows/row-checks.js';
import { gatherSettingsFacts, settingsChecks } from '../admin/checks/settings-checks.js';
import { shardingChecks } from '../admin/checks/sharding-checks.js';
import { storageChecks } from '../admin/checks/storage-checks.js';
import { gatherTaskFacts, taskChecks } from '../admin/checks/task-checks.js';
import { timingChecks } from '../admin/checks/timing-checks.js';
import { systemClock } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import { formatQuantity } from '../base/quantities.js';
import { openTerminal, showReportedProgress } from '../base/terminal.js';
import { checkAccessMode } from '../config/access-mode.js';
import type { Configuration } from '../config/configuration.js';
import type { LocateMessage } from '../config/message-locations.js';
import { warnOfMixedWrites } from '../config/sharding.js';
import { loadProject } from '../extensions/load.js';
import { findStaleTypesWarnings } from '../extensions/space-types.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { checkPlugins } from '../graphql/plugins.js';
import { findOtherProjectWarnings } from '../local/locks.js';
import type { CommandArguments } from './command-arguments.js';
import { readCommandConfiguration } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';
import { readOrReport } from './run-command.js';
import { readMessageLocator } from './problem-locations.js';

export const replicaSetChecks = { ...clusterChecks, ...healthChecks, ...nodeConfigChecks, ...storageChecks };
export const wholeClusterChecks = { ...shardingChecks, ...releaseChecks, ...timingChecks };

/**
 * `employee-gateway check`: gathers facts about the settings and the nodes, runs checks on these facts, and prints the findings.
 * docs/checks.md lists the checks.
 */
export async function runCheckCommand(args: CommandArguments): Promise<number> {
  const facts = await readOrReport(() => readSettingsFacts(args));
  if (facts === null) return exitCodes.invalidUsage;

  const settingsFindings = runChecks(settingsChecks, facts);
  const { clusterFindings, statuses } = args.has('--settings')
    ? { clusterFindings: runChecks(optionChecks, { cluster: facts.cluster, versions: [] }), statuses: [] }
    : await checkRunningNodes(facts, args.has('--rows') ? 'contents' : 'counts');
  const findings = [...clusterFindings, ...settingsFindings];

  const terminal = openTerminal(process.stdout, process.env);
  if (args.has('--json')) {
    terminal.say(renderFindingsAsJson(findings));
  } else {
    const locate = await readMessageLocator(facts.cluster, statuses);
    const merged = mergeRepeatedFindings(locateFindings(findings, locate), facts.cluster.spaces);
    terminal.say(renderFindings(merged, terminal.paint));
  }
  return summarizeFindings(findings).ok ? exitCodes.success : exitCodes.failure;
}

/** Reads the configuration and the project's code, and collects their warnings. Rejects with OperatorError if they are invalid. */
async function readSettingsFacts(args: CommandArguments) {
  if (args.has('--settings') && args.has('--rows'))
    throw new OperatorError('Nothing was checked', ['--rows needs the nodes: leave out --settings']);

  const configuration = await readCommandConfiguration(args.environmentFile);
  const { cluster, settings } = configuration;
  checkAccessMode(configuration);

  const warnings = [...configuration.warnings];
  const unsafeTasks: string[] = [];
  const { operations, routes, tasks, plugins } = await loadProject(cluster, {
    warn: (text) => warnings.push(text),
    reportUnsafeTask: (problem) => unsafeTasks.push(problem),
  });
  checkPlugins(plugins, settings);

  warnings.push(...warnOfMixedWrites([...operations, ...routes]));
  warnings.push(...(await findStaleTypesWarnings(cluster)));
  const settingsFacts = await gatherSettingsFacts({ ...configuration, warnings });
  const hasPublicRoutes = routes.some(({ isPublic }) => isPublic);
  return { ...settingsFacts, operations, routes, tasks, unsafeTasks, hasPublicRoutes };
}

async function checkRunningNodes(
  configuration: Configuration & { readonly tasks: readonly TaskKind[] },
  depth: ComparisonDepth,
) {
  const [warning] = await findOtherProjectWarnings(configuration.cluster);
  if (warning !== undefined) throw new OperatorError('These nodes cannot be checked', [warning]);

  const facts = await gatherClusterFacts(configuration, systemClock);
  const taskFacts = await gatherTaskFacts(configuration, facts, configuration.tasks);
  const clusterFindings = [
    ...checkEachReplicaSet(facts),
    ...(await checkRows(facts, depth)),
    ...checkWholeCluster(facts),
    ...runChecks(taskChecks, taskFacts),
  ];
  const statuses = listReachableNodes(facts).map(({ status }) => status);
  return { clusterFindings, statuses };
}

const locateFindings = (findings: readonly CheckFinding[], locate: LocateMessage): readonly CheckFinding[] =>
  findings.map((finding) => ({ ...finding, text: locate(finding.text) }));

/** Nodes without the gateway's Lua role (`isSelectOnly`) report less, and have their own checks. With sharding, a finding names its shard. */
function checkEachReplicaSet(facts: ClusterFacts): readonly CheckFinding[] {
  const checks = facts.cluster.isSelectOnly ? selectOnlyChecks : replicaSetChecks;
  return [...splitFactsByShard(facts)].flatMap(([shard, shardFacts]) =>
    nameShard(runChecks(checks, shardFacts), shard, facts),
  );
}

async function checkRows(facts: ClusterFacts, depth: ComparisonDepth): Promise<readonly CheckFinding[]> {
  if (facts.cluster.isSelectOnly) return depth === 'contents' ? [selectOnlyFinding] : [];
  if (depth === 'counts') return compareEachReplicaSet(facts, { depth });

  // The standard output can be JSON.
  const terminal = openTerminal(process.stderr, process.env);
  return showReportedProgress(terminal, 'Comparing the rows', (report) => {
    const onProgress = (space: string, count: number) =>
      report(`${formatQuantity(count, 'row')} of ${space}`);
    return compareEachReplicaSet(facts, { depth, onProgress });
  });
}

async function compareEachReplicaSet(facts: ClusterFacts, options: ComparisonOptions) {
  const comparisons = [...splitFactsByShard(facts)].map(async ([shard, shardFacts]) =>
    nameShard(runChecks(rowChecks, await compareNodes(shardFacts, options)), shard, facts),
  );
  return (await Promise.all(comparisons)).flat();
}

const nameShard = (findings: readonly CheckFinding[], shard: string, { cluster }: ClusterFacts) =>
  cluster.bucketCount === null ? findings : findings.map((finding) => ({ shard, ...finding }));

function checkWholeCluster(facts: ClusterFacts): readonly CheckFinding[] {
  const { cluster } = facts;
  const checks = cluster.isSelectOnly ? shardingChecks : wholeClusterChecks;
  const versions = listReachableNodes(facts).map(({ status }) => status.version);
  return [...runChecks(checks, facts), ...runChecks(optionChecks, { cluster, versions })];
}
