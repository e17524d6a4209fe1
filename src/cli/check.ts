import { systemClock } from '../clock.js';
import { checkAccessMode } from '../config/access-mode.js';
import { readConfiguration } from '../config/configuration.js';
import { loadOperations } from '../operations/load.js';
import { openTerminal } from '../terminal.js';
import { clusterChecks } from './checks/cluster-checks.js';
import { gatherClusterFacts } from './checks/cluster-facts.js';
import { renderFindings, runChecks, summarize, toJson } from './checks/findings.js';
import { nodeConfigChecks } from './checks/node-config-checks.js';
import { plainChecks } from './checks/plain-checks.js';
import { gatherSettingsFacts, settingsChecks } from './checks/settings-checks.js';
import { timingChecks } from './checks/timing-checks.js';
import { readEnvironment } from './environment-file.js';
import { readOrReport } from './run-command.js';

/** `employee-gateway check`: docs/operations.md and docs/security.md list the checks. Resolves to the exit code. */
export async function check(options: readonly string[], environmentFile?: string): Promise<number> {
  const facts = await readOrReport(async () => {
    const configuration = await readConfiguration(await readEnvironment(environmentFile));
    checkAccessMode(configuration);
    await loadOperations(configuration.cluster);
    return gatherSettingsFacts(configuration);
  });
  if (facts === null) return 2;
  const findings = [...runChecks(settingsChecks, facts)];
  if (!options.includes('--settings')) {
    const clusterFacts = await gatherClusterFacts(facts, systemClock);
    const checks = facts.cluster.isPlain
      ? plainChecks
      : { ...clusterChecks, ...nodeConfigChecks, ...timingChecks };
    findings.unshift(...runChecks(checks, clusterFacts));
  }
  const terminal = openTerminal(process.stdout, process.env);
  terminal.say(options.includes('--json') ? toJson(findings) : renderFindings(findings, terminal.paint));
  return summarize(findings).ok ? 0 : 1;
}
