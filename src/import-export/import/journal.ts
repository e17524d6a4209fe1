import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import type { Clock } from '../../base/clock.js';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import type { LinesByLabel } from './labels/unresolved-lines.js';
import { writePasses, type ImportBatch, type ImportCheckpoint, type ImportRun } from './run.js';

const batchSchema = z.object({
  pass: z.enum(writePasses),
  from: z.number(),
  to: z.number(),
  round: z.number().optional(),
});

const idPartsSchema = z.array(z.union([z.string(), z.number()]));

const importedRowsSchema = z.object({
  /** The digest of the imported file's bytes. */
  content: z.string(),
  /** The hashes, in Base64, of the rows without an id. They let the next import recognize these rows, which it would add again. */
  hashes: z.string(),
  /** The names of the file's fields, on which the hashes depend. */
  fields: z.array(z.string()).default([]),
  /** The lines that were not written. */
  skipped: z.array(z.number()),
  /**
   * The highest id after the import, with one value per key field. If that row is gone, a restore or an undo may have
   * reverted the import.
   */
  lastId: idPartsSchema.optional(),
});

/** One line of a journal. The order is `begun`, then `sent` and `written` for each batch of rows, then `complete`. */
const entrySchema = z.discriminatedUnion('is', [
  z.object({
    is: z.literal('begun'),
    id: z.string(),
    digest: z.string(),
    parentsFirst: z.boolean().optional(),
    omitted: z.array(z.number()).optional(),
    unresolved: z.record(z.string(), z.array(z.number()).readonly()).optional(),
  }),
  batchSchema.extend({ is: z.literal('sent'), at: z.number() }),
  batchSchema.extend({
    is: z.literal('written'),
    added: z.number(),
    updated: z.number(),
    refused: z.array(z.number()),
    lastId: idPartsSchema.optional(),
  }),
  // A stored journal can lack `rows`.
  z.object({ is: z.literal('complete'), rows: importedRowsSchema.optional() }),
]);
type JournalEntry = z.output<typeof entrySchema>;

/** What a complete import has written. */
export type ImportedRows = z.output<typeof importedRowsSchema>;

/**
 * Records the progress of the command `import` as JSON lines in a file, so that the command can resume. A "run" is one import with all
 * its attempts. Each line is appended before the import goes on, so after a kill only the outcome of the last batch is unknown.
 * Methods that access the file throw OperatorError.
 */
export class ImportJournal implements ImportRun {
  readonly path: string;
  /** Identifies the file contents, the options and the cluster of the current command. */
  readonly digest: string;
  /** Marks an import from the command line. An import over HTTP has no journal. */
  readonly isByOperator = true;
  /** The lines that the run leaves out, because the previous import has written them. Set it before `begin`. */
  omitted: readonly number[];
  readonly #clock: Clock;
  #entries: JournalEntry[];
  /** The id of an earlier run, whose file stays until this run begins. */
  #supersededId: string | null = null;
  /** What `begin` records as `unresolvedLines`. */
  #linesToRecord: LinesByLabel = {};

  /** Loads a journal. A missing or empty file gives a journal that has not begun. */
  static read(path: string, digest: string, clock: Clock): ImportJournal {
    const text = accessJournalFile(path, () => readText(path));
    const lines = text.split('\n');
    // Invalid lines are skipped: a full disk can have cut a line.
    const entries = lines.flatMap((line) => entrySchema.safeParse(parseJson(line)).data ?? []);

    // `#append` writes a line break before each entry, so a journal has at least two lines.
    const isJournal = lines.length > 1 && entries[0]?.is === 'begun';
    if (text !== '' && !isJournal)
      throw new OperatorError(`${path} is not the state of an import`, ['name another file with --state']);
    return new ImportJournal(entries, { path, digest, clock });
  }

  private constructor(
    entries: JournalEntry[],
    { path, digest, clock }: { path: string; digest: string; clock: Clock },
  ) {
    this.#entries = entries;
    this.path = path;
    this.digest = digest;
    this.#clock = clock;
    this.omitted = this.#listEntries('begun')[0]?.omitted ?? [];
  }

  /** The id of the recorded run, or the empty string if no run has begun. */
  get id(): string {
    const [first] = this.#entries;
    return first?.is === 'begun' ? first.id : '';
  }

  get hasFileOrder(): boolean {
    return this.#listEntries('begun').some(({ parentsFirst }) => !parentsFirst);
  }

  get hasBegun(): boolean {
    return this.#entries.length > 0;
  }

  /** True if the recorded run had other file contents, other options or another cluster than the current command. */
  get isForeign(): boolean {
    return this.#listEntries('begun').some(({ digest }) => digest !== this.digest);
  }

  /** The digest of the recorded run, or the empty string if no run has begun. */
  get recordedDigest(): string {
    return this.#listEntries('begun')[0]?.digest ?? '';
  }

  /** The rows that a complete run has written. If the journal has no `complete` entry with `rows`, only the refused lines are known. */
  get importedRows(): ImportedRows {
    const refused = this.checkpoints.flatMap((checkpoint) => checkpoint.refused);
    return (
      this.#listEntries('complete')[0]?.rows ?? { content: '', hashes: '', fields: [], skipped: refused }
    );
  }

  get unresolvedLines(): LinesByLabel | undefined {
    return this.#listEntries('begun')[0]?.unresolved;
  }

  keepUnresolvedLines(lines: LinesByLabel): void {
    this.#linesToRecord = lines;
  }

  get isComplete(): boolean {
    return this.#entries.at(-1)?.is === 'complete';
  }

  /** The results of the batches that are finished. */
  get checkpoints(): readonly ImportCheckpoint[] {
    return this.#listEntries('written');
  }

  /** The batch that was sent but has no recorded outcome, or null. `at` is the time of its first sending, in epoch milliseconds. */
  get batchInDoubt(): (ImportBatch & { readonly at: number }) | null {
    const lastSettledIndex = this.#entries.findLastIndex((entry) => entry.is !== 'sent');
    const nextEntry = this.#entries[lastSettledIndex + 1];
    return nextEntry?.is === 'sent' ? nextEntry : null;
  }

  /** Forgets the recorded run, to start over. The file stays until `begin`, so its record survives if the new import is refused. */
  supersede(): void {
    this.#supersededId = this.id;
    this.#entries = [];
    this.omitted = [];
  }

  /** Creates the file for a new run, in place of the file of a superseded run. Fails if another command has begun meanwhile. */
  begin(): void {
    const journalOnDisk = ImportJournal.read(this.path, this.digest, this.#clock);
    if (journalOnDisk.id === this.#supersededId) this.remove();

    const choices = { omitted: [...this.omitted], unresolved: this.#linesToRecord, parentsFirst: true };
    // The flag `wx` fails if the file exists.
    this.#append({ is: 'begun', id: randomUUID(), digest: this.digest, ...choices }, 'wx');
  }

  onSending(sent: ImportBatch): void {
    // A batch can be sent several times: in parts, or by a resumed import. Only its first sending is recorded.
    if (this.batchInDoubt === null) this.#append({ is: 'sent', ...sent, at: this.#clock.date().getTime() });
  }

  onWritten(checkpoint: ImportCheckpoint): void {
    this.#append({ is: 'written', ...checkpoint, refused: [...checkpoint.refused] });
  }

  complete(rows: ImportedRows): void {
    if (!this.isComplete) this.#append({ is: 'complete', rows });
  }

  remove(): void {
    accessJournalFile(this.path, () => rmSync(this.path, { force: true }));
    this.#entries = [];
  }

  #listEntries<Kind extends JournalEntry['is']>(kind: Kind) {
    return this.#entries.filter((entry): entry is Extract<JournalEntry, { is: Kind }> => entry.is === kind);
  }

  #append(entry: JournalEntry, flag: 'a' | 'wx' = 'a'): void {
    accessJournalFile(this.path, () => writeFileSync(this.path, `\n${JSON.stringify(entry)}`, { flag }));
    this.#entries.push(entry);
  }
}

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** Runs a file operation, and turns its failure into a message for the user. */
function accessJournalFile<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw new OperatorError(
      `Cannot keep the state of the import in ${path} (see --state)`,
      [getErrorMessage(cause)],
      { cause },
    );
  }
}
