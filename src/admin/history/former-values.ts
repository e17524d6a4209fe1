import type { SpaceField } from '../../records/model/space.js';
import { toLowercase } from '../../records/values/lowercase.js';
import { matchesPattern } from '../../records/values/patterns.js';
import type { Reversal } from './reversals.js';
import { listChangedFields, readLoggedValue } from './selection.js';

/*
 * `employee-gateway undo` restores rows on the leader, exactly as the change log has them. The leader evaluates no
 * patterns, and would not convert a logged string to lower case. So the command checks these two constraints first.
 */

function findStringProblem(text: string, field: SpaceField): string | null {
  if (field.isLowercase && toLowercase(text) !== text) return 'must be in lower case';
  return matchesPattern(text, field) ? null : `must match the pattern ${field.pattern}`;
}

/** Returns why the former values of a row cannot be restored, or null. As in an update, only changed fields count. */
export function findFormerValueProblem({ space, current, wanted }: Reversal): string | null {
  for (const field of listChangedFields(space, current, wanted)) {
    const value = readLoggedValue(wanted, field);
    const problem = typeof value === 'string' ? findStringProblem(value, field) : null;
    if (problem !== null) return `its former ${field.name} no longer fits the declaration: it ${problem}`;
  }
  return null;
}
