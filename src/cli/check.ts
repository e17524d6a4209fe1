import { systemClock } from '../base/clock.js';
import { checkAccessMode } from '../config/access-mode.js';
import { OperatorError } from '../base/errors.js';
import { warnOfOtherProject } from '../local/locks.js';
import { checkPlugins } from '../graphql/plugins.js';
import type { OwnOperation } from '../extensions/declaration.js';
import { loadProject } from '../extensions/load.js';
import { warnOfStaleTypes } from '../extensions/space-types.js';
import { warnOfMixedWrites } from '../config/sharding.js';
import { openTerminal } from '../base/terminal.js';
import { clusterChecks } from '../admin/checks/cluster-checks.js';
import {
  type ClusterFacts,
  factsByShard,
  gatherClusterFacts,
  reachableNodes,
} from '../admin/checks/cluster-facts.js';
import { type CheckFinding, renderFindings, runChecks, summarize, toJson } from '../admin/checks/findings.js';
import { healthChecks } from '../admin/checks/health-checks.js';
import { nodeConfigChecks } from '../admin/checks/node-config-checks.js';
import { optionChecks } from '../admin/checks/option-checks.js';
import { plainChecks } from '../admin/checks/plain-checks.js';
import { releaseChecks } from '../admin/checks/release-checks.js';
import { gatherSettingsFacts, settingsChecks } from '../admin/checks/settings-checks.js';
import { shardingChecks } from '../admin/checks/sharding-checks.js';
import { storageChecks } from '../admin/checks/storage-checks.js';
import { timingChecks } from '../admin/checks/timing-checks.js';
import { readCommandConfiguration } from './command-configuration.js';
import { readOrReport } from './run-command.js';

/** `employee-gateway check`: docs/monitoring.md and docs/security.md list the checks. Resolves to the exit code. */
export async function check(options: readonly string[], environmentFile?: string): Promise<number> {
  const facts = await readOrReport(async () => {
    const configuration = await readCommandConfiguration(environmentFile);
    checkAccessMode(configuration);
    const warnings = [...configuration.warnings];
    const warn = (text: string) => warnings.push(text);
    const { operations, plugins } = await loadProject(configuration.cluster, { warn });
    checkPlugins(plugins, configuration.settings);
    warnings.push(...warnOfMixedWrites(operations), ...adviseIsolation(operations));
    warnings.push(...(await warnOfStaleTypes(configuration.cluster)));
    return gatherSettingsFacts({ ...configuration, warnings });
  });
  if (facts === null) return 2;
  const findings = [...runChecks(settingsChecks, facts)];
  if (options.includes('--settings')) {
    findings.unshift(...runChecks(optionChecks, { cluster: facts.cluster, versions: [] }));
  } else {
    const [other] = await warnOfOtherProject(facts.cluster);
    if (other !== undefined) throw new OperatorError('These nodes cannot be checked', [other]);
    findings.unshift(...checkCluster(await gatherClusterFacts(facts, systemClock)));
  }
  const terminal = openTerminal(process.stdout, process.env);
  terminal.say(options.includes('--json') ? toJson(findings) : renderFindings(findings, terminal.paint));
  return summarize(findings).ok ? 0 : 1;
}

function adviseIsolation(operations: readonly OwnOperation[]): readonly string[] {
  const names = operations.flatMap(({ root, isolation, name }) =>
    root === 'Mutation' && !isolation ? name : [],
  );
  if (names.length === 0) return [];
  return [
    `The reads of ${names.join(', ')} can be outdated when the writes are applied: add "isolation: serializable" to roles_cfg["roles.records"] when all nodes have version 0.5, or "isolation: none" to keep that (docs/own-operations.md)`,
  ];
}

/** The findings of each replica set, then those of the whole cluster. */
function checkCluster(facts: ClusterFacts): readonly CheckFinding[] {
  const { isPlain, bucketCount } = facts.cluster;
  const ofEach = isPlain
    ? plainChecks
    : { ...clusterChecks, ...healthChecks, ...nodeConfigChecks, ...storageChecks };
  const ofAll = isPlain ? shardingChecks : { ...shardingChecks, ...releaseChecks, ...timingChecks };
  const ofShards = [...factsByShard(facts)].flatMap(([shard, own]) =>
    runChecks(ofEach, own).map((finding) => (bucketCount === null ? finding : { shard, ...finding })),
  );
  const versions = reachableNodes(facts).map(({ status }) => status.version);
  return [
    ...ofShards,
    ...runChecks(ofAll, facts),
    ...runChecks(optionChecks, { cluster: facts.cluster, versions }),
  ];
}
