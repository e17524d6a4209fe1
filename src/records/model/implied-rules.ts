import { getFieldType } from '../values/field-types.js';
import type { Rule } from './rule.js';
import { findRulePath, type Space, type SpaceField } from './space.js';

/*
 * What a caller needs to give a field that has no `write` rule. A `write` rule of the field replaces all of this.
 * - Each value needs the `permission` of the field, and an update also its `read` rule.
 * - A preset takes only its claim. A field of the primary key can have no rule, so the `add` rule of its space replaces this.
 * - An update that lets a row expire sooner needs the right to remove the row.
 */

/** Returns the permissions that a value for a field needs, in a new row or a stored one, because the field is private. */
export const listPermissionsToSet = ({ permission, writeRule }: SpaceField): readonly string[] =>
  permission === null || writeRule !== null ? [] : [permission];

/** Returns the paths of the rules that a row must match for an update of this field. */
export const listFieldUpdateRulePaths = ({
  readRule,
  writeRule,
  updateRule,
}: SpaceField): readonly string[] => [writeRule ?? readRule, updateRule].filter((path) => path !== null);

/** True if a caller can give the field only a value of the claim that its preset names. */
export function takesOnlyItsClaim(space: Space, field: SpaceField): boolean {
  if (field.preset === null) return false;
  return field.isKey ? findRulePath(space, 'add') === null : field.writeRule === null;
}

/** Returns the rule for the rows in which a caller can update a preset, so that no caller takes over the row of another. */
export function createPresetRule(field: SpaceField): Rule {
  const { name, preset, isNullable } = field;
  const comparesExactly = field.collation === null && getFieldType(field).operators.includes('equality');
  if (preset === null || !comparesExactly) return false;

  const hasClaim: Rule = { kind: 'claim', field: name, claim: preset };
  const isUnset: Rule = { kind: 'condition', field: name, operator: 'is_null', operand: true };
  return isNullable ? { kind: 'or', rules: [hasClaim, isUnset] } : hasClaim;
}

/** Returns the path of the rule that a stored row must match to expire sooner. Null if each update may do that. */
export const findExpiryRulePath = (space: Space): string | null =>
  space.expires?.writeRule === null ? findRulePath(space, 'remove') : null;
