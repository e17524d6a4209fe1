/** The Markdown of the generated parts of a page, by the names in their markers. */
export type Parts = Readonly<Record<string, string>>;

const markedPart = /<!-- generated: (.+?) -->.*?<!-- end -->/gs;

/** Replaces the text between each `<!-- generated: name -->` and `<!-- end -->`. Throws unless the markers match the parts. */
export function fillParts(page: string, parts: Parts): string {
  const unplaced = new Set(Object.keys(parts));
  const filled = page.replaceAll(markedPart, (_part, name: string) => {
    if (!unplaced.delete(name)) throw new Error(`The marker "${name}" is unknown, or occurs twice`);
    return `<!-- generated: ${name} -->\n\n${parts[name]}\n\n<!-- end -->`;
  });
  if (unplaced.size > 0) throw new Error(`The page has no marker for: ${[...unplaced].join(', ')}`);
  return filled;
}

export const code = (text: string): string => `\`${text}\``;

export const listAsCode = (names: readonly string[]): string => names.map(code).join(', ');

/** Renders a row for each definition. The first column has its name, and `toCells` returns the other columns. */
export function renderTable<Definition>(
  titles: readonly string[],
  definitions: Readonly<Record<string, Definition>>,
  toCells: (definition: Definition, name: string) => readonly string[],
): string {
  const rows = Object.entries(definitions).map(([name, definition]) => [
    code(name),
    ...toCells(definition, name),
  ]);
  const separators = titles.map(() => '-');
  return [titles, separators, ...rows].map(renderRow).join('\n');
}

function renderRow(cells: readonly string[]): string {
  const escapedCells = cells.map((cell) => cell.replaceAll('|', '\\|'));
  return `| ${escapedCells.join(' | ')} |`;
}

/** Renders one part for each group of definitions. */
export function renderGroups<Group>(
  groups: Readonly<Record<string, Group>>,
  render: (group: Group) => string,
): Parts {
  return Object.fromEntries(Object.entries(groups).map(([name, group]) => [name, render(group)]));
}
