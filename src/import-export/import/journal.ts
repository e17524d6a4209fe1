import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import type { Clock } from '../../base/clock.js';
import { messageOf, OperatorError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { passes, type Batch, type Checkpoint, type Run } from './run.js';

const batch = z.object({ pass: z.enum(passes), from: z.number(), to: z.number() });
const importedRows = z.object({
  /** The digest of the bytes of its file. */
  content: z.string(),
  /** A hash of each row that another import would double. */
  hashes: z.string(),
  /** The names of the file's fields, on which the hashes depend. */
  fields: z.array(z.string()).default([]),
  /** The lines that were not written. */
  skipped: z.array(z.number()),
  /** The parts of the highest id afterwards. If that row is gone, a restore or an undo can have taken back the import. */
  lastId: z.array(z.union([z.string(), z.number()])).optional(),
});
const entry = z.discriminatedUnion('is', [
  z.object({
    is: z.literal('begun'),
    id: z.string(),
    digest: z.string(),
    omitted: z.array(z.number()).optional(),
  }),
  batch.extend({ is: z.literal('sent'), at: z.number() }),
  batch.extend({
    is: z.literal('written'),
    added: z.number(),
    updated: z.number(),
    refused: z.array(z.number()),
  }),
  // Version 0.5 has recorded no rows.
  z.object({ is: z.literal('complete'), rows: importedRows.optional() }),
]);
type Entry = z.output<typeof entry>;

/** What a complete import has written. */
export type ImportedRows = z.output<typeof importedRows>;

/**
 * The run of a command, as JSON lines in a file. Each is appended before the import goes on, so after a kill only the outcome of the
 * last batch must still be on the nodes.
 */
export class Journal implements Run {
  readonly path: string;
  readonly digest: string;
  readonly isByOperator = true;
  /** The lines that the run leaves out, because the previous import has written them. Set it before `begin`. */
  omitted: readonly number[];
  readonly #clock: Clock;
  #entries: Entry[];
  /** The id of an earlier run, whose file stays until this run begins. */
  #supersededId: string | null = null;

  /** @throws OperatorError, like all methods that write */
  static read(path: string, digest: string, clock: Clock): Journal {
    const lines = access(path, () => readText(path)).split('\n');
    // A full disk can have cut a line.
    const entries = lines.flatMap((line) => entry.safeParse(parseJson(line)).data ?? []);
    if (lines.length > 1 ? entries[0]?.is !== 'begun' : lines[0] !== '')
      throw new OperatorError(`${path} is not the state of an import`, ['name another file with --state']);
    return new Journal(entries, { path, digest, clock });
  }

  private constructor(
    entries: Entry[],
    { path, digest, clock }: { path: string; digest: string; clock: Clock },
  ) {
    [this.#entries, this.path, this.digest, this.#clock] = [entries, path, digest, clock];
    this.omitted = this.#all('begun')[0]?.omitted ?? [];
  }

  get id(): string {
    const [first] = this.#entries;
    return first?.is === 'begun' ? first.id : '';
  }

  get hasBegun(): boolean {
    return this.#entries.length > 0;
  }

  /** True if it was begun with other contents or options, or for another cluster. */
  get isForeign(): boolean {
    return this.#all('begun').some(({ digest }) => digest !== this.digest);
  }

  /** The digest of the run that it records. */
  get recordedDigest(): string {
    return this.#all('begun')[0]?.digest ?? '';
  }

  /** The rows that a complete run has written. */
  get importedRows(): ImportedRows {
    const refused = this.checkpoints.flatMap((checkpoint) => checkpoint.refused);
    return this.#all('complete')[0]?.rows ?? { content: '', hashes: '', fields: [], skipped: refused };
  }

  get isComplete(): boolean {
    return this.#entries.at(-1)?.is === 'complete';
  }

  get checkpoints(): readonly Checkpoint[] {
    return this.#all('written');
  }

  /** The batch that was sent without a known outcome, and when that was first. */
  get doubt(): (Batch & { readonly at: number }) | null {
    const next = this.#entries[this.#entries.findLastIndex(({ is }) => is !== 'sent') + 1];
    return next?.is === 'sent' ? next : null;
  }

  /** Starts over. The file stays until the new run begins, so a refused import forgets nothing. */
  supersede(): void {
    this.#supersededId = this.id;
    this.#entries = [];
    this.omitted = [];
  }

  /** Fails if another command has begun meanwhile. */
  begin(): void {
    if (this.#supersededId === Journal.read(this.path, this.digest, this.#clock).id) this.remove();
    this.#append({ is: 'begun', id: randomUUID(), digest: this.digest, omitted: [...this.omitted] }, 'wx');
  }

  onSending(sent: Batch): void {
    if (this.doubt === null) this.#append({ is: 'sent', ...sent, at: this.#clock.date().getTime() });
  }

  onWritten(checkpoint: Checkpoint): void {
    this.#append({ is: 'written', ...checkpoint, refused: [...checkpoint.refused] });
  }

  complete(rows: ImportedRows): void {
    if (!this.isComplete) this.#append({ is: 'complete', rows });
  }

  remove(): void {
    access(this.path, () => rmSync(this.path, { force: true }));
    this.#entries = [];
  }

  #all<Kind extends Entry['is']>(kind: Kind) {
    return this.#entries.filter((each): each is Extract<Entry, { is: Kind }> => each.is === kind);
  }

  #append(added: Entry, flag = 'a'): void {
    access(this.path, () => writeFileSync(this.path, `\n${JSON.stringify(added)}`, { flag }));
    this.#entries.push(added);
  }
}

const readText = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

function access<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw new OperatorError(
      `Cannot keep the state of the import in ${path} (see --state)`,
      [messageOf(cause)],
      { cause },
    );
  }
}
