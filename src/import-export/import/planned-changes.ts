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

const previewedChangesSchema = z.object({
  digest: z.string(),
  /** The distinct lists of changed fields, by their GraphQL names. Like `byLine`, empty if the token would be too long. */
  fieldLists: z.array(z.array(z.string())).default([]),
  /** For each line that has a stored row, an index of `fieldLists`. */
  byLine: z.array(z.number().nullable()).default([]),
});

/** The content of a token. */
export type PreviewedChanges = z.output<typeof previewedChangesSchema>;

const encodeToken = (changes: Partial<PreviewedChanges>): string =>
  deflateRawSync(JSON.stringify(changes)).toString('base64url');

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
    const listIndex = this.#listIndexes.get(key) ?? this.#fieldLists.push(fields) - 1;
    this.#listIndexes.set(key, listIndex);
    this.#byLine[row.line] = listIndex;

    const replacements = fields.map((field) => [readVisibleValue(target, field), row.values[field.index]]);
    this.#hash.update(JSON.stringify([row.line, key, replacements]));
    return fields;
  }

  /** Undefined if the line has no stored row. */
  findChangedFields(line: number): readonly SpaceField[] | undefined {
    return this.#fieldLists[this.#byLine[line] ?? -1];
  }

  /** If the differences do not fit into the token, an import with it is refused after any change of them. */
  toToken(): string {
    const { digest } = this;
    const fieldLists = this.#fieldLists.map((fields) => fields.map(({ graphqlName }) => graphqlName));
    const token = encodeToken({ digest, fieldLists, byLine: this.#byLine });
    return token.length <= maxTokenLength ? token : encodeToken({ digest });
  }
}
