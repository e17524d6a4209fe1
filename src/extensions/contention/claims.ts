import { haveCommonField, uniteFields, type FieldSet } from '../../records/query/field-use.js';
import { toReadRowsKey, type SeenRead } from '../../records/query/read.js';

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

/** Returns the claims of a run on its reads with the wanted keys. */
export function collectClaims(
  reads: readonly SeenRead[],
  toClaim: (seen: SeenRead) => Claim,
  isWanted: (key: string) => boolean = () => true,
): Claims {
  const claims = new Map<string, Claim>();
  for (const seen of reads) {
    const key = toReadRowsKey(seen.read);
    if (!isWanted(key)) continue;
    const claim = toClaim(seen);
    const earlier = claims.get(key);
    claims.set(key, earlier === undefined ? claim : uniteClaims(earlier, claim));
  }
  return claims;
}

/** Others wait for a repeated run for twice the duration of the refused run, plus some time for the network and the commit. */
export const toLeaderTurnMs = (runMs: number): number => 2 * runMs + 100;

const uniteClaims = (first: Claim, second: Claim): Claim => ({
  space: first.space,
  uses: uniteFields(first.uses, second.uses),
  changes: uniteFields(first.changes, second.changes),
});
