import { formatRuleNames } from '../model/field-paths.js';
import { describeMissingPermission } from '../model/permissions.js';
import { decideRule, listTestedFieldNames } from '../model/rule.js';
import { findRulePath, type Space, type SpaceField } from '../model/space.js';
import { listFieldRulePaths } from '../query/write.js';
import { takesOnlyItsClaim } from '../model/implied-rules.js';
import type { ClientView, MutationAccess } from './client-view.js';

/*
 * Tells one client what a write of a field requires, so that the console can give the reason of a refusal at that field. Like the error
 * of a refused write, this depends only on the declaration and on the client's permissions.
 */

/** Returns a sentence that names the permission or the rules that an update of a changeable field needs. Undefined if nothing can refuse it. */
export function describeUpdateRequirement(
  space: Space,
  field: SpaceField,
  { update, view }: { readonly update: MutationAccess; readonly view: ClientView },
): string | undefined {
  const missingPermission =
    view.findMissingPermission(`Mutation.${update.name}`) ??
    view.findMissingPermission(`${update.input}.${field.graphqlName}`);
  if (missingPermission !== undefined)
    return `${describeMissingPermission('A change', missingPermission, view.permissions).message}.`;

  const paths = [
    findRulePath(space, 'write'),
    findRulePath(space, 'update'),
    ...listFieldRulePaths(field, 'update'),
  ];
  const refusingPaths = selectRefusingPaths(space, paths, view);
  const sentences: string[] = [];
  if (refusingPaths.length > 0)
    sentences.push(`The row must match ${formatRuleNames(refusingPaths, space)}.`);
  if (takesOnlyItsClaim(space, field))
    sentences.push(`The field must have the claim ${field.preset} of the token.`);
  return sentences.length === 0 ? undefined : sentences.join(' ');
}

/** True if a rule of the whole row tests the field, and can refuse a new or an updated row of this client. */
export function isTestedByRowRule(space: Space, field: SpaceField, view: ClientView): boolean {
  const paths = (['read', 'write', 'add', 'update'] as const).map((kind) => findRulePath(space, kind));
  return selectRefusingPaths(space, paths, view).some((path) =>
    listTestedFieldNames(space.rules.get(path) ?? true).includes(field.name),
  );
}

/** Returns the paths of the rules that the permissions alone do not satisfy. */
function selectRefusingPaths(
  space: Space,
  paths: readonly (string | null)[],
  { permissions }: ClientView,
): readonly string[] {
  return paths
    .filter((path) => path !== null)
    .filter((path) => decideRule(space.rules.get(path) ?? true, permissions) !== true);
}
