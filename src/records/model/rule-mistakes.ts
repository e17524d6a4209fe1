import { listDeclaredSpaces, type Space } from './space.js';

/* One mistake makes each rule invalid that inherits it. Commands print the mistakes first, and then one line for all heirs of each. */

/** A message that begins with a path of config.yaml, and the spaces that are unavailable for this reason. */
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

export function summarizeRuleMistakes(spaces: readonly Space[]): readonly RuleMistake[] {
  const causes: RuleMistake[] = [];
  const heirsByOriginalPath = new Map<string, readonly RuleMistake[]>();
  for (const { name, ruleMistakes } of listDeclaredSpaces(spaces)) {
    for (const text of ruleMistakes) {
      const mistake = { text, spaceNames: [name] };
      const originalPath = findOriginalPath(text);
      if (originalPath === undefined) causes.push(mistake);
      else heirsByOriginalPath.set(originalPath, [...(heirsByOriginalPath.get(originalPath) ?? []), mistake]);
    }
  }
  const consequences = [...heirsByOriginalPath].flatMap(([path, heirs]) => foldHeirs(path, heirs));
  return [...causes, ...consequences];
}

function foldHeirs(originalPath: string, heirs: readonly RuleMistake[]): readonly RuleMistake[] {
  if (heirs.length === 1) return heirs;
  const spaceNames = [...new Set(heirs.flatMap((heir) => heir.spaceNames))];
  const text = `${originalPath}: is invalid, and ${heirs.length} rules of ${spaceNames.join(', ')} inherit it`;
  return [{ text, spaceNames }];
}
