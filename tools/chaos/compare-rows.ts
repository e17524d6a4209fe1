import { gatherClusterFacts } from '../../src/admin/checks/cluster-facts.js';
import { type CheckFinding, runChecks } from '../../src/admin/checks/findings.js';
import { compareNodes } from '../../src/admin/checks/rows/compare-nodes.js';
import { rowChecks } from '../../src/admin/checks/rows/row-checks.js';
import { systemClock } from '../../src/base/clock.js';
import type { Configuration } from '../../src/config/configuration.js';
import type { Target } from './open-cluster.js';
import type { Check } from './checks/check.js';

interface RowComparison {
  readonly findings: readonly CheckFinding[];
  /** The rows whose contents were compared between several nodes. */
  readonly rowCount: number;
}

/** Compares all rows of the nodes, as `check --rows` does. */
export async function compareRows(configuration: Configuration): Promise<RowComparison> {
  const facts = await gatherClusterFacts(configuration, systemClock);
  const comparison = await compareNodes(facts, { depth: 'contents' });
  const compared = comparison.spaces.filter(({ depth }) => depth === 'contents');
  const rowCount = comparison.nodes.length < 2 ? 0 : compared.reduce((sum, space) => sum + space.rowCount, 0);
  return { findings: runChecks(rowChecks, comparison), rowCount };
}

/** The comparison at the end of a run. */
export async function checkSameRows({ cluster, configuration }: Target): Promise<Check> {
  const { findings, rowCount } = await compareRows(configuration);
  // A node of an operator can be older, or lack a grant. Private nodes have recovered, and must all be compared.
  const harmlessLevels = cluster.directory === null ? ['ok', 'warning'] : ['ok'];
  const harmless = findings.filter(({ level }) => harmlessLevels.includes(level));
  const harmful = findings.filter(({ level }) => !harmlessLevels.includes(level));
  return {
    name: 'same rows',
    examined: rowCount,
    basis: harmless.map(({ text }) => text).join('; ') || 'checksums of all rows',
    problems: harmful.map(({ text }) => text),
  };
}
