import { isPositionName } from './column-mapping.js';
import { normalizeHeader, type HeaderMatcher } from './headers.js';
import { quoteExcerpt } from './row-file.js';

/* Resolves the option `ignore` of an import, which lists the columns to skip by their headers or positions. */

/** The columns of a file that `ignore` can name. */
export interface FileColumns {
  /** The trimmed headers. A column without a header has the empty string. */
  readonly names: readonly string[];
  /** Null for JSON Lines, whose keys have no positions. */
  readonly headerLine: number | null;
}

/** Finds the columns that the option `ignore` means. Warns of names that match only roughly, or not at all. */
export function findIgnoredColumns(
  ignore: readonly string[],
  file: FileColumns,
  { headers, warnings }: { headers: HeaderMatcher; warnings: Set<string> },
): ReadonlySet<number> {
  const indexes = new Set<number>();
  for (const givenName of rejoinNames(ignore, file.names)) {
    const matchingIndexes = findColumnIndexes(givenName, file, headers);
    if (matchingIndexes.length === 0)
      warnings.add(`The file has no column ${quoteExcerpt(givenName)} to ignore`);

    for (const index of matchingIndexes) {
      indexes.add(index);
      const header = file.names[index] ?? '';
      if (header !== givenName && header !== '')
        warnings.add(`The column ${quoteExcerpt(header)} is skipped for --ignore ${quoteExcerpt(givenName)}`);
    }
  }
  return indexes;
}

/**
 * The option was split at all commas, also within a header such as `Price, net`. This joins neighboring parts again where they spell
 * a header of the file. The longest match wins.
 */
function rejoinNames(parts: readonly string[], fileHeaders: readonly string[]): readonly string[] {
  const joinParts = (start: number, end: number) => parts.slice(start, end).join(',').trim();

  const names: string[] = [];
  let start = 0;
  while (start < parts.length) {
    let end = parts.length;
    while (end > start + 1 && !fileHeaders.includes(joinParts(start, end))) end -= 1;
    names.push(joinParts(start, end));
    start = end;
  }
  return names.filter((name) => name !== '');
}

/** Returns the indexes of the columns that match the name, by the strictest comparison that finds any. */
export function findColumnIndexes(
  givenName: string,
  { names, headerLine }: FileColumns,
  headers: HeaderMatcher,
): readonly number[] {
  if (headerLine !== null && isPositionName(givenName)) {
    const index = Number(givenName.slice(1)) - 1;
    return index < names.length ? [index] : [];
  }

  const normalizedName = normalizeHeader(givenName);
  const target = headers.find(givenName);
  const namesField = typeof target === 'object';

  const isEqual = (header: string) => header === givenName;
  const isEqualIgnoringCase = (header: string) => header.toLowerCase() === givenName.toLowerCase();
  const isEqualIgnoringPunctuation = (header: string) =>
    normalizedName !== '' && normalizeHeader(header) === normalizedName && hasAllSymbols(header, givenName);
  const isSameField = (header: string) =>
    namesField && headers.find(header) === target && hasAllSymbols(header, givenName);

  for (const matches of [isEqual, isEqualIgnoringCase, isEqualIgnoringPunctuation, isSameField]) {
    const indexes = names.flatMap((header, index) => (matches(header) ? [index] : []));
    if (indexes.length > 0) return indexes;
  }
  return [];
}

/** True if the header has each symbol of the given name. So `Discount %` never selects the column `Discount`. */
function hasAllSymbols(header: string, givenName: string): boolean {
  const symbols = givenName.match(/[%#\p{S}]/gu) ?? [];
  return symbols.every((symbol) => header.includes(symbol));
}
