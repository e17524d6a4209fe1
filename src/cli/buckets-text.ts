import { findingColors } from '../admin/checks/findings.js';
import { checkBuckets } from '../admin/checks/sharding-checks.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import { type BucketReport, isHomeShard } from '../shards/bucket-report.js';

/** `target` is the number of buckets that a shard should have. `garbage` buckets have moved away, but their rows are not removed yet. */
const countColumns = ['active', 'target', 'sending', 'receiving', 'garbage'] as const;

/** Renders how the buckets are spread over the shards: a table with a row for each shard, followed by what is wrong or in progress. */
export function renderBuckets(report: BucketReport, paint: Paint): string {
  // The blank first column indents the table.
  const headings = [' ', 'shard', ...countColumns];
  const [header = '', ...rows] = alignColumns([headings, ...report.shards.map(listShardCells)]);
  const findings = checkBuckets(report).map(({ level, text }) => paint(findingColors[level], text));
  return [paint('bold', 'Buckets'), '', paint('dim', header), ...rows, '', ...findings].join('\n');
}

/** `buckets` is null if the shard has not reported them. The home shard also stores the spaces that are not sharded. */
function listShardCells({ name, buckets }: BucketReport['shards'][number]): readonly string[] {
  const isHome = buckets !== null && isHomeShard(buckets);
  const counts = countColumns.map((column) => String(buckets?.[column] ?? '-'));
  return [' ', isHome ? `${name} (home)` : name, ...counts];
}
