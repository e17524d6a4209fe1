import { BadInputError, OperatorError } from '../../base/errors.js';
import type { ImportJournal } from '../../import-export/import/journal.js';
import type { ImportBatch } from '../../import-export/import/run.js';
import type { ImportInvocation } from './import-state.js';

/*
 * Continues an interrupted import from its journal. A batch is "in doubt" if it was sent, but the journal does not say whether it was
 * written. Sending it again is safe while the nodes remember its idempotency key. After that, the user must look at the rows, and name
 * the first unwritten line with `--resume-at`.
 */

/**
 * Checks that the import can continue, and records `resumeAt`, the value of `--resume-at`, in the journal.
 * @throws OperatorError if continuing could add rows twice
 */
export function prepareResumption(
  journal: ImportJournal,
  invocation: ImportInvocation,
  resumeAt: string | undefined,
): void {
  if (journal.isForeign)
    throw new OperatorError(
      `${journal.path} records an unfinished import with other contents, options or nodes. ${describeImportProgress(journal)}`,
      [
        'repeat that command with the same options, and the file as it was; or remove the stored rows from the file, and use --restart',
      ],
    );

  if (resumeAt === undefined) assertSafeToResend(journal, invocation);
  else recordWrittenBefore(journal, resumeAt);
}

export function describeImportProgress({ checkpoints }: ImportJournal): string {
  const lastBatch = checkpoints.at(-1);
  return lastBatch === undefined ? 'The import has begun' : `The import has reached line ${lastBatch.to}`;
}

/** Marks the lines of the batch in doubt as written, up to the line before `resumeAt`. */
function recordWrittenBefore(journal: ImportJournal, resumeAt: string): void {
  const batch = journal.batchInDoubt;
  if (batch === null)
    throw new BadInputError('--resume-at', 'needs an import with a batch in doubt: leave it out');

  const line = Number(resumeAt);
  const isInRange = line === batch.from || line === batch.to + 1 || (line > batch.from && line <= batch.to);
  if (!/^\d+$/.test(resumeAt) || !isInRange)
    throw new BadInputError('--resume-at', `must be a line from ${batch.from} to ${batch.to + 1}`);

  const { pass, from } = batch;
  const round = line === from ? 0 : batch.round;
  journal.onWritten({ pass, from, to: line - 1, round, added: 0, updated: 0, refused: [] });
}

function assertSafeToResend(journal: ImportJournal, invocation: ImportInvocation): void {
  const batch = journal.batchInDoubt;
  if (batch === null || !canDuplicateRows(batch, invocation)) return;

  const { cluster, job } = invocation;
  const ageMs = job.context.clock.date().getTime() - batch.at;
  // If the clock has gone back, the age is unknown.
  if (ageMs >= 0 && ageMs <= cluster.timing.idempotencyTtlMs) return;

  throw new OperatorError(
    `The nodes no longer know whether lines ${batch.from} to ${batch.to} were written`,
    [
      `if ${job.space.name} has their rows, repeat the command with --resume-at ${batch.to + 1}`,
      `if not, with --resume-at ${batch.from}`,
    ],
  );
}

/**
 * True if sending the batch again could add its rows twice. That cannot happen if an id or another unique key identifies the rows: the
 * nodes would then refuse or update them.
 */
function canDuplicateRows({ pass }: ImportBatch, { importer, job }: ImportInvocation): boolean {
  const upsertKey = importer.options.upsertKey;
  const upsertsByOtherKey = upsertKey !== null && upsertKey !== job.space.key;
  // An import has three passes: the rows with ids, the rows without ids, and the references between the written rows.
  return pass === 'withoutIds' && !upsertsByOtherKey;
}
