import { createHash } from 'node:crypto';
import { IdempotencyKeyReusedError, StoreError } from '../../records/model/errors.js';
import { KeyUnusedError, type CodeWrite, type Write } from '../../records/query/write.js';
import type { FileJob } from '../file-job.js';
import type { FileRow } from '../read/row-file.js';
import type { LinesByLabel } from './labels/unresolved-lines.js';
import type { ImportPlan } from './plan.js';
import type { ImportCounts } from './report.js';
import { toRank } from './row-order.js';

/**
 * An import writes in these passes over the file. Rows with an id come first, because a generated id could otherwise take the id of a
 * later row. The last pass sets the references to rows that did not exist yet.
 */
export const writePasses = ['withIds', 'withoutIds', 'references'] as const;
export type WritePass = (typeof writePasses)[number];

export function isWrittenInPass(pass: WritePass, plan: ImportPlan, row: FileRow): boolean {
  if (pass === 'withIds') return plan.hasId(row);
  if (pass === 'withoutIds') return !plan.hasId(row);
  return plan.listDeferredReferences(row).length > 0;
}

/** Rows that a pass writes together. `from` and `to` are the line numbers of the first and the last row. */
export interface ImportBatch {
  readonly pass: WritePass;
  readonly from: number;
  readonly to: number;
  /** The round of the last row: see row-order.ts. Undefined stands for 0. */
  readonly round?: number | undefined;
}

/** An id as a journal stores it, with one value per key field. */
export type StoredIdParts = (string | number)[];

/** The outcome of a batch that is finished. */
export interface ImportCheckpoint extends ImportBatch, Omit<ImportCounts, 'skipped'> {
  /** The lines that the nodes have refused. */
  readonly refused: readonly number[];
  /** The highest stored id after a batch that has generated ids. If that row is gone, the batch may have been taken back. */
  readonly lastId?: StoredIdParts | undefined;
}

/** Returns a test for whether the finished batches of a pass have come as far as a row. */
export function createProgressTest({ order }: ImportPlan, checkpoints: readonly ImportCheckpoint[]) {
  const lastRanks: Record<WritePass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  for (const { pass, round = 0, to } of checkpoints)
    lastRanks[pass] = Math.max(lastRanks[pass], toRank(round, to));
  return (pass: WritePass, { line }: FileRow): boolean => {
    // Rows without an id are written in the order of the file.
    const rank = pass === 'withoutIds' ? toRank(0, line) : order.getRank(line);
    return rank <= lastRanks[pass];
  };
}

/**
 * A run is one import with all its attempts, and this is the state that the attempts share. A batch that a later attempt sends again
 * is not applied twice, because it has the same idempotency key.
 */
export interface ImportRun {
  /** The prefix of the idempotency keys of all batches. */
  readonly id: string;
  /** A hash of the file and the options. */
  readonly digest: string;
  /** True if an earlier attempt has passed the check of the file, and so may have written some of its rows. */
  readonly hasBegun: boolean;
  /** True for an import from the command line. It moves the id sequence past the file's ids, keeps its update times, and ignores `transitions`. */
  readonly isByOperator: boolean;
  /** True for a resumed run whose journal has the rows in the order of the file, not with parents first. */
  readonly hasFileOrder?: boolean;
  /** The batches that need not be sent again. */
  readonly checkpoints?: readonly ImportCheckpoint[];
  /** The lines whose labels the first attempt has not found. Undefined if there was no such attempt, or the run cannot list them. */
  readonly unresolvedLines?: LinesByLabel | undefined;
  /** Called in each attempt, after the check. Rejects if the attempt would skip other lines than the first attempt. */
  keepUnresolvedLines(lines: LinesByLabel): Promise<void> | void;
  /** Called before the first write. */
  begin(): Promise<unknown> | void;
  onSending?(batch: ImportBatch): void;
  onWritten?(checkpoint: ImportCheckpoint): void;
}

/**
 * Resolves to the run of an import over HTTP. Only the nodes remember it, so that any gateway can continue it: an empty write with an
 * idempotency key marks that the run has begun. Rejects like `Store.write`. Also rejects if the id was used with another digest, or by a
 * caller whose token gives new rows other values.
 */
export async function findRun(job: FileJob, id: string, digest: string): Promise<ImportRun> {
  // The marker is written as if a custom operation had succeeded without changing rows. For such a write, the nodes refuse a second use
  // of the idempotency key with other `args` or `presets`. So the id of a run cannot be reused for another file.
  const origin = { kind: 'operation', name: 'import', args: { digest }, hasFailed: false } as const;
  const beginMarker: CodeWrite = {
    mode: 'code',
    reads: [],
    origin,
    spaces: [],
    steps: [],
    presets: job.context.store.collectPresets([job.space]),
  };
  const idempotencyKey = `${id}:import`;

  async function send(write: Write, key = idempotencyKey): Promise<unknown> {
    const store = await job.beginBatch();
    return store.write(write, key, 'import');
  }

  /** A second marker has a hash of the lines, so the nodes refuse an attempt with other lines. */
  async function keepUnresolvedLines(lines: LinesByLabel): Promise<void> {
    const hasLabels = Object.keys(lines).length > 0;
    if (!hasLabels) return;

    const args = { digest: createHash('sha256').update(JSON.stringify(lines)).digest('hex') };
    try {
      await send({ ...beginMarker, origin: { ...origin, args } }, `${id}:labels`);
    } catch (error) {
      if (!(error instanceof IdempotencyKeyReusedError)) throw error;
      const message =
        'Rows that the file refers to were added or removed since the first attempt, so the import cannot continue: send the lines that are not stored with a new key';
      throw new StoreError('CONFLICT', message, {});
    }
  }

  const run = { id, digest, isByOperator: false, keepUnresolvedLines, begin: () => send(beginMarker) };
  try {
    // A probe writes nothing. It succeeds only if the idempotency key was used before.
    await send({ ...beginMarker, mode: 'probe' });
    return { ...run, hasBegun: true };
  } catch (error) {
    if (error instanceof KeyUnusedError) return { ...run, hasBegun: false };
    throw error;
  }
}
