import { flattenRule, isCombination, type Rule } from '../model/rule.js';
import { describeMissingRule } from '../model/rule-mistakes.js';
import {
  findRulePath,
  listChangeableFields,
  listDeclaredSpaces,
  type RuleKind,
  type Space,
} from '../model/space.js';
import type { DeclaredMap } from './declared-entries.js';
import { proposeSafeRules } from './safe-rules.js';

/*
 * Once any rule or preset of a project depends on the caller or on the row, each space must say who reads it, and who makes each kind of
 * write that it allows. A space that does not is unavailable. So a forgotten line closes a space, and never opens it.
 */

interface Project {
  readonly spaces: readonly Space[];
  /** The YAML of the spaces, by name. */
  readonly declaration: DeclaredMap;
  /** True if the nodes accept no writes. */
  readonly isSelectOnly: boolean;
}

/** Returns the spaces with their `missingRules`, each of which is also a mistake. */
export function addMissingRules({ spaces, declaration, isSelectOnly }: Project): readonly Space[] {
  if (!spaces.some(needsRulesEverywhere)) return spaces;

  const missingKinds = new Map<string, readonly RuleKind[]>();
  for (const space of listDeclaredSpaces(spaces)) {
    const readKinds = findRulePath(space, 'read') === null ? (['read'] as const) : [];
    const kinds = [...readKinds, ...(isSelectOnly ? [] : listMissingWriteKinds(space))];
    if (kinds.length > 0) missingKinds.set(space.name, kinds);
  }
  if (missingKinds.size === 0) return spaces;

  const proposals = proposeSafeRules({ spaces, declaration, missingKinds });
  return spaces.map((space) => {
    const missingRules = proposals.get(space.renamedTo ?? space.name);
    if (missingRules === undefined) return space;
    const mistakes = missingRules.map(({ kind }) => describeMissingRule(space.name, kind));
    return { ...space, missingRules, ruleMistakes: [...space.ruleMistakes, ...mistakes] };
  });
}

const isConstant = (rule: Rule): boolean => flattenRule(rule).every(isCombination);

/** An invalid rule counts too. It is parsed as `false`, and a typing mistake must not open the other spaces. */
const needsRulesEverywhere = ({ rules, ruleMistakes, fields }: Space): boolean =>
  !rules.values().every(isConstant) ||
  ruleMistakes.length > 0 ||
  fields.some(({ preset }) => preset !== null);

function listMissingWriteKinds(space: Space): readonly RuleKind[] {
  if (space.isReadOnly || findRulePath(space, 'write') !== null) return [];

  const possibleKinds: readonly RuleKind[] =
    listChangeableFields(space).length > 0 ? ['add', 'update', 'remove'] : ['add', 'remove'];
  const missingKinds = possibleKinds.filter((kind) => findRulePath(space, kind) === null);
  // A new `write` rule would also narrow the kinds of writes that have their own rules.
  return missingKinds.length === possibleKinds.length ? ['write'] : missingKinds;
}
