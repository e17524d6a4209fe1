import { toFormerField } from '../../../records/model/former-names.js';
import type { SpaceField } from '../../../records/model/space.js';
import {
  UnreadableFileError,
  createUnreadableError,
  type FileRow,
  type RowSequence,
} from '../../read/row-file.js';
import type { ImportedRows, ImportJournal } from '../journal.js';
import { maxFileRows, repeatedChoices, type ImportOptions } from '../options.js';
import type { ImportPlan } from '../plan.js';
import { hashValues } from './row-hash.js';

/*
 * What happens when an import is repeated.
 *
 * A row without an id gets a new id each time that it is added, so the nodes cannot tell that it is a repeat. The command `import`
 * therefore keeps a journal (journal.ts) beside the file. A journal is "foreign" if its run had other file contents, options or nodes
 * than this run. The state of the journal decides what the command does:
 *
 * | journal of the file | `relation` | the command |
 * | --- | --- | --- |
 * | unfinished | | resumes, and leaves out the same rows as before (import-resumption.ts) |
 * | unfinished and foreign | | refuses to run |
 * | complete | `sameCommand` | imports only the lines that were skipped, if there are any |
 * | complete and foreign | `sameFile` | asks the user when any row repeats the previous import |
 * | none, but the space's newest journal in the folder is complete | `otherFile` | asks the user when at least half of the rows without an id repeat |
 * | none | | imports all rows |
 *
 * `--repeated skip` or `--repeated add` answers the question in advance. The rows of an unchanged file are recognized by their lines,
 * and other rows by their hashes. A complete journal is kept only if it has rows that could be added twice.
 *
 * A journal is ignored with `--restart`, if the space has been emptied since, or if it records a complete import into another cluster.
 * import-state.ts has the exact conditions.
 *
 * An upsert by id has a second guard, which needs no journal and so also works over HTTP. It asks the user when a row without an id has a "twin":
 * a stored row with the same values (stored-twins.ts). This guard is off with `--repeated add`, or if repeats are already left out.
 */

export interface PreviousImport extends ImportedRows {
  /** The path of the journal that records the previous import. */
  readonly path: string;
  /** What the previous import shares with this import: see the table at the top of repeats.ts. */
  readonly relation: 'sameCommand' | 'sameFile' | 'otherFile';
}

interface RepeatsOptions {
  /** The digest of the bytes of the file. */
  readonly content: string;
  readonly previous: PreviousImport | null;
  /** The option `--repeated`: whether to `skip` repeated rows, or to `add` them again. Undefined to ask the user. */
  readonly answer: ImportOptions['repeated'];
  /** Called with the number of rows that are left out, if there are any. */
  readonly onOmitted: (count: number) => void;
}

/** A pending reference is left out, because it has a value only after the import that adds the row. */
function hashRow(fields: readonly SpaceField[], { values, pendingReferences = [] }: FileRow): number {
  const isPending = (index: number) => pendingReferences.some((reference) => reference.index === index);
  return hashValues(fields, ({ index }) => (isPending(index) ? undefined : values[index]));
}

/** Leaves out the rows that the previous import has written, and collects the hashes of this import for the next one. */
export class RepeatedRowGuard {
  readonly #journal: ImportJournal;
  readonly #options: RepeatsOptions;
  /** The hash of each row without an id, by its line. The last pass over the file counts, because its labels have their final ids. */
  readonly #hashes: number[] = [];
  #columns: ReadonlyMap<SpaceField, string> = new Map();
  #skippedLines: ReadonlySet<number> = new Set();

  constructor(journal: ImportJournal, options: RepeatsOptions) {
    this.#journal = journal;
    this.#options = options;
  }

  /**
   * Resolves to the rows to import, and stores the omitted lines in the journal. Reading the result collects the hashes of the rows.
   * Rejects with UnreadableFileError, also to ask the user what to do with repeated rows.
   */
  async selectAndTrackRows(plan: ImportPlan): Promise<RowSequence> {
    this.#columns = plan.file.columns;
    // A resumed import keeps its earlier choice, because it must send the same batches.
    if (!this.#journal.hasBegun) this.#journal.omitted = await this.#chooseOmittedLines(plan);

    const omittedLines = new Set(this.#journal.omitted);
    if (omittedLines.size > 0) this.#options.onOmitted(omittedLines.size);
    return { rows: () => this.#readAndTrackRows(plan, omittedLines) };
  }

  async *#readAndTrackRows(
    plan: ImportPlan,
    omittedLines: ReadonlySet<number>,
  ): AsyncGenerator<readonly FileRow[]> {
    for await (const rows of plan.file.rows()) {
      for (const row of rows) {
        if (plan.canBeAddedTwice(row)) this.#hashes[row.line] = hashRow(plan.space.fields, row);
      }
      const selectedRows = rows.filter(({ line }) => !omittedLines.has(line));
      if (selectedRows.length > 0) yield selectedRows;
    }
  }

  /** True if rows are left out because the previous import has written them. */
  get hasOmittedRows(): boolean {
    return this.#journal.omitted.length > 0;
  }

  /** Records the lines that this import has not written because of problems. */
  recordSkippedLines(lines: ReadonlySet<number>): void {
    this.#skippedLines = lines;
  }

  /** Returns what the next import must know about this import. Returns null if no written row could be added a second time. */
  listImported(): ImportedRows | null {
    const writtenHashes = this.#hashes.filter((_, line) => !this.#skippedLines.has(line));
    if (writtenHashes.length === 0) return null;

    // Unlike `#skippedLines`, the refused lines include rows that are stored but incomplete, because only their references were refused.
    const refusedLines = this.#journal.checkpoints.flatMap(({ refused }) => refused);
    const unfinishedLines = new Set([...this.#skippedLines, ...refusedLines]);
    return {
      content: this.#options.content,
      hashes: encodeHashes(writtenHashes),
      fields: Array.from(this.#columns.keys(), ({ name }) => name),
      skipped: [...unfinishedLines],
    };
  }

  async #chooseOmittedLines(plan: ImportPlan): Promise<readonly number[]> {
    const { previous, answer } = this.#options;
    if (previous === null) return [];

    // Repeating the same command only retries the lines that were skipped, so it leaves out rows with an id too.
    const isRetry = previous.relation === 'sameCommand';
    if (answer === 'add' && !isRetry) return [];

    const wasWritten = this.#chooseMatcher(plan, previous);
    const repeatedLines: number[] = [];
    let candidateCount = 0;
    for await (const rows of plan.file.rows()) {
      const candidates = rows.filter((row) => isRetry || plan.canBeAddedTwice(row));
      candidateCount += candidates.length;
      // The import will refuse a file with so many rows anyway.
      if (candidateCount > maxFileRows) return [];
      repeatedLines.push(...candidates.filter(wasWritten).map(({ line }) => line));
    }
    if (isRetry || answer === 'skip' || repeatedLines.length === 0) return repeatedLines;

    // Different files, such as the payments of two days, can share some rows by chance.
    const isCoincidence = previous.relation === 'otherFile' && repeatedLines.length < candidateCount / 2;
    if (isCoincidence) return [];
    throw askAboutRepeats(repeatedLines, { candidateCount, path: previous.path });
  }

  /**
   * Returns a test for whether the previous import has written a row. Throws if that import was of the same file and had fields that
   * the space no longer has: its hashes include these fields, so they would match no row.
   */
  #chooseMatcher(plan: ImportPlan, previous: PreviousImport): RowPredicate {
    const isUnchanged = previous.relation === 'sameCommand' || previous.content === this.#options.content;
    if (isUnchanged) return createLineMatcher(previous);

    const fields = listFieldsWithPreviousNames(plan, previous);
    const lostNames = previous.fields.filter((name) => !fields.some((field) => field.name === name));
    if (lostNames.length > 0 && previous.relation === 'sameFile')
      throw askAboutLostFields(lostNames, previous);
    return createHashMatcher(fields, previous);
  }
}

type RowPredicate = (row: FileRow) => boolean;

/** Returns the fields with the names that they had in the previous import, because the hash of a row includes these names. */
const listFieldsWithPreviousNames = ({ space }: ImportPlan, previous: ImportedRows): readonly SpaceField[] =>
  space.fields.map((field) =>
    previous.fields.includes(toFormerField(field).name) ? toFormerField(field) : field,
  );

/** Matches the rows of an unchanged file by their line numbers. Hashes would fail if other options read the values differently. */
function createLineMatcher({ skipped }: ImportedRows): RowPredicate {
  const skippedLines = new Set(skipped);
  return ({ line }) => !skippedLines.has(line);
}

/** Matches rows by their values. Each match uses up one hash: if two equal payments were imported, a third equal payment is new. */
function createHashMatcher(fields: readonly SpaceField[], { hashes }: ImportedRows): RowPredicate {
  const unusedCounts = new Map<number, number>();
  for (const hash of decodeHashes(hashes)) unusedCounts.set(hash, (unusedCounts.get(hash) ?? 0) + 1);

  return (row) => {
    const hash = hashRow(fields, row);
    const unusedCount = unusedCounts.get(hash) ?? 0;
    // A row with problems lacks its invalid values, so its hash can equal that of a different row.
    if (unusedCount === 0 || row.problems.length > 0) return false;

    unusedCounts.set(hash, unusedCount - 1);
    return true;
  };
}

function encodeHashes(hashes: readonly number[]): string {
  return Buffer.from(Float64Array.from(hashes).buffer).toString('base64');
}

function decodeHashes(base64: string): Float64Array {
  // The bytes are copied, because a Buffer can begin in the middle of a shared ArrayBuffer.
  const bytes = Uint8Array.from(Buffer.from(base64, 'base64'));
  const hashCount = Math.floor(bytes.length / Float64Array.BYTES_PER_ELEMENT);
  return new Float64Array(bytes.buffer, 0, hashCount);
}

function askAboutRepeats(
  lines: readonly number[],
  { candidateCount, path }: { candidateCount: number; path: string },
): Error {
  const share = `${lines.length.toLocaleString('en-US')} of ${candidateCount.toLocaleString('en-US')}`;
  const fact = `This row repeats the previous import, which ${path} records (${share} rows without an id do)`;
  const advice = 'use --repeated skip to add only the other rows, or --repeated add to add all of them again';
  const question = { option: 'repeated', choices: repeatedChoices } as const;
  return createUnreadableError(lines[0] ?? null, `${fact}: ${advice}`, question);
}

function askAboutLostFields(names: readonly string[], { path }: PreviousImport): Error {
  const fact = `The rows cannot be compared with the previous import, which ${path} records, because the space no longer has ${names.join(', ')}`;
  const advice = 'remove the imported rows from the file, and use --repeated add';
  const question = { option: 'repeated', choices: ['add'] } as const;
  return new UnreadableFileError([{ line: null, column: null, message: `${fact}: ${advice}`, question }]);
}
