import { formatPlainQuantity } from '../../base/quantities.js';
import { listDeclaredSpaces, type RuleKind, type Space } from './space.js';

/*
 * One mistake makes each rule invalid that inherits it. Commands print one message with all missing rules, then the other mistakes, and
 * then one line for all heirs of each.
 */

/** A message of one or more lines that begins with a path of config.yaml, and the spaces that are unavailable for this reason. */
export interface RuleMistake {
  readonly text: string;
  readonly spaceNames: readonly string[];
}

/** The message begins with the path of the original mistake, because that is the place to correct. */
export const describeInheritedMistake = (originalPath: string, heirPath: string): string =>
  `${originalPath}: is invalid, and ${heirPath} inherits it`;

/** Returns undefined unless the message is a result of `describeInheritedMistake`. */
const findOriginalPath = (text: string): string | undefined =>
  /^(.+): is invalid, and \S+ inherits it$/s.exec(text)?.[1];

export const describeMissingRule = (spaceName: string, kind: RuleKind): string =>
  `spaces.${spaceName}.${kind}: is missing`;

export const isMissingRule = (mistake: string): boolean => mistake.endsWith(': is missing');

export function summarizeRuleMistakes(spaces: readonly Space[]): readonly RuleMistake[] {
  const causes: RuleMistake[] = [];
  const heirsByOriginalPath = new Map<string, readonly RuleMistake[]>();
  for (const { name, ruleMistakes } of listDeclaredSpaces(spaces)) {
    for (const text of ruleMistakes) {
      if (isMissingRule(text)) continue;
      const mistake = { text, spaceNames: [name] };
      const originalPath = findOriginalPath(text);
      if (originalPath === undefined) causes.push(mistake);
      else heirsByOriginalPath.set(originalPath, [...(heirsByOriginalPath.get(originalPath) ?? []), mistake]);
    }
  }
  const consequences = [...heirsByOriginalPath].flatMap(([path, heirs]) => foldHeirs(path, heirs));
  return [...foldMissingRules(spaces), ...causes, ...consequences];
}

/** Lists the safe lines as YAML, below the names of their spaces. */
function foldMissingRules(spaces: readonly Space[]): readonly RuleMistake[] {
  const incompleteSpaces = listDeclaredSpaces(spaces).filter(({ missingRules }) => missingRules.length > 0);
  const [first, ...others] = incompleteSpaces.flatMap(({ ruleMistakes }) =>
    ruleMistakes.filter(isMissingRule),
  );
  if (first === undefined) return [];

  const lines = [
    others.length === 0 ? first : `${first}, like ${formatPlainQuantity(others.length, 'other rule')}`,
    'Once a rule or a preset depends on the caller or the row, each space must say who reads and writes it.',
    'Add these safe lines, and widen those that are too strict. `true` allows all that the permissions of the space allow.',
    ...incompleteSpaces.flatMap(({ name, missingRules }) => [
      `  ${name}:`,
      ...missingRules.map(({ kind, safeRule }) => `    ${kind}: ${safeRule} # or ${kind}: true`),
    ]),
  ];
  return [{ text: lines.join('\n'), spaceNames: incompleteSpaces.map(({ name }) => name) }];
}

function foldHeirs(originalPath: string, heirs: readonly RuleMistake[]): readonly RuleMistake[] {
  if (heirs.length === 1) return heirs;
  const spaceNames = [...new Set(heirs.flatMap((heir) => heir.spaceNames))];
  const text = `${originalPath}: is invalid, and ${heirs.length} rules of ${spaceNames.join(', ')} inherit it`;
  return [{ text, spaceNames }];
}
