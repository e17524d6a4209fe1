import { type BucketReport, isHomeShard } from '../shards/bucket-report.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import { colors } from '../admin/checks/findings.js';
import { checkBuckets } from '../admin/checks/sharding-checks.js';

const columns = ['active', 'target', 'sending', 'receiving', 'garbage'] as const;

/** A row for each shard, then what is wrong or in progress. */
export function renderBuckets(report: BucketReport, paint: Paint): string {
  const [header = '', ...rows] = alignColumns([
    [' ', 'shard', ...columns],
    ...report.shards.map(({ name, buckets }) => [
      ' ',
      buckets !== null && isHomeShard(buckets) ? `${name} (home)` : name,
      ...columns.map((column) => String(buckets?.[column] ?? '-')),
    ]),
  ]);
  const findings = checkBuckets(report).map(({ level, text }) => paint(colors[level], text));
  return [paint('bold', 'Buckets'), '', paint('dim', header), ...rows, '', ...findings].join('\n');
}
