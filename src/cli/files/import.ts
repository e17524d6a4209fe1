import { accessSync, constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { BadInputError, messageOf, OperatorError } from '../../errors.js';
import { formatFailure } from '../../files/failure.js';
import { Import, type Listener } from '../../files/import/import.js';
import { Journal } from '../../files/import/journal.js';
import { maxFileBytes, tooLargeMessage } from '../../files/import/options.js';
import type { ImportProblem, ImportSummary } from '../../files/import/report.js';
import type { Batch } from '../../files/import/run.js';
import { sourceOf } from '../../files/import/source.js';
import { StoredRows } from '../../files/import/stored-rows.js';
import type { Source } from '../../files/read/row-file.js';
import type { Transfer } from '../../files/transfer.js';
import { internalCauseOf } from '../../graphql/errors/format-error.js';
import { openTerminal } from '../../terminal.js';
import { renderProgress, withProgressBar, type Progress } from '../progress-bar.js';
import type { Arguments } from '../command.js';
import { formatOf, withTransfer } from './transfer.js';

interface Command {
  readonly transfer: Transfer;
  readonly cluster: ClusterDefinition;
  readonly job: Import;
  readonly path: string;
  readonly say: (text: string) => void;
}

const labels = { read: 'Reading', check: 'Checking', write: 'Importing' } as const;

/** `employee-gateway import SPACE FILE`. Resolves to the exit code. */
export const importFile = (signal: AbortSignal, args: Arguments): Promise<number> =>
  withTransfer(signal, args, async (transfer, { cluster }) => {
    if (cluster.isPlain)
      throw new OperatorError('The nodes lack the role roles.records', ['they can only be read']);
    const path = args.operands[1] ?? '';
    const terminal = openTerminal(process.stdout, process.env);
    let progress: Progress = { label: labels.read, done: 0, total: null };
    const listener: Listener = (event) => {
      if (event.type === 'problem') terminal.say(renderProblem(path, event));
      else progress = { label: labels[event.phase], done: event.rows, total: event.total };
    };
    const job = new Import(transfer, formatOf(path, transfer), listener);
    const command = { transfer, cluster, job, path, say: (text: string) => terminal.say(text) };
    const work = withSource(path, (source) =>
      job.options.isDryRun ? job.dryRun(source) : write(source, command),
    );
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
async function write(source: Source, command: Command): Promise<ImportSummary | null> {
  const { transfer, job, path, say } = command;
  const journal = await openJournal(source, command);
  if (journal.isComplete) {
    say(`${path} was imported already, as ${journal.path} records. To add its rows again, use --restart`);
    return null;
  }
  if (journal.hasBegun) say(`Continuing the import that ${journal.path} records`);
  try {
    const summary = await job.write(source, journal);
    if (summary.outcome !== 'imported') return summary;
    if (journal.checkpoints.some((each) => each.added > 0 && canDouble(each, command))) journal.complete();
    else journal.remove();
    return summary;
  } catch (cause) {
    if (!journal.hasBegun || (internalCauseOf(cause) !== undefined && !transfer.signal.aborted)) throw cause;
    const reason = transfer.signal.aborted ? 'Interrupted' : formatFailure(cause).message;
    throw new OperatorError(`${reason}. ${reachedBy(journal)}`, ['the same command goes on from there'], {
      cause,
    });
  }
}

/** False if its rows have a key, so that the nodes would refuse or update them the second time. */
const canDouble = ({ pass }: Batch, { job, transfer }: Command): boolean =>
  pass === 'withoutIds' && [null, transfer.space.key].includes(job.options.by);

function reachedBy({ checkpoints }: Journal): string {
  const last = checkpoints.at(-1);
  return last === undefined ? 'The import has begun' : `The import has reached line ${last.to}`;
}

/** Rejects with OperatorError if to go on could double rows. */
async function openJournal(source: Source, command: Command): Promise<Journal> {
  const { transfer, cluster, job, path } = command;
  const { parameters, space, context } = transfer;
  const name = `${path}.${space.name}.import`;
  const state = parameters.get('state') ?? (isWritable(dirname(path)) ? name : basename(name));
  const nodes = cluster.nodes.map(({ host, port }) => `${host}:${port}`).toSorted();
  const journal = Journal.read(state, [await job.digestOf(source), ...nodes].join(' '), context.clock);
  const isOutdated = async () =>
    !journal.isForeign &&
    journal.checkpoints.some(({ added }) => added > 0) &&
    new StoredRows(await transfer.nextBatch(), space).isEmpty();
  if (parameters.has('restart') || (journal.isComplete && journal.isForeign) || (await isOutdated()))
    journal.remove();
  if (journal.isForeign)
    throw new OperatorError(
      `${state} records an unfinished import with other contents, options or nodes. ${reachedBy(journal)}`,
      [
        'repeat that command with the file as it was; or remove the stored rows from the file, and use --restart',
      ],
    );
  settleDoubt(journal, command);
  return journal;
}

/** The nodes keep the outcome of a batch for a limited time. After it, only the user can tell whether it was written. */
function settleDoubt(journal: Journal, command: Command): void {
  const [{ doubt }, { cluster, transfer }] = [journal, command];
  const { parameters, space, context } = transfer;
  const line = parameters.get('resume-at');
  if (line !== undefined) {
    if (doubt === null)
      throw new BadInputError('--resume-at', 'needs an import with a batch in doubt: leave it out');
    if (!/^\d+$/.test(line) || Number(line) < doubt.from || Number(line) > doubt.to + 1)
      throw new BadInputError('--resume-at', `must be a line from ${doubt.from} to ${doubt.to + 1}`);
    journal.onWritten({
      pass: doubt.pass,
      from: doubt.from,
      to: Number(line) - 1,
      added: 0,
      updated: 0,
      refused: [],
    });
  } else if (
    doubt !== null &&
    canDouble(doubt, command) &&
    context.clock.date().getTime() - doubt.at > cluster.timing.idempotencyTtlMs
  ) {
    throw new OperatorError(
      `The nodes no longer know whether lines ${doubt.from} to ${doubt.to} were written`,
      [
        `if ${space.name} has their rows, repeat the command with --resume-at ${doubt.to + 1}`,
        `if not, with --resume-at ${doubt.from}`,
      ],
    );
  }
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** As compilers print it, so that editors find the line. A cell must not move the cursor of a terminal. */
function renderProblem(path: string, { line, column, message }: ImportProblem): string {
  const text = `${path}${line === null ? '' : `:${line}`}: ${column === null ? '' : `${column}: `}${message}`;
  return text.replaceAll(/\p{Cc}/gu, ' ');
}

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;

function renderSummary(summary: ImportSummary): string {
  const { outcome, rows, added, updated, unchanged = 0, skipped, problemCount } = summary;
  const found = counted(problemCount, 'problem');
  const effects = Object.entries({
    added,
    updated: updated - unchanged,
    ...(unchanged > 0 && { unchanged }),
    skipped,
  });
  const counts = effects.map(([name, count]) => `${count.toLocaleString('en-US')} ${name}`).join(', ');
  if (outcome === 'imported') return `Imported ${counted(added + updated, 'row')}: ${counts}`;
  if (outcome === 'refused') return `Nothing was written: ${found}`;
  return `Checked ${counted(rows, 'row')}, and wrote nothing: ${problemCount > 0 ? found : `an import would have ${counts}`}`;
}
