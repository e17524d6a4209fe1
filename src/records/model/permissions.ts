import { memoize } from '../../base/memoize.js';
import { nameFieldInPath } from './field-paths.js';
import { decideRule, flattenRule, type Permissions, type Rule } from './rule.js';
import type { Relation, Space, SpaceField } from './space.js';

/*
 * The permissions that a caller needs for spaces and their fields. Before an operation runs, row-level rules are checked like
 * permissions, through two pseudo-permissions: `all of <rule path>` and `some of <rule path>`. These cannot conflict with real
 * permissions, which contain no blanks.
 */

export type { Permissions };

export const toReadPermission = (space: string): string => `${space}:read`;
export const toWritePermission = (space: string): string => `${space}:write`;
/** The permission to see the change history. `history:read` would conflict with a space named `history`. */
export const historyPermission = 'history:view';

/** Returns the pseudo-permission of callers for whom a rule matches every row. Empty if there is no rule. */
export const toAllRowsPermissions = (rulePath: string | null): readonly string[] =>
  rulePath === null ? [] : [`all of ${rulePath}`];

/** Returns the pseudo-permission of callers for whom a rule can match a row. Empty if there is no rule. */
export const toSomeRowsPermissions = (rulePath: string | null): readonly string[] =>
  rulePath === null ? [] : [`some of ${rulePath}`];

/** Returns the permissions that these fields declare as `permission`. */
export const listDeclaredFieldPermissions = (fields: readonly SpaceField[]): readonly string[] =>
  fields.map(({ permission }) => permission).filter((permission) => permission !== null);

/**
 * Returns the permissions needed where a response can reveal the values of these fields in any row, as a filter can.
 */
export const listPermissionsToReveal = (fields: readonly SpaceField[]): readonly string[] => [
  ...listDeclaredFieldPermissions(fields),
  ...fields.flatMap(({ derivation, readRule }) => derivation?.permissions ?? toAllRowsPermissions(readRule)),
];

/** Returns the permissions needed to select, sort or aggregate a field. The field's rule can still hide its value in some rows. */
export const listPermissionsToSelect = (field: SpaceField): readonly string[] => [
  ...listDeclaredFieldPermissions([field]),
  ...(field.derivation?.permissions ?? toSomeRowsPermissions(field.readRule)),
];

/** Returns the permissions to list or filter by a relation. The client must be allowed to read the related space and the reference. */
export const listRelationPermissions = ({
  space,
  field,
}: Pick<Relation, 'space' | 'field'>): readonly string[] => [
  toReadPermission(space),
  ...listPermissionsToReveal([field]),
];

/** Returns the permissions for a relation in a derived field, where a hidden reference counts as missing. */
export const listPermissionsToFollow = ({
  space,
  field,
}: Pick<Relation, 'space' | 'field'>): readonly string[] => [
  toReadPermission(space),
  ...listPermissionsToSelect(field),
];

const listPermissionsInRule = (rule: Rule): readonly string[] =>
  flattenRule(rule)
    .filter((part) => part.kind === 'permission')
    .map(({ permission }) => permission);

/** Returns the permissions that the rules of these spaces name. */
export const listRulePermissions = (spaces: readonly Space[]): readonly string[] =>
  spaces.flatMap(({ rules }) => [...rules.values()].flatMap(listPermissionsInRule));

/** Returns the permissions that can open a private field of the space: those that its fields declare, or name in a read rule. */
export function listFieldReadPermissions({ fields, rules }: Space): readonly string[] {
  const readRules = fields.flatMap(({ readRule }) => (readRule === null ? [] : (rules.get(readRule) ?? [])));
  return [...listDeclaredFieldPermissions(fields), ...readRules.flatMap(listPermissionsInRule)];
}

/** Returns every permission that the declaration of these spaces names or implies. */
export const listSpacePermissions = memoize((spaces: readonly Space[]): readonly string[] => {
  const spaceNames = spaces.flatMap(({ name, renamedFrom }) =>
    renamedFrom === null ? [name] : [name, renamedFrom],
  );
  const implied = spaceNames.flatMap((name) => [toReadPermission(name), toWritePermission(name)]);

  const declared = spaces.flatMap((space) =>
    listDeclaredFieldPermissions(space.fields).concat(listRulePermissions([space])),
  );
  return [...new Set([...implied, ...declared])];
});

/**
 * Creates a function that extends a caller's permissions, so that a permission for a renamed space counts under both of
 * its names.
 */
export function createFormerPermissions(spaces: readonly Space[]): (given: Permissions) => Permissions {
  const aliases = new Map<string, string>();
  for (const { name, renamedFrom } of spaces) {
    if (renamedFrom === null) continue;
    for (const toPermission of [toReadPermission, toWritePermission]) {
      aliases.set(toPermission(name), toPermission(renamedFrom));
      aliases.set(toPermission(renamedFrom), toPermission(name));
    }
  }

  return (given) => {
    if (aliases.size === 0) return given;
    return { has: (name) => given.has(name) || given.has(aliases.get(name) ?? name) };
  };
}

const allPermissions: Permissions = { has: () => true };

/** True if a further permission can make a rule match fewer rows. */
const negatesPermission = (rule: Rule): boolean =>
  flattenRule(rule).some((part) => part.kind === 'not' && listPermissionsInRule(part).length > 0);

/** Returns what messages call the rules of these spaces, by their paths. */
export function nameRules(spaces: readonly Space[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const space of spaces) {
    for (const path of space.rules.keys()) names.set(path, nameFieldInPath(path, space));
  }
  return names;
}

/** Creates a function that extends a caller's permissions by the pseudo-permissions of rules. */
export function createRulePermissions(spaces: readonly Space[]): (given: Permissions) => Permissions {
  const pseudoPermissionTests = new Map<string, (given: Permissions) => boolean>();
  const unattainable = new Set<string>();
  for (const [path, rule] of spaces.flatMap(({ rules }) => [...rules])) {
    // `decideRule` returns null if the result depends on the row.
    const matchesAllRows = (given: Permissions) => decideRule(rule, given) === true;
    const canMatchRow = (given: Permissions) => decideRule(rule, given) !== false;
    const register = (name: string, test: (given: Permissions) => boolean): void => {
      pseudoPermissionTests.set(name, test);
      if (!test(allPermissions) && !negatesPermission(rule)) unattainable.add(name);
    };
    for (const name of toAllRowsPermissions(path)) register(name, matchesAllRows);
    for (const name of toSomeRowsPermissions(path)) register(name, canMatchRow);
  }

  const ruleNames = nameRules(spaces);
  return (given) => ({
    unattainable,
    ruleNames,
    has: (name) => {
      const test = pseudoPermissionTests.get(name);
      return test === undefined ? given.has(name) : test(given);
    },
  });
}

const pseudoPermissionPattern = /^(all|some) of (.*)/;

/** Returns the message and the extensions of the error for a missing permission. `coordinate` is like `Employee.salary`. */
export function describeMissingPermission(
  coordinate: string,
  permission: string,
  given?: Omit<Permissions, 'has'>,
) {
  const [, quantifier, rule] = pseudoPermissionPattern.exec(permission) ?? [];
  if (rule === undefined) {
    const message = `${coordinate} needs the permission ${permission}`;
    return { message, extensions: { code: 'FORBIDDEN', coordinate, permission } };
  }

  // Programs can compare the extension `rule`, so it keeps the position of a field.
  const extensions = { code: 'FORBIDDEN', coordinate, rule };
  const ruleName = given?.ruleNames?.get(rule) ?? rule;
  if (given?.unattainable?.has(permission) === true) {
    const reason =
      quantifier === 'all' ? 'must match every row, and no permission makes it do so' : 'matches no row';
    return { message: `${coordinate} is closed to all users: the rule ${ruleName} ${reason}`, extensions };
  }

  const requirement =
    quantifier === 'all'
      ? `for which the rule ${ruleName} matches every row, such as by a permission that it names`
      : `with the permissions that the rule ${ruleName} asks for`;
  const message = `${coordinate} needs a token ${requirement}`;
  return { message, extensions };
}
