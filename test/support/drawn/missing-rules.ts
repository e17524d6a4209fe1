import { getSpace, isList, toMap, type Declaration, type Space, type Value } from './declaration.js';

/*
 * The model of "Which rules a space needs" in docs/row-rules.md. Imports nothing of the product.
 * Each drawn project has a preset, so each of its spaces needs rules.
 */

export const spaceRuleKeys = ['read', 'write', 'add', 'update', 'remove'] as const;
export const writeKindKeys = ['add', 'update', 'remove'] as const;

type Spaces = Pick<Declaration, 'spaces'>;

/** True if a space has no rule for some kind of write. */
export const lacksWriteRule = (space: Space): boolean =>
  space.write === undefined && writeKindKeys.some((key) => space[key] === undefined);

/** True if a rule inherits a rule that is not declared, also through further rules. */
function inheritsMissingRule(declaration: Spaces, space: Space, rule: Value | undefined): boolean {
  const isBroken = (part: Value | undefined) => inheritsMissingRule(declaration, space, part);
  if (isList(rule)) return rule.some(isBroken);
  if (typeof rule === 'string') return isBroken(space.rules?.[rule]);

  return Object.entries(toMap(rule)).some(([key, value]) => {
    const relation = space.relations.find(({ name }) => name === key);
    if (relation !== undefined)
      return isBrokenInRelation(declaration, getSpace(declaration, relation.target), value);
    return ['and', 'or', 'not', 'before', 'after'].includes(key) && isBroken(value);
  });
}

/** Like `inheritsMissingRule`, for the condition on a related row, where a word also stands for the rule `read`. */
function isBrokenInRelation(declaration: Spaces, target: Space, condition: Value): boolean {
  if (isList(condition)) return condition.some((part) => isBrokenInRelation(declaration, target, part));
  if (typeof condition !== 'string') {
    return Object.entries(toMap(condition)).some(([key, value]) =>
      ['and', 'or', 'not'].includes(key)
        ? isBrokenInRelation(declaration, target, value)
        : inheritsMissingRule(declaration, target, { [key]: value }),
    );
  }
  const rulesByWord: Readonly<Record<string, Value | undefined>> = {
    ...target.rules,
    readable: target.read,
    writable: target.write,
  };
  const inherited = rulesByWord[condition];
  return (
    inherited === undefined ||
    [inherited, target.read].some((rule) => inheritsMissingRule(declaration, target, rule))
  );
}

function listAllRules(space: Space): readonly (Value | undefined)[] {
  const ofFields = space.fields.flatMap(({ read, write, update }) => [read, write, update]);
  return [...spaceRuleKeys.map((key) => space[key]), ...Object.values(space.rules ?? {}), ...ofFields];
}

/** Returns why the product must refuse each space of a declaration. A valid space has no entry. */
export function listRefusals(declaration: Spaces): ReadonlyMap<string, readonly string[]> {
  const entries = declaration.spaces.map((space) => {
    const causes = {
      'no write rule': lacksWriteRule(space),
      'no read rule': space.read === undefined,
      'inherits a missing rule': listAllRules(space).some((rule) =>
        inheritsMissingRule(declaration, space, rule),
      ),
    };
    const found = Object.entries(causes).filter(([, applies]) => applies);
    return [space.name, found.map(([cause]) => cause)] as const;
  });
  return new Map(entries.filter(([, causes]) => causes.length > 0));
}
