import { decideRule, partsOf, type Permissions } from './rule.js';
import type { Space, SpaceField } from './space.js';

export type { Permissions };

export const readOf = (space: string): string => `${space}:read`;
export const writeOf = (space: string): string => `${space}:write`;
/** Not `history:read`, which a space can have. */
export const historyPermission = 'history:view';

/* Before an execution, a rule is checked like a permission. These stand for it; no real permission has a space. */
export const inAllRows = (rule: string | null): readonly string[] =>
  rule === null ? [] : [`all of ${rule}`];
export const inSomeRows = (rule: string | null): readonly string[] =>
  rule === null ? [] : [`some of ${rule}`];

/** Those that fields declare as `permission`. */
export const fieldPermissionsOf = (fields: readonly SpaceField[]): readonly string[] =>
  fields.flatMap(({ permission }) => permission ?? []);

/** They are required wherever a response can reveal the value of a field in any row. */
export const privatePermissionsOf = (fields: readonly SpaceField[]): readonly string[] => [
  ...fieldPermissionsOf(fields),
  ...fields.flatMap(({ readRule }) => inAllRows(readRule)),
];

/** They are required to select a field. Its rule can still hide it in a row. */
export const selectPermissionsOf = (field: SpaceField): readonly string[] => [
  ...fieldPermissionsOf([field]),
  ...inSomeRows(field.readRule),
];

/** Every permission that the declaration of these spaces names or implies. */
export function permissionsOfSpaces(spaces: readonly Space[]): readonly string[] {
  const named = spaces.flatMap(({ fields, rules }) => [
    ...fieldPermissionsOf(fields),
    ...[...rules.values()]
      .flatMap(partsOf)
      .flatMap((part) => (part.kind === 'permission' ? part.permission : [])),
  ]);
  const names = spaces.flatMap(({ name, renamedFrom }) =>
    renamedFrom === null ? name : [name, renamedFrom],
  );
  return [...new Set([...names.flatMap((name) => [readOf(name), writeOf(name)]), ...named])];
}

/** Makes the function by which each name of a renamed space gives the permissions of the other. */
export function createFormerPermissions(spaces: readonly Space[]): (given: Permissions) => Permissions {
  const others = new Map<string, string>();
  for (const { name, renamedFrom } of spaces) {
    if (renamedFrom === null) continue;
    for (const of of [readOf, writeOf]) others.set(of(name), of(renamedFrom)).set(of(renamedFrom), of(name));
  }
  return (given) =>
    others.size === 0 ? given : { has: (name) => given.has(name) || given.has(others.get(name) ?? name) };
}

/** Makes the function that adds what stands for rules to the permissions of a caller. */
export function createRulePermissions(spaces: readonly Space[]): (given: Permissions) => Permissions {
  const tests = new Map<string, (given: Permissions) => boolean>();
  for (const [path, rule] of spaces.flatMap(({ rules }) => [...rules])) {
    for (const name of inAllRows(path)) tests.set(name, (given) => decideRule(rule, given) === true);
    for (const name of inSomeRows(path)) tests.set(name, (given) => decideRule(rule, given) !== false);
  }
  return (given) => ({ has: (name) => tests.get(name)?.(given) ?? given.has(name) });
}

/** The message and the extensions of an error about a missing permission. */
export function refusalOf(coordinate: string, permission: string) {
  const [, rows, rule] = /^(all|some) of (.*)/.exec(permission) ?? [];
  if (rule === undefined) {
    const extensions = { code: 'FORBIDDEN', coordinate, permission };
    return { message: `${coordinate} needs the permission ${permission}`, extensions };
  }
  const message = `${coordinate} needs a token for which the rule ${rule} ${rows === 'all' ? 'matches every row, such as by a permission that it names' : 'can match a row'}`;
  return { message, extensions: { code: 'FORBIDDEN', coordinate, rule } };
}
