import { haveCommonField, uniteFields, type FieldSet } from '../../records/query/field-use.js';

/** What a call does with the rows of a read. */
export interface Claim {
  readonly space: string;
  readonly uses: FieldSet;
  readonly changes: FieldSet;
}

/** Claims by the key of their read: `toReadRowsKey`. */
export type Claims = ReadonlyMap<string, Claim>;

/** True if the commit of `writer` makes `reader` run again. */
export const invalidates = (writer: Claim, reader: Claim): boolean =>
  haveCommonField(writer.changes, reader.uses);

export const excludeEachOther = (first: Claim, second: Claim): boolean =>
  invalidates(first, second) || invalidates(second, first);

/** True if only one call with this claim can succeed at a time. */
export const isExclusive = (claim: Claim): boolean => invalidates(claim, claim);

export const uniteClaims = (first: Claim, second: Claim): Claim => ({
  space: first.space,
  uses: uniteFields(first.uses, second.uses),
  changes: uniteFields(first.changes, second.changes),
});
