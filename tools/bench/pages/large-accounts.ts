import type { ClusterOptions } from '../harness/bench-cluster.js';
import type { Output } from '../harness/compare.js';
import type { PagesPlan } from './arguments.js';
import {
  generateLargeAccounts,
  generateTables,
  pickConsultantVisit,
  pickLargeOrgVisit,
  pickUsualVisit,
  usualOrgCount,
} from './dataset.js';
import { startLoadedGateway } from './gateway.js';
import { publicPages } from './queries.js';
import { type LabeledReport, renderOutcomes } from './report.js';
import { generatePageWorkload } from './requests.js';

const users = [
  { name: 'with 250 issues', pickVisit: pickUsualVisit },
  { name: 'with 100,000 issues', pickVisit: pickLargeOrgVisit },
  { name: 'in 100 organizations', pickVisit: pickConsultantVisit },
];
/** Enough for a p99. */
const maxResponses = 500;

/** Times the pages of the issue tracker over one connection, for users who can read few rows and many. Resolves to the report. */
export async function measureLargeAccounts(
  plan: PagesPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const tables = [...generateTables(usualOrgCount), ...generateLargeAccounts()];
  const { target, tokens } = await startLoadedGateway(tables, options, output);
  const limits = { connections: 1, maxResponses, allowsErrors: true };
  const loads: LabeledReport[] = [];
  for (const page of plan.pages.filter((each) => !publicPages.includes(each))) {
    output.terminal.say(`Measuring ${page}`);
    for (const { name, pickVisit } of users) {
      output.signal.throwIfAborted();
      const workload = generatePageWorkload(page, { tokens, pickVisit });
      await target.run(workload, { ...limits, durationMs: plan.warmUpMs });
      const report = await target.run(workload, { ...limits, durationMs: plan.rounds * plan.measureMs });
      loads.push({ labels: [page, name], report });
    }
  }
  return renderOutcomes(['page, one connection', 'user'], loads);
}
