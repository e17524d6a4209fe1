import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { messageOf, OperatorError } from '../../base/errors.js';
import { formatFailure } from '../../import-export/failure.js';
import { Import, type Listener, type Operator } from '../../import-export/import/import.js';
import { maxFileBytes, tooLargeMessage } from '../../import-export/import/options.js';
import { Repeats } from '../../import-export/import/repeats/repeats.js';
import type { ImportSummary } from '../../import-export/import/report.js';
import { sourceOf } from '../../import-export/import/source.js';
import type { Source } from '../../import-export/read/row-file.js';
import { internalCauseOf } from '../../graphql/errors/format-error.js';
import { openTerminal } from '../../base/terminal.js';
import { renderProgress, withProgressBar, type Progress } from '../progress-bar.js';
import type { Arguments } from '../command.js';
import {
  assertResumable,
  assertStillStored,
  reachedBy,
  readLastId,
  readState,
  type Command,
} from './import-state.js';
import { counted, renderChanges, renderProblem, renderSummary } from './import-text.js';
import { warnBeforeWriting } from './import-warnings.js';
import { formatOf, withTransfer } from './open-file-job.js';

const labels = { read: 'Reading', check: 'Checking', write: 'Importing' } as const;

/** `employee-gateway import SPACE FILE`. Resolves to the exit code. */
export const importFile = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withTransfer(signal, args, async (transfer, { cluster }, shards) => {
    if (cluster.isPlain)
      throw new OperatorError('The nodes lack the role roles.records', ['they can only be read']);
    const path = args.operands[1] ?? '';
    const terminal = openTerminal(process.stdout, process.env);
    let progress: Progress = { label: labels.read, done: 0, total: null };
    const listener: Listener = (event) => {
      if (event.type === 'problem') terminal.say(renderProblem(path, event));
      else progress = { label: labels[event.phase], done: event.rows, total: event.total };
    };
    const say = (text: string) => terminal.say(text);
    const onWarning = (message: string) => say(`${path}: warning: ${message}`);
    const operator: Operator = {
      onWarning,
      async onChecked(check) {
        for (const line of renderChanges(check.preview)) say(line);
        for (const message of await warnBeforeWriting(check, { cluster, shards, transfer }))
          onWarning(message);
      },
    };
    const job = new Import(transfer, { format: formatOf(path, transfer), listener, operator });
    const work = withSource(path, (source) => run(source, { transfer, cluster, job, path }, say));
    // On one terminal, the problems must be printed above the bar.
    const shown = process.stdout.isTTY
      ? terminal.during(() => renderProgress(progress), work)
      : withProgressBar(() => progress, work);
    const summary = await shown.catch((error: unknown) => {
      const isEarly = signal.aborted && !(error instanceof OperatorError);
      throw isEarly ? new OperatorError('Interrupted before a row was written', []) : error;
    });
    if (summary === null) return 0;
    terminal.say(renderSummary(summary));
    return summary.problemCount === 0 ? 0 : 1;
  });

async function withSource<T>(path: string, use: (source: Source) => Promise<T>): Promise<T> {
  const fail = (cause: unknown): never => {
    throw new OperatorError(`Cannot import ${path}`, [messageOf(cause)], { cause });
  };
  // Without the flag, a named pipe would block.
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(fail);
  try {
    const first = await handle.stat();
    if (!first.isFile()) fail('it is read several times, so it must be a regular file');
    if (first.size > maxFileBytes) fail(tooLargeMessage);
    return await use(async function* () {
      for await (const chunk of sourceOf(handle)()) {
        if ((await handle.stat()).mtimeMs !== first.mtimeMs) fail('it has changed during the import');
        yield chunk;
      }
    });
  } finally {
    await handle.close();
  }
}

/** Resolves to null if the file was imported before. */
async function run(
  source: Source,
  command: Command,
  say: (text: string) => void,
): Promise<ImportSummary | null> {
  const { transfer, job, path } = command;
  const { journal, content, previous } = await readState(source, command);
  if (previous?.relation === 'sameCommand') await assertStillStored(previous, transfer);
  if (previous?.relation === 'sameCommand' && previous.skipped.length === 0) {
    say(`${path} was imported already, as ${journal.path} records. To add its rows again, use --restart`);
    if (!job.options.isDryRun) return null;
  }
  const onOmitted = (count: number) =>
    say(`Leaving out ${counted(count, 'row')} that the previous import has written`);
  const repeats = new Repeats(journal, { content, previous, answer: job.options.repeated, onOmitted });
  if (job.options.isDryRun) return job.dryRun(source, journal.isForeign ? undefined : repeats);
  assertResumable(journal, command);
  if (journal.hasBegun) say(`Continuing the import that ${journal.path} records`);
  try {
    const summary = await job.write(source, journal, repeats);
    if (summary.outcome !== 'imported') return summary;
    const rows = repeats.listImported();
    if (rows === null) journal.remove();
    else journal.complete({ ...rows, lastId: await readLastId(transfer) });
    return summary;
  } catch (cause) {
    if (!journal.hasBegun || (internalCauseOf(cause) !== undefined && !transfer.signal.aborted)) throw cause;
    const reason = transfer.signal.aborted ? 'Interrupted' : formatFailure(cause).message;
    throw new OperatorError(`${reason}. ${reachedBy(journal)}`, ['the same command goes on from there'], {
      cause,
    });
  }
}
