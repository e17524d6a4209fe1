import { countEdits } from '../../base/edit-distance.js';
import { looseName, type Headers } from './headers.js';
import { quote, UnreadableFileError } from './row-file.js';

/** The name by which `ignore` takes a column of a CSV file, whatever its header is. */
export const positionName = (index: number): string => `#${index + 1}`;

export const isPositionName = (name: string): boolean => /^#[1-9]\d*$/.test(name);

/** The columns of a file that `ignore` can name. */
export interface FileColumns {
  /** Trimmed. A column without a header has the empty string. */
  readonly names: readonly string[];
  /** Null for JSON Lines, whose keys have no positions. */
  readonly headerLine: number | null;
}

export interface IgnoredColumns {
  readonly indexes: ReadonlySet<number>;
  readonly warnings: readonly string[];
}

/**
 * Finds the columns that the option `ignore` means.
 * @throws UnreadableFileError if a name that the file lacks nearly spells a column that would be written
 */
export function findIgnored(ignore: readonly string[], file: FileColumns, headers: Headers): IgnoredColumns {
  const indexes = new Set<number>();
  const warnings: string[] = [];
  const lacking: string[] = [];
  for (const given of rejoinNames(ignore, file.names)) {
    const found = findColumns(given, file, headers);
    if (found.length === 0) lacking.push(given);
    for (const index of found) {
      indexes.add(index);
      const name = file.names[index] ?? '';
      if (name !== given && name !== '')
        warnings.push(`The column ${quote(name)} is skipped for --ignore ${quote(given)}`);
    }
  }
  const written = file.names.filter((name, index) => !indexes.has(index) && headers.isWritten(name));
  for (const given of lacking) {
    const message = `The file has no column ${quote(given)} to ignore`;
    const meant = written.find((name) => isNearlySpelled(given, name));
    if (meant !== undefined) {
      const advice = `correct the name if it means ${quote(meant)}, or leave it out`;
      throw new UnreadableFileError([
        { line: file.headerLine, column: meant, message: `${message}: ${advice}` },
      ]);
    }
    warnings.push(message);
  }
  return { indexes, warnings };
}

/** The option is split at commas, also at those within a header such as `Price, net`. */
function rejoinNames(parts: readonly string[], names: readonly string[]): readonly string[] {
  const joined: string[] = [];
  let start = 0;
  while (start < parts.length) {
    let end = parts.length;
    const nameUpToEnd = () => parts.slice(start, end).join(',').trim();
    while (end > start + 1 && !names.includes(nameUpToEnd())) end -= 1;
    joined.push(nameUpToEnd());
    start = end;
  }
  return joined.filter((name) => name !== '');
}

/** The indexes of the columns whose spelling is closest to the given name. */
function findColumns(given: string, { names, headerLine }: FileColumns, headers: Headers): readonly number[] {
  if (headerLine !== null && isPositionName(given)) {
    const index = Number(given.slice(1)) - 1;
    return index < names.length ? [index] : [];
  }
  const target = headers.find(given);
  const comparisons = [
    (name: string) => name === given,
    (name: string) => name.toLowerCase() === given.toLowerCase(),
    (name: string) =>
      looseName(name) !== '' && looseName(name) === looseName(given) && keepsSymbols(name, given),
    (name: string) =>
      typeof target === 'object' && headers.find(name) === target && keepsSymbols(name, given),
  ];
  for (const isMeant of comparisons) {
    const found = names.flatMap((name, index) => (isMeant(name) ? index : []));
    if (found.length > 0) return found;
  }
  return [];
}

/** `Discount %` does not mean the column `Discount`, even if the file lacks the longer name. */
function keepsSymbols(name: string, given: string): boolean {
  const symbols = given.match(/[%#\p{S}]/gu) ?? [];
  return symbols.every((symbol) => name.includes(symbol));
}

function isNearlySpelled(given: string, name: string): boolean {
  if (isPositionName(given)) return false;
  const spelling = looseName(given);
  const wanted = looseName(name);
  const maxEdits = wanted.length < 6 ? 1 : 2;
  return Math.abs(spelling.length - wanted.length) <= maxEdits && countEdits(spelling, wanted) <= maxEdits;
}
