import { formerOf } from '../../../records/model/former-names.js';
import type { SpaceField } from '../../../records/model/space.js';
import { UnreadableFileError, type FileRow, type Rows } from '../../read/row-file.js';
import type { ImportedRows, Journal } from '../journal.js';
import { maxFileRows, repeatedChoices, type ImportOptions } from '../options.js';
import type { Plan } from '../plan.js';
import { hashValues } from './row-hash.js';

export interface PreviousImport extends ImportedRows {
  /** The file of its state. */
  readonly path: string;
  /** `sameCommand`: its file had the same name, contents and options. `sameFile`: only the same name. */
  readonly relation: 'sameCommand' | 'sameFile' | 'otherFile';
}

interface RepeatsOptions {
  /** The digest of the bytes of the file. */
  readonly content: string;
  readonly previous: PreviousImport | null;
  readonly answer: ImportOptions['repeated'];
  readonly onOmitted: (count: number) => void;
}

const hashRow = (fields: readonly SpaceField[], { values }: FileRow): number =>
  hashValues(fields, ({ index }) => values[index]);

/**
 * Keeps the command from adding a row without an id twice. It finds the rows of a file that the previous import has written, and
 * lists those of this import for the next one.
 */
export class Repeats {
  readonly #journal: Journal;
  readonly #options: RepeatsOptions;
  /** The line of each row that can double, and at the same index its hash. */
  readonly #lines: number[] = [];
  readonly #hashes: number[] = [];
  #columns: ReadonlyMap<SpaceField, string> = new Map();
  #skipped: ReadonlySet<number> = new Set();

  constructor(journal: Journal, options: RepeatsOptions) {
    this.#journal = journal;
    this.#options = options;
  }

  /** The rows to import. Rejects with UnreadableFileError, also to ask what to do with repeated ones. */
  async select(plan: Plan): Promise<Rows> {
    this.#columns = plan.file.columns;
    // A resumed run must have the same batches.
    if (!this.#journal.hasBegun) this.#journal.omitted = await this.#chooseOmitted(plan);
    const omitted = new Set(this.#journal.omitted);
    if (omitted.size > 0) this.#options.onOmitted(omitted.size);
    const remember = (row: FileRow) => {
      if (row.line <= (this.#lines.at(-1) ?? 0) || !plan.canDouble(row)) return;
      this.#lines.push(row.line);
      this.#hashes.push(hashRow(plan.space.fields, row));
    };
    return {
      async *rows() {
        for await (const rows of plan.file.rows()) {
          for (const row of rows) remember(row);
          const selected = rows.filter(({ line }) => !omitted.has(line));
          if (selected.length > 0) yield selected;
        }
      },
    };
  }

  /** True if `select` has left out rows of the previous import. */
  get hasOmitted(): boolean {
    return this.#journal.omitted.length > 0;
  }

  /** Takes the lines that the import has not written. */
  noteSkipped(lines: ReadonlySet<number>): void {
    this.#skipped = lines;
  }

  /** The record for the next import. Null if the nodes would refuse or update every row the second time. */
  listImported(): ImportedRows | null {
    const hashes = this.#hashes.filter((_, at) => !this.#skipped.has(this.#lines[at] ?? 0));
    if (hashes.length === 0) return null;
    // A row whose references were refused is stored, but not complete.
    const incomplete = this.#journal.checkpoints.flatMap(({ refused }) => refused);
    return {
      content: this.#options.content,
      hashes: Buffer.from(Float64Array.from(hashes).buffer).toString('base64'),
      fields: Array.from(this.#columns.keys(), ({ name }) => name),
      skipped: [...new Set([...this.#skipped, ...incomplete])],
    };
  }

  async #chooseOmitted(plan: Plan): Promise<readonly number[]> {
    const { previous, answer, content } = this.#options;
    if (previous === null) return [];
    const isRetry = previous.relation === 'sameCommand';
    if (answer === 'add' && !isRetry) return [];
    const hasSameBytes = isRetry || previous.content === content;
    const fields = nameFieldsAsBefore(plan, previous);
    const lost = previous.fields.filter((name) => !fields.some((field) => field.name === name));
    if (!hasSameBytes && lost.length > 0 && previous.relation === 'sameFile')
      throw askAboutLostFields(lost, previous);
    const isWritten = hasSameBytes ? matchByLine(previous) : matchByValues(fields, previous);
    const repeated: number[] = [];
    let count = 0;
    for await (const rows of plan.file.rows()) {
      for (const row of rows) {
        if (!isRetry && !plan.canDouble(row)) continue;
        count += 1;
        if (isWritten(row)) repeated.push(row.line);
      }
      // The check refuses such a file.
      if (count > maxFileRows) return [];
    }
    if (isRetry || answer === 'skip' || repeated.length === 0) return repeated;
    // Two files can have some equal rows by chance, such as the payments of two days.
    if (previous.relation === 'otherFile' && repeated.length < count / 2) return [];
    throw askAboutRepeats(repeated, { count, path: previous.path });
  }
}

/** A field that was renamed since the previous import gets the name that it had then. */
const nameFieldsAsBefore = ({ space }: Plan, previous: ImportedRows): readonly SpaceField[] =>
  space.fields.map((field) => (previous.fields.includes(formerOf(field).name) ? formerOf(field) : field));

/** For the same bytes, whose values other options can read differently. */
function matchByLine({ skipped }: ImportedRows): (row: FileRow) => boolean {
  const lines = new Set(skipped);
  return ({ line }) => !lines.has(line);
}

/** Each row of the previous import matches one row: a file can have a third payment that equals two earlier ones. */
function matchByValues(fields: readonly SpaceField[], { hashes }: ImportedRows): (row: FileRow) => boolean {
  const bytes = Uint8Array.from(Buffer.from(hashes, 'base64'));
  const counts = new Map<number, number>();
  for (const hash of new Float64Array(
    bytes.buffer,
    0,
    Math.floor(bytes.length / Float64Array.BYTES_PER_ELEMENT),
  ))
    counts.set(hash, (counts.get(hash) ?? 0) + 1);
  return (row) => {
    const hash = hashRow(fields, row);
    const left = counts.get(hash) ?? 0;
    if (left === 0 || row.problems.length > 0) return false;
    counts.set(hash, left - 1);
    return true;
  };
}

function askAboutRepeats(lines: readonly number[], { count, path }: { count: number; path: string }): Error {
  const share = `${lines.length.toLocaleString('en-US')} of ${count.toLocaleString('en-US')}`;
  const fact = `This row repeats the previous import, which ${path} records (${share} rows without an id do)`;
  const advice = 'use --repeated skip to add only the other rows, or --repeated add to add all of them again';
  const question = { option: 'repeated', choices: repeatedChoices } as const;
  return new UnreadableFileError([
    { line: lines[0] ?? null, column: null, message: `${fact}: ${advice}`, question },
  ]);
}

function askAboutLostFields(names: readonly string[], { path }: PreviousImport): Error {
  const fact = `The rows cannot be compared with the previous import, which ${path} records, because the space no longer has ${names.join(', ')}`;
  const advice = 'remove the imported rows from the file, and use --repeated add';
  const question = { option: 'repeated', choices: ['add'] } as const;
  return new UnreadableFileError([{ line: null, column: null, message: `${fact}: ${advice}`, question }]);
}
