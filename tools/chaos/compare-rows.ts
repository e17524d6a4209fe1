import { gatherClusterFacts } from '../../src/admin/checks/cluster-facts.js';
import { type CheckFinding, runChecks } from '../../src/admin/checks/findings.js';
import { compareNodes } from '../../src/admin/checks/rows/compare-nodes.js';
import { rowChecks } from '../../src/admin/checks/rows/row-checks.js';
import { systemClock } from '../../src/base/clock.js';
import type { Configuration } from '../../src/config/configuration.js';
import type { Target } from './open-cluster.js';
import type { Check } from './checks/check.js';

/** Compares all rows of the nodes, as `check --rows` does. */
export async function compareRows(configuration: Configuration): Promise<readonly CheckFinding[]> {
  const facts = await gatherClusterFacts(configuration, systemClock);
  return runChecks(rowChecks, await compareNodes(facts, { depth: 'contents' }));
}

/** The comparison at the end of a run. */
export async function checkSameRows({ cluster, configuration }: Target): Promise<Check> {
  const findings = await compareRows(configuration);
  // The nodes of an operator can be older, or lack a grant. Private nodes have recovered, and must all be compared.
  const harmlessLevels = cluster.directory === null ? ['ok', 'warning'] : ['ok'];
  const harmless = findings.filter(({ level }) => harmlessLevels.includes(level));
  const harmful = findings.filter(({ level }) => !harmlessLevels.includes(level));
  return {
    name: 'same rows',
    basis: harmless.map(({ text }) => text).join('; ') || 'checksums of all rows',
    problems: harmful.map(({ text }) => text),
  };
}
