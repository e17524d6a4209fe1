import { createHash } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import type { SpaceField } from '../../records/model/space.js';
import type { FileRow } from '../read/row-file.js';
import { listFieldsChangedByRow, readVisibleValue, type UpdateTarget } from './differences.js';
import type { ImportPlan } from './plan.js';

/*
 * A file is older than its import, so most of its cells only repeat stored values, which others can change meanwhile. An import
 * therefore writes only the fields in which its check has found a difference. A dry run hands these differences to its client as a token,
 * so that a later import on any gateway does what the preview has shown.
 */

/** Proxies limit a request line to 8 kB. */
const maxTokenLength = 4_000;
/** So many checksums take about half of a token. */
const maxChecksums = 250;
const checksumLength = 4;

const previewedChangesSchema = z.object({
  digest: z.string(),
  /** The distinct lists of changed fields, by their GraphQL names. Like `byLine`, empty if the token would be too long. */
  fieldLists: z.array(z.array(z.string())).default([]),
  /** For each line that has a stored row, an index of `fieldLists`. */
  byLine: z.array(z.number().nullable()).default([]),
  /** The first lines that change a row, each with a checksum of its old and new values. They only serve to name a line in a refusal. */
  checksums: z.array(z.tuple([z.number(), z.string()])).default([]),
  /** True if the lists are empty for lack of room. */
  lacksLists: z.boolean().default(false),
});

/** The content of a token. */
export type PreviewedChanges = z.output<typeof previewedChangesSchema>;

/** A line of the file, and what has happened to its stored row since the preview. */
export interface OutdatedLine {
  readonly line: number;
  readonly fate: 'added' | 'changed' | 'removed';
}

const encodeToken = (changes: Partial<PreviewedChanges>): string =>
  deflateRawSync(JSON.stringify(changes)).toString('base64url');

const computeChecksum = (text: string): string =>
  createHash('sha256').update(text).digest('base64url').slice(0, checksumLength);

/** @throws BadInputError */
export function parsePreviewToken(token: string): PreviewedChanges {
  try {
    const deflated = Buffer.from(token.slice(0, maxTokenLength), 'base64url');
    return previewedChangesSchema.parse(JSON.parse(inflateRawSync(deflated).toString()));
  } catch {
    throw new BadInputError('preview', 'must be the previewToken of a dry run');
  }
}

/** Gives a row the stored value in each field that the preview has shown as unchanged. */
export function withUnchangedValues(
  row: FileRow,
  target: UpdateTarget,
  { plan, previewed }: { readonly plan: ImportPlan; readonly previewed: PreviewedChanges },
): FileRow {
  const shownNames = previewed.fieldLists[previewed.byLine[row.line] ?? -1];
  if (shownNames === undefined) return row;

  const values = [...row.values];
  for (const field of listFieldsChangedByRow(plan, row, target)) {
    const storedValue = readVisibleValue(target, field);
    if (storedValue !== undefined && !shownNames.includes(field.graphqlName))
      values[field.index] = storedValue;
  }
  return { ...row, values };
}

/** The differences between a file and the stored rows, as one check has found them. */
export class PlannedChanges {
  readonly #plan: ImportPlan;
  readonly #fieldLists: (readonly SpaceField[])[] = [];
  readonly #listIndexes = new Map<string, number>();
  /** For each line that has a stored row, an index of `#fieldLists`. */
  readonly #byLine: number[] = [];
  readonly #checksumsByLine = new Map<number, string>();
  readonly #hash = createHash('sha256');

  constructor(plan: ImportPlan) {
    this.#plan = plan;
  }

  /** Equal for two checks that have found stored rows for the same lines, and would replace the same values in them. */
  get digest(): string {
    return this.#hash.copy().digest('base64url');
  }

  /** Notes a row of the file that has a stored row. Returns the fields that it changes. */
  add(row: FileRow, target: UpdateTarget): readonly SpaceField[] {
    const fields = listFieldsChangedByRow(this.#plan, row, target);
    const key = fields.map(({ index }) => index).join();
    const listIndex = this.#listIndexes.getOrInsertComputed(key, () => this.#fieldLists.push(fields) - 1);
    this.#byLine[row.line] = listIndex;

    const replacements = fields.map((field) => [readVisibleValue(target, field), row.values[field.index]]);
    const description = JSON.stringify([row.line, key, replacements]);
    this.#hash.update(description);
    if (fields.length > 0 && this.#checksumsByLine.size < maxChecksums)
      this.#checksumsByLine.set(row.line, computeChecksum(description));
    return fields;
  }

  /** Undefined if the line has no stored row. */
  findChangedFields(line: number): readonly SpaceField[] | undefined {
    return this.#fieldLists[this.#byLine[line] ?? -1];
  }

  /** Yields the lines whose stored rows are not as a preview has found them, as far as its token tells. */
  *findOutdatedLines({
    fieldLists,
    byLine,
    checksums,
    lacksLists,
  }: PreviewedChanges): Iterable<OutdatedLine> {
    const shownChecksums = new Map(checksums);
    if (lacksLists) {
      for (const [line, checksum] of shownChecksums)
        if (this.#hasOtherChecksum(line, checksum)) yield { line, fate: 'changed' };
      return;
    }

    const lineCount = Math.max(byLine.length, this.#byLine.length);
    for (let line = 1; line < lineCount; line++) {
      const shownNames = fieldLists[byLine[line] ?? -1];
      const names = this.findChangedFields(line)?.map(({ graphqlName }) => graphqlName);
      if (shownNames === undefined && names !== undefined) yield { line, fate: 'added' };
      else if (shownNames !== undefined && names === undefined) yield { line, fate: 'removed' };
      else if (shownNames?.join() !== names?.join() || this.#hasOtherChecksum(line, shownChecksums.get(line)))
        yield { line, fate: 'changed' };
    }
  }

  #hasOtherChecksum(line: number, shown: string | undefined): boolean {
    const checksum = this.#checksumsByLine.get(line);
    return shown !== undefined && checksum !== undefined && checksum !== shown;
  }

  /** If the differences do not fit into the token, an import with it is refused after any change of them. */
  toToken(): string {
    const { digest } = this;
    const fieldLists = this.#fieldLists.map((fields) => fields.map(({ graphqlName }) => graphqlName));
    const checksums = [...this.#checksumsByLine];
    const lists = { fieldLists, byLine: this.#byLine };
    for (const details of [{ ...lists, checksums }, lists]) {
      const token = encodeToken({ digest, ...details });
      if (token.length <= maxTokenLength) return token;
    }
    return encodeToken({ digest, checksums, lacksLists: true });
  }
}
