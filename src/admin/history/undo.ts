import { z } from 'zod';
import type { Transfer } from '../../import-export/file-job.js';
import { idOf, Row } from '../../records/model/row.js';
import type { Step } from '../../records/query/write.js';
import { readFindings } from '../../records/store/sharded/findings.js';
import { firstShard } from '../../shards/shards.js';
import type { NodeSteps } from '../node-steps.js';
import { backupAdvice, type Reversal } from './undo-plan.js';

/** A transaction of the undo ends with a former one after `rows`, and within one at the maximums. */
const batchSize = { rows: 200, maxRows: 1000, maxBytes: 2 * 2 ** 20 };

/** The result of operator/undo.lua. */
const rejections = z.array(
  z
    .object({
      code: z.string(),
      /** A unique key can have several fields. */
      field: z.preprocess((given) => [given ?? []].flat(), z.array(z.string())),
      message: z.string().optional(),
      referrer: z.string().optional(),
    })
    .nullable(),
);
type Rejection = NonNullable<z.output<typeof rejections>[number]>;

interface Cluster {
  readonly nodes: NodeSteps;
  readonly source: Transfer;
}

/** Resolves to the rows that stay as they are, with the reasons. Rejects like `NodeSteps`, and like a read. */
export async function applyUndo(
  reversals: readonly Reversal[],
  cluster: Cluster,
): Promise<ReadonlyMap<Reversal, string>> {
  const refused = new Map<Reversal, string>();
  for (const batch of batchesOf(reversals)) {
    const results = await send(batch, cluster);
    for (const [place, reversal] of batch.entries()) {
      const rejection = results[place];
      if (rejection != null) refused.set(reversal, reasonOf(rejection));
    }
  }
  // A row can need one of a later batch: its parent, or the one that has its unique value.
  return refused.size < reversals.length ? applyUndo([...refused.keys()], cluster) : refused;
}

/** Each has the rows of one shard. */
function* batchesOf(reversals: readonly Reversal[]): Iterable<readonly Reversal[]> {
  for (const shard of new Set(reversals.map(({ last }) => last.shard))) {
    let [batch, bytes]: [Reversal[], number] = [[], 0];
    for (const reversal of reversals.filter(({ last }) => last.shard === shard)) {
      const isWithin = reversal.first.transaction === batch.at(-1)?.first.transaction;
      if (batch.length >= (isWithin ? batchSize.maxRows : batchSize.rows) || bytes >= batchSize.maxBytes) {
        yield batch;
        [batch, bytes] = [[], 0];
      }
      batch.push(reversal);
      bytes += reversal.first.bytes;
    }
    yield batch;
  }
}

async function send(batch: readonly Reversal[], { nodes, source }: Cluster) {
  const [{ all, bucketCount }, { spaces }] = [nodes.shards, source.context];
  const search = { spaces, store: await source.nextBatch(), visible: {} };
  const findings =
    bucketCount === null ? [] : await readFindings(batch.map(stepOf), { ...search, bucketCount });
  const rows = batch.map(({ space, first, last }, place) => ({
    space: space.name,
    first: first.shard === last.shard ? first.number : null,
    last: last.number,
    finding: findings[place],
  }));
  const shard = all.find(({ name }) => name === batch[0]?.last.shard) ?? firstShard(nodes.shards);
  const { result } = await nodes.onLeader(shard, 'undo.apply', { hash: source.space.declarationHash, rows });
  return rejections.parse(result);
}

/** A write with the same keys and references. */
function stepOf({ space, first: { previous, row } }: Reversal): Step {
  if (previous === null)
    return { kind: 'remove', space, path: '', id: row && idOf(space, row), expected: {} };
  const values = space.fields.map((field) =>
    field.isKey || field.references !== null || space.shardingKey?.includes(field)
      ? Row.idPart(previous, field)
      : null,
  );
  return { kind: 'add', space, path: '', values };
}

function reasonOf({ code, field, message, referrer }: Rejection): string {
  const reasons = {
    CHANGED: 'it has just been changed',
    EXPIRED: `its change has just left the log; ${backupAdvice}`,
    MOVED: `its bucket has moved to another shard; write the values that history shows, or ${backupAdvice}`,
    _EXISTS: `another row has the same ${field.join(' and ') || 'unique value'}`,
    _NOT_FOUND: `its ${field.join(' and ')} would refer to no row`,
    _IN_USE: `other rows refer to it${referrer === undefined ? '' : `: see ${referrer}`}`,
  };
  return Object.entries(reasons).find(([end]) => code.endsWith(end))?.[1] ?? message ?? code;
}
