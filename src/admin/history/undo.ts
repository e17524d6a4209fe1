import type { FileJob } from '../../import-export/file-job.js';
import { readRowId, Row } from '../../records/model/row.js';
import type { StepFinding } from '../../records/protocol/writes.js';
import type { WriteStep } from '../../records/query/write.js';
import { readFindings } from '../../records/store/sharded/findings.js';
import type { ObservedShards } from '../../shards/observed-shards.js';
import { getFirstShard } from '../../shards/shards.js';
import type { NodeSteps } from '../node-steps.js';
import type { UndoRejection } from '../steps/step-results.js';
import { findSwaps } from './swaps.js';
import { backupAdvice, type Reversal } from './undo-plan.js';

/*
 * Executes the plan of `employee-gateway undo`. A reversal takes one row back to its values before the logged change `first`; `last` is
 * the newest change of that row. The reversals are sent to the leaders in batches, and each batch is one transaction.
 */

/** A batch ends after this many rows, unless that would split one of the transactions that are undone. */
const preferredBatchRows = 200;
/** At this many rows, or at `maxBatchBytes`, a batch ends in any case. */
const maxBatchRows = 1000;
const maxBatchBytes = 2 * 2 ** 20;

export interface ClusterAccess {
  readonly nodes: NodeSteps;
  /** Provides the declared spaces, and a store for reading rows. */
  readonly source: FileJob;
}

/** Applies reversals that `checkUndo` has accepted. Resolves to those that were refused, with the reasons. Rejects if a call to a leader or a read fails. */
export async function applyUndo(
  reversals: readonly Reversal[],
  cluster: ClusterAccess,
): Promise<ReadonlyMap<Reversal, string>> {
  const refused = new Map<Reversal, string>();
  async function applyBatch(batch: readonly Reversal[]): Promise<void> {
    const rejections = await sendBatch(batch, cluster);
    for (const [index, reversal] of batch.entries()) {
      const rejection = rejections[index];
      if (rejection == null) refused.delete(reversal);
      else refused.set(reversal, explainRejection(rejection));
    }
  }

  for (const batch of splitIntoBatches(reversals)) await applyBatch(batch);
  // The rows of a swap can have been in different batches.
  for (const swap of findSwaps([...refused.keys()]).filter(fitsOneBatch)) await applyBatch(swap);

  // The refused reversals are tried again, because a later batch can have restored a row that they refer to, or freed a unique value.
  // This repeats until a round restores no row: all of its reversals were refused, or there were no reversals left.
  const hasMadeProgress = refused.size < reversals.length;
  return hasMadeProgress ? applyUndo([...refused.keys()], cluster) : refused;
}

function fitsOneBatch(reversals: readonly Reversal[]): boolean {
  const bytes = reversals.reduce((sum, { first }) => sum + first.bytes, 0);
  return reversals.length <= maxBatchRows && bytes <= maxBatchBytes;
}

/** Yields batches that each have rows of only one shard. */
export function* splitIntoBatches(reversals: readonly Reversal[]): Iterable<readonly Reversal[]> {
  const shardNames = new Set(reversals.map(({ last }) => last.shard));
  for (const shardName of shardNames)
    yield* splitBySize(reversals.filter(({ last }) => last.shard === shardName));
}

function* splitBySize(reversals: readonly Reversal[]): Iterable<readonly Reversal[]> {
  let batch: Reversal[] = [];
  let bytes = 0;
  for (const reversal of reversals) {
    const continuesTransaction = reversal.first.transaction === batch.at(-1)?.first.transaction;
    const rowLimit = continuesTransaction ? maxBatchRows : preferredBatchRows;
    if (batch.length >= rowLimit || bytes >= maxBatchBytes) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(reversal);
    bytes += reversal.first.bytes;
  }
  yield batch;
}

/** Applies a batch on the leader of its shard. Resolves to an entry for each row: null if the row is restored. */
async function sendBatch(
  batch: readonly Reversal[],
  { nodes, source }: ClusterAccess,
): Promise<readonly (UndoRejection | null)[]> {
  const { bucketCount } = nodes.shards;
  const { spaces } = source.context;
  const store = await source.beginBatch();

  // A leader cannot see other shards. So with sharding, this command reads what the leader must know about each row, its "finding":
  // the bucket of the row, whether the rows that it refers to exist, and whether other rows refer to it.
  // `visible` takes the filters of row-level rules. It is empty, because no rules apply to a command.
  const findings =
    bucketCount === null
      ? []
      : await readFindings(batch.map(toEquivalentWrite), { spaces, store, visible: {}, bucketCount });
  const { result } = await nodes.runOnLeader(findShard(batch, nodes.shards), 'undo.apply', {
    hash: source.space.declarationHash,
    rows: batch.map((reversal, index) => encodeReversal(reversal, findings[index])),
    skips_tasks: source.parameters.has('skip-tasks'),
  });
  return result;
}

export const encodeReversal = ({ space, first, last }: Reversal, finding?: StepFinding) => ({
  space: space.name,
  // Each shard numbers the changes in its own log. If the row has moved since `first`, that number means nothing to this leader.
  first: first.shard === last.shard ? first.number : null,
  last: last.number,
  finding,
});

export const findShard = (batch: readonly Reversal[], shards: ObservedShards) =>
  shards.all.find(({ name }) => name === batch[0]?.last.shard) ?? getFirstShard(shards);

/** Returns a write with the same keys and references as a reversal. The write is only passed to `readFindings`, and never applied. */
function toEquivalentWrite({ space, first }: Reversal): WriteStep {
  const { previous, row } = first;
  // The change has added the row, so its reversal removes the row.
  if (previous === null)
    return { kind: 'remove', space, path: '', id: row && readRowId(space, row), expected: {} };

  // Otherwise the reversal writes the values of `previous`, which is checked like adding that row.
  const values = space.fields.map((field) => {
    const isKeyOrReference = field.isKey || field.references !== null || space.shardingKey?.includes(field);
    return isKeyOrReference ? Row.idPart(previous, field) : null;
  });
  return { kind: 'add', space, path: '', values };
}

/** Tells the operator why a row stays as it is. A code can begin with the name of the row type, as in `EMPLOYEE_EXISTS`. */
export function explainRejection({ code, field, message, referrer, constraint }: UndoRejection): string {
  const fieldNames = field.join(' and ');
  if (constraint !== undefined) return `its former values would violate the constraint ${constraint}`;
  if (code.endsWith('CHANGED')) return 'it has just been changed';
  if (code.endsWith('EXPIRED')) return `its change has just left the log; ${backupAdvice}`;
  if (code.endsWith('MOVED'))
    return `its bucket has moved to another shard; write the values that history shows, or ${backupAdvice}`;
  if (code.endsWith('_EXISTS')) return `another row has the same ${fieldNames || 'unique value'}`;
  if (code.endsWith('_NOT_FOUND')) return `its ${fieldNames} would refer to no row`;
  if (code.endsWith('_IN_USE')) {
    const hint = referrer === undefined ? '' : `: see ${referrer}`;
    return `other rows refer to it${hint}`;
  }
  return message ?? code;
}
