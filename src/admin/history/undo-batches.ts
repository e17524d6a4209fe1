import { OperatorError } from '../../base/errors.js';
import type { FileJob } from '../../import-export/file-job.js';
import { readRowId, Row } from '../../records/model/row.js';
import { outdatedFindingsCode } from '../../records/protocol/announcements.js';
import type { StepFinding } from '../../records/protocol/writes.js';
import { TaskBacklogError } from '../../records/query/tasks.js';
import type { WriteStep } from '../../records/query/write.js';
import type { AnnouncedRows, Announcer } from '../../records/store/sharded/announcer.js';
import { readFindings, type WriteFindings } from '../../records/store/sharded/findings.js';
import type { ObservedShards } from '../../shards/observed-shards.js';
import { getFirstShard } from '../../shards/shards.js';
import { sendDespiteBacklog } from '../../tasks/backlog-wait.js';
import type { NodeSteps } from '../node-steps.js';
import type { UndoRejection } from '../steps/step-results.js';
import type { FormerVersion, Reversal } from './reversals.js';
import { backupAdvice } from './undo-plan.js';

/* Sends the reversals of `employee-gateway undo` to the leaders. Each batch is one transaction. */

/** A batch ends after this many rows, unless that would split one of the transactions that are undone. */
const preferredBatchRows = 200;
/** At this many rows, or at `maxBatchBytes`, a batch ends in any case. */
const maxBatchRows = 1000;
const maxBatchBytes = 2 * 2 ** 20;
/** How long a batch tries to announce itself to other shards. Longer than several failovers. */
const announceTimeoutMs = 60_000;

export interface ClusterAccess {
  readonly nodes: NodeSteps;
  /** Provides the declared spaces, and a store for reading rows. */
  readonly source: FileJob;
  /** Null without sharding. */
  readonly announcer: Announcer | null;
}

export type Rejections = ReadonlyMap<Reversal, UndoRejection>;

const countBytes = (reversals: readonly Reversal[]): number =>
  reversals.reduce((sum, { first }) => sum + first.bytes, 0);

export function fitsOneBatch(reversals: readonly Reversal[]): boolean {
  const hasOneShard = reversals.every(({ last }) => last.shard === reversals[0]?.last.shard);
  return hasOneShard && reversals.length <= maxBatchRows && countBytes(reversals) <= maxBatchBytes;
}

export const isWithinPreferredSize = ({ rows, bytes }: { rows: number; bytes: number }): boolean =>
  rows <= preferredBatchRows && bytes <= maxBatchBytes;

/** Yields the groups of each batch. Each group must fit one batch. */
export function* packGroups<Group extends { readonly reversals: readonly Reversal[] }>(
  groups: readonly Group[],
): Iterable<readonly Group[]> {
  for (const groupsOfShard of Map.groupBy(groups, ({ reversals }) => reversals[0]?.last.shard).values()) {
    let packed: Group[] = [];
    let size = { rows: 0, bytes: 0 };
    for (const group of groupsOfShard) {
      const groupSize = { rows: group.reversals.length, bytes: countBytes(group.reversals) };
      size = { rows: size.rows + groupSize.rows, bytes: size.bytes + groupSize.bytes };
      if (packed.length > 0 && !isWithinPreferredSize(size)) {
        yield packed;
        packed = [];
        size = groupSize;
      }
      packed.push(group);
    }
    yield packed;
  }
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

interface BatchOptions {
  /** The groups of which the batch consists. The leader applies each whole, or not at all. Without them, each row stands alone. */
  readonly groups?: readonly (readonly Reversal[])[];
  /** True to roll the batch back. */
  readonly isTrial?: boolean;
}

/** Applies a batch on the leader of its shard. Resolves to the rows that are not restored. */
export async function sendBatch(
  batch: readonly Reversal[],
  cluster: ClusterAccess,
  options: BatchOptions = {},
): Promise<Rejections> {
  if (batch.length === 0) return new Map();
  const { nodes, source, announcer } = cluster;
  const { clock } = source.context;
  const startedAt = clock.now();
  const retryOptions = { deadlineAt: startedAt + announceTimeoutMs, signal: source.signal };
  const shardName = findShard(batch, nodes.shards).name;
  const hasRemovals = batch.some(({ wanted }) => wanted === null);

  for (let retries = 0; ; retries += 1) {
    const rejections = await tryDespiteBacklog(batch, cluster, options);
    const isOutdated = rejections.values().some(({ code }) => code === outdatedFindingsCode);
    if (!isOutdated || announcer === null) return rejections;
    await announcer.prepareRetry({ shardName, retries, startedAt, hasRemovals }, retryOptions);
  }
}

/** Waits like an import while a change task is far behind. Rejects with OperatorError if that task makes no progress. */
async function tryDespiteBacklog(
  batch: readonly Reversal[],
  cluster: ClusterAccess,
  options: BatchOptions,
): Promise<Rejections> {
  const { context, signal } = cluster.source;
  try {
    return await sendDespiteBacklog(() => tryBatch(batch, cluster, options), {
      clock: context.clock,
      signal,
    });
  } catch (error) {
    if (!(error instanceof TaskBacklogError)) throw error;
    throw new OperatorError('The undo is not complete', [error.message, 'then repeat the command']);
  }
}

async function tryBatch(
  batch: readonly Reversal[],
  cluster: ClusterAccess,
  { groups = [], isTrial = false }: BatchOptions,
): Promise<Rejections> {
  const { nodes, source } = cluster;
  const shard = findShard(batch, nodes.shards);
  const { findings, announcement } = await readBatchFindings(batch, cluster, { isTrial });
  const { result, isRepeated } = await nodes.runOnLeader(shard, 'undo.apply', {
    hash: source.space.declarationHash,
    rows: batch.map((reversal, index) => encodeReversal(reversal, findings[index])),
    groups: groups.flatMap((group, number) => group.map(() => number)),
    announced: announcement?.(shard.name),
    is_trial: isTrial,
    skips_tasks: source.parameters.has('skip-tasks'),
  });
  const { task, position = 0 } = result[0] ?? {};
  if (task !== undefined) throw new TaskBacklogError(task, position);
  // The first call can have been committed. Only the log then tells which of the transactions are still in effect.
  if (isRepeated && !isTrial && result.some((rejection) => rejection?.code === 'CHANGED'))
    throw new OperatorError('The undo was interrupted, and its rows have changed meanwhile', [
      'repeat the command',
    ]);
  return new Map(
    batch.flatMap((reversal, index) => {
      const rejection = result[index];
      return rejection == null ? [] : [[reversal, rejection] as const];
    }),
  );
}

/**
 * A leader cannot see other shards. So with sharding, this command reads what the leader must know about each row, its "finding": the
 * bucket of the row, whether the rows that it refers to exist, and whether other rows refer to it.
 */
async function readBatchFindings(
  batch: readonly Reversal[],
  { nodes, source, announcer }: ClusterAccess,
  { isTrial }: { readonly isTrial: boolean },
): Promise<WriteFindings> {
  const { bucketCount } = nodes.shards;
  const { spaces, clock } = source.context;
  const store = await source.beginBatch();
  if (bucketCount === null || announcer === null) return { findings: [], announcement: null };

  const announce = (rows: AnnouncedRows) =>
    announcer.announce(rows, { deadlineAt: clock.now() + announceTimeoutMs, signal: source.signal });
  // `visible` takes the filters of row-level rules. It is empty, because no rules apply to a command.
  const scope = { spaces, store, visible: {}, bucketCount, announce: isTrial ? undefined : announce };
  return readFindings(batch.map(toEquivalentWrite), scope);
}

const encodeSources = ({ sources }: FormerVersion) =>
  Object.fromEntries(Array.from(sources, ([{ name }, { number }]) => [name, number]));

export function encodeReversal(reversal: Reversal, finding?: StepFinding) {
  const { space, first, last, sources, lastOfKey, applied } = reversal;
  // Each shard numbers the changes in its own log. If the row has moved since a change, that number means nothing to this leader.
  const hasMoved = [first, lastOfKey, ...sources.values()].some(({ shard }) => shard !== last.shard);
  return {
    space: space.name,
    first: hasMoved ? null : first.number,
    last: last.number,
    last_of_key: lastOfKey.number,
    sources: encodeSources(reversal),
    applied: applied === null ? undefined : { first: applied.first.number, sources: encodeSources(applied) },
    finding,
  };
}

export const findShard = (batch: readonly Reversal[], shards: ObservedShards) =>
  shards.all.find(({ name }) => name === batch[0]?.last.shard) ?? getFirstShard(shards);

/** Returns a write with the same keys and references as a reversal. The write is only passed to `readFindings`, and never applied. */
function toEquivalentWrite({ space, current, wanted }: Reversal): WriteStep {
  if (wanted === null)
    return { kind: 'remove', space, path: '', id: current && readRowId(space, current), expected: {} };

  // Otherwise the reversal writes the values of `wanted`, which is checked like adding that row.
  const values = space.fields.map((field) => {
    const isKeyOrReference = field.isKey || field.references !== null || space.shardingKey?.includes(field);
    return isKeyOrReference ? Row.idPart(wanted, field) : null;
  });
  return { kind: 'add', space, path: '', values };
}

/** Tells the operator why a row stays as it is. A code can begin with the name of the row type, as in `EMPLOYEE_EXISTS`. */
export function explainRejection({ code, field, message, referrer, constraint }: UndoRejection): string {
  const fieldNames = field.join(' and ');
  if (code.endsWith('_EXISTS') && constraint !== undefined)
    return 'its former range overlaps that of another row';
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
