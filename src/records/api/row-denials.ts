import { createPresetRule, takesOnlyItsClaim } from '../model/implied-rules.js';
import {
  listPermissionsToSelect,
  type Permissions,
  toAllRowsPermissions,
  toSomeRowsPermissions,
  toWritePermission,
} from '../model/permissions.js';
import type { Rule } from '../model/rule.js';
import {
  combineSpaceRules,
  findRulePath,
  findSpace,
  listChangeableFields,
  listUpdateCases,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { listFieldRulePaths } from '../query/write.js';

/*
 * Tells what the row-level rules deny a client in single rows, so that the console can show what is hidden or read-only. A write that
 * is not denied can still be refused for its new values.
 */

/** `read` and `write` name a field of the row. `add` names a list of its children. */
export type RowAction = 'update' | 'remove' | `${'read' | 'write' | 'add'} ${string}`;

/** The denied actions by row id. A row that is missing or hidden has no entry. */
export type RowDenials = Readonly<Record<string, readonly RowAction[]>>;

/** Returns the rule of each action that the permissions allow in only some rows. */
export function collectActionRules(
  space: Space,
  { spaces, permissions }: { readonly spaces: readonly Space[]; readonly permissions: Permissions },
): ReadonlyMap<RowAction, Rule> {
  const hasAll = (required: readonly string[]) => required.every((name) => permissions.has(name));
  const dependsOnRow = (...paths: readonly (string | null)[]) =>
    hasAll(paths.flatMap(toSomeRowsPermissions)) && !hasAll(paths.flatMap(toAllRowsPermissions));
  const canWrite = ({ name }: Space) => permissions.has(toWritePermission(name));
  const isLimited = (target: Space, kind: 'add' | 'update' | 'remove') =>
    canWrite(target) && dependsOnRow(findRulePath(target, 'write'), findRulePath(target, kind));
  const getRule = (path: string | null) => space.rules.get(path ?? '') ?? true;

  const rules = new Map<RowAction, Rule>();
  if (isLimited(space, 'update'))
    rules.set('update', { kind: 'or', rules: listUpdateCases(space).map(({ before }) => before) });
  if (isLimited(space, 'remove')) rules.set('remove', combineSpaceRules(space, ['write', 'remove']));

  for (const field of space.fields) {
    const { graphqlName, readRule } = field;
    if (hasAll(listPermissionsToSelect(field)) && dependsOnRow(readRule))
      rules.set(`read ${graphqlName}`, getRule(readRule));
    const updatePaths = listFieldRulePaths(field, 'update');
    const isOwnOnly = takesOnlyItsClaim(space, field) && listChangeableFields(space).includes(field);
    const updateRules = [...updatePaths.map(getRule), ...(isOwnOnly ? [createPresetRule(field)] : [])];
    if (canWrite(space) && (isOwnOnly || dependsOnRow(...updatePaths)))
      rules.set(`write ${graphqlName}`, { kind: 'and', rules: updateRules });
  }

  for (const referrer of space.referrers) {
    const childSpace = findSpace(referrer.space, spaces);
    if (!isLimited(childSpace, 'add')) continue;
    const childRule = combineSpaceRules(childSpace, ['write', 'add']);
    rules.set(`add ${referrer.graphqlName}`, toParentRule(childRule, referrer.field));
  }
  return rules;
}

/** Returns what a rule of a new child demands of its parent. Conditions on other values count as met. */
function toParentRule(rule: Rule, reference: SpaceField): Rule {
  if (typeof rule === 'boolean' || rule.kind === 'permission') return rule;
  if ('rules' in rule) return { ...rule, rules: rule.rules.map((part) => toParentRule(part, reference)) };
  if (rule.kind !== 'relation' || rule.isList || rule.isRecursive) return true;
  return rule.by === reference.name ? rule.rule : true;
}
