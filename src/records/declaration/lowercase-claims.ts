import { listClaimComparisons } from '../model/claim-comparisons.js';
import { listDeclaredSpaces, type Space, type SpaceField } from '../model/space.js';
import type { ReportProblem } from './declared-entries.js';

/*
 * The claim `sub` of a token is case-sensitive: `aB3` and `ab3` are two users. In a field with `lowercase: true`, these users would own
 * each other's rows. Only the gateway makes this check, because the nodes read no rules.
 */

const subjectClaim = 'sub';

/** Returns the fields that the rules of these spaces compare with each claim. */
export function groupFieldsByClaim(spaces: readonly Space[]): ReadonlyMap<string, ReadonlySet<SpaceField>> {
  const fieldsByClaim = new Map<string, Set<SpaceField>>();
  for (const { claim, space, fieldName } of spaces.flatMap((each) => listClaimComparisons(each, spaces))) {
    const field = space.fields.find(({ name }) => name === fieldName);
    if (field !== undefined) fieldsByClaim.getOrInsertComputed(claim, () => new Set()).add(field);
  }
  return fieldsByClaim;
}

/** Reports each field with `lowercase: true` that a rule compares with `sub`, or that `default` or `on_update` fills with `sub`. */
export function checkLowercaseClaims(allSpaces: readonly Space[], report: ReportProblem): void {
  const spaces = listDeclaredSpaces(allSpaces);
  const comparedFields = groupFieldsByClaim(spaces).get(subjectClaim) ?? new Set();

  for (const space of spaces) {
    for (const field of space.fields) {
      const holdsSubject =
        [field.preset, field.updateClaim].includes(subjectClaim) || comparedFields.has(field);
      if (field.isLowercase && holdsSubject)
        report(
          `spaces.${space.name}.fields[${field.index}].lowercase`,
          'is not for a field that holds the claim sub: the ids of two users can differ only in case',
        );
    }
  }
}
