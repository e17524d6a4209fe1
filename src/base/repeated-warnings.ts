/** What a warning can call a space. */
interface NamedSpace {
  readonly name: string;
  readonly names: { readonly one: string; readonly many: string; readonly type: string };
}

/** Warnings are merged from this many spaces on. Fewer stay separate, because each then names its line in config.yaml. */
const minSpaceCount = 4;

/** A longer list of names is hard to read. */
const maxListedNames = 20;

const wordPattern = /\w+/g;

/** A warning with placeholders for what belongs to one space. */
interface Template {
  readonly text: string;
  readonly spaceName: string;
  /** The position of the warning in its list. */
  readonly position: number;
}

/**
 * Replaces warnings that differ only in their space by one warning, which takes the place of the first:
 * `spaces.<space>.search: … (for 40 spaces: a, b, …)`. The names of the spaces end the first line.
 */
export function mergeRepeatedWarnings(warnings: readonly string[], spaces: readonly NamedSpace[]): string[] {
  const spacesByName = new Map(spaces.map((space) => [space.name, space]));
  // A warning can name several spaces, and a common word can be the name of a space.
  const templates = warnings.flatMap((warning, position) =>
    [...new Set(warning.match(wordPattern))].flatMap((spaceName): Template[] => {
      const space = spacesByName.get(spaceName);
      return space === undefined ? [] : [{ text: insertPlaceholders(warning, space), spaceName, position }];
    }),
  );

  const replacements = new Map<number, string | null>();
  for (const [text, alike] of Map.groupBy(templates, (template) => template.text)) {
    const unmerged = alike.filter(({ position }) => !replacements.has(position));
    const names = new Set(unmerged.map(({ spaceName }) => spaceName));
    if (names.size < minSpaceCount) continue;

    const merged = text.replace(/$/m, ` (for ${describeSpaceSet(names, spaces)})`);
    for (const [index, { position }] of unmerged.entries())
      replacements.set(position, index === 0 ? merged : null);
  }
  return warnings.flatMap((warning, position) =>
    replacements.has(position) ? (replacements.get(position) ?? []) : warning,
  );
}

/** Names the spaces, or the other spaces if these are far fewer. */
function describeSpaceSet(names: ReadonlySet<string>, spaces: readonly NamedSpace[]): string {
  const otherNames = spaces.map(({ name }) => name).filter((name) => !names.has(name));
  const isListShort = names.size <= otherNames.length + maxListedNames;
  if (isListShort) return `${names.size} spaces: ${[...names].join(', ')}`;
  if (otherNames.length === 0) return `all ${names.size} spaces`;
  return `${names.size} spaces: all but ${otherNames.join(', ')}`;
}

/** Lists the spaces in which nothing is wrong. Many are only counted. */
export const summarizeSpaceNames = (names: readonly string[]): string =>
  names.length <= maxListedNames ? names.join(', ') : `${names.length} spaces`;

function insertPlaceholders(warning: string, { name, names }: NamedSpace): string {
  const placeholders = new Map([
    [names.type, '<Type>'],
    [names.many, '<plural>'],
    [names.one, '<singular>'],
    [name, '<space>'],
  ]);
  return warning
    .replace(/^line \d+[,:] /, '')
    .replace(/\.fields\[\d+\]/g, '.fields[…]')
    .replace(wordPattern, (word) => placeholders.get(word) ?? word);
}
