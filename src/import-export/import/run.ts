import { KeyUnusedError, type Write } from '../../records/query/write.js';
import type { FileRow } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import type { Plan } from './plan.js';
import type { ImportCounts } from './report.js';

/**
 * The passes over a file that write, in their order. Rows without an id follow those with one: a generated id could be that of a
 * later row. References to later rows come last.
 */
export const passes = ['withIds', 'withoutIds', 'references'] as const;
export type Pass = (typeof passes)[number];

export const isIn = (pass: Pass, plan: Plan, row: FileRow): boolean =>
  pass === 'references' ? plan.deferredIn(row).length > 0 : plan.hasId(row) === (pass === 'withIds');

/** The first and the last line of the rows that a pass writes together. */
export interface Batch {
  readonly pass: Pass;
  readonly from: number;
  readonly to: number;
}

export interface Checkpoint extends Batch, Omit<ImportCounts, 'skipped'> {
  /** The lines that the nodes have refused. */
  readonly refused: readonly number[];
}

/** All attempts at one import. A batch that is sent again gets its stored outcome. */
export interface Run {
  /** Begins the idempotency keys of its batches. */
  readonly id: string;
  /** Of the file and the options. */
  readonly digest: string;
  /** True if an earlier attempt has passed the check. The space can then have rows of the file. */
  readonly hasBegun: boolean;
  /** True for the command. It moves the sequence past the ids of the file, and keeps its times. */
  readonly isByOperator: boolean;
  /** The batches that need not be sent again. */
  readonly checkpoints?: readonly Checkpoint[];
  /** Called before the first write. */
  begin(): Promise<unknown> | void;
  onSending?(batch: Batch): void;
  onWritten?(checkpoint: Checkpoint): void;
}

/**
 * A run that only the nodes remember, so that any gateway can continue it: an empty write marks that it has begun.
 * Rejects like `Store.write`, also if the id was used with another digest, or with other presets.
 */
export async function findRun(transfer: Transfer, id: string, digest: string): Promise<Run> {
  const origin = { kind: 'operation', name: 'import', args: { digest }, hasFailed: false } as const;
  const { space, context } = transfer;
  const presets = new Map(
    space.fields.flatMap((field) =>
      field.preset === null ? [] : [[field.preset, context.store.presetOf(field)]],
    ),
  );
  const mark: Write = { origin, spaces: [], steps: [], presets };
  const send = async (write: Write) => (await transfer.nextBatch()).write(write, `${id}:import`, 'import');
  const run = { id, digest, isByOperator: false, begin: () => send(mark) };
  try {
    await send({ ...mark, isProbe: true });
    return { ...run, hasBegun: true };
  } catch (error) {
    if (error instanceof KeyUnusedError) return { ...run, hasBegun: false };
    throw error;
  }
}
