import type { Dice } from '../dice.js';
import { toPermission, type Declaration, type Space, type User } from './declaration.js';
import { lacksWriteRule, spaceRuleKeys, writeKindKeys } from './missing-rules.js';

/* Draws what a declaration or a token can lack. Missing claims are in draw-declaration.ts. */

/** Adds the lines with which a declaration is valid. They open what they name. */
export function completeRules(dice: Dice, declaration: Declaration): void {
  for (const space of declaration.spaces) {
    const hasOwnRules = spaceRuleKeys.some((key) => space[key] !== undefined);
    space.read ??= true;
    if (!lacksWriteRule(space)) continue;
    if (!hasOwnRules || dice.chance(0.5)) space.write = true;
    else for (const key of writeKindKeys) space[key] ??= true;
  }
}

/** Returns a copy of a declaration in which an author has forgotten some rules of one space. The copy can still be valid. */
export function omitRules(dice: Dice, declaration: Declaration): Declaration {
  const copy = structuredClone(declaration);
  const space = dice.oneOf(copy.spaces);
  const declaredKeys = spaceRuleKeys.filter((key) => space[key] !== undefined);
  const omittedKeys = dice.chance(0.25) ? declaredKeys : dice.someOf(declaredKeys, 1, 2);
  for (const key of omittedKeys) delete space[key];
  return copy;
}

/** Returns copies of a user with the permissions of only some spaces. In each space, one copy can only read, and one can only write. */
export function drawPartialUsers(dice: Dice, spaces: readonly Space[], model: User): readonly User[] {
  const shuffled = dice.shuffle(spaces);
  const grants = [['read'], ['write'], ['read', 'write'], []] as const;
  const others = model.permissions.filter((name) => !name.startsWith('*'));
  return grants.map((_, shift) => {
    const ofSpaces = shuffled.flatMap((space, position) =>
      (grants[(position + shift) % grants.length] ?? []).map((action) => toPermission(space, action)),
    );
    return { name: `partial${shift}`, claims: model.claims, permissions: [...others, ...ofSpaces] };
  });
}
