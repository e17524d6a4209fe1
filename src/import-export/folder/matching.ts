import { toPresentSpaceName } from '../../records/model/former-names.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { skipTarget } from '../read/column-mapping.js';
import type { ContentOptions } from '../read/content.js';
import { isBlank } from '../read/csv-records.js';
import { HeaderMatcher, normalizeHeader } from '../read/headers.js';
import { formatPositionName } from '../read/ignored-columns.js';
import { UnreadableFileError, type ByteSource, type ReadChoice } from '../read/row-file.js';
import { openTable, type Table } from '../read/table.js';
import { deriveFieldNames, deriveSpaceName } from './derived-names.js';

/* Finds the space of a table in a folder, and the fields of its columns, also under the names that `adopt --files` has derived. */

/** Finds the space `order_items` for the titles `order_items`, `Order Items` and `OrderItem`, and for a former name of the space. */
export function findSpaceByTitle(title: string, spaces: readonly Space[]): Space | undefined {
  const declaredSpaces = listDeclaredSpaces(spaces);
  const derivedName = deriveSpaceName(title);
  const presentName = toPresentSpaceName(derivedName, spaces);
  const exactMatch = declaredSpaces.find(({ name }) => name === presentName);
  if (exactMatch !== undefined) return exactMatch;

  const spellings = [title, derivedName].map(normalizeHeader);
  const matches = declaredSpaces.filter(({ name, names }) =>
    [name, names.one, names.many].some((candidate) => spellings.includes(normalizeHeader(candidate))),
  );
  return matches.length === 1 ? matches[0] : undefined;
}

/** Values for the options of an import. */
export interface DerivedMapping {
  readonly columns: readonly string[];
  readonly header: ReadChoice<'header'>;
}

/**
 * Maps the columns whose headers alone do not find their fields, such as a second `Price` for `price_2`, and the columns of a file
 * without a header. Resolves to null if there is nothing to map, or if the import must ask the user.
 */
export async function deriveMapping(
  source: ByteSource,
  space: Space,
  options: ContentOptions,
): Promise<DerivedMapping | null> {
  const matcher = new HeaderMatcher(space, space.fields);
  try {
    const table = await openTable(source, options);
    if (table.headers === null)
      return options.columns === undefined ? await mapPositions(table, matcher) : null;
    return await mapHeaders(table, matcher);
  } catch (error) {
    // The import reads the file again, and reports the problem.
    if (error instanceof UnreadableFileError) return null;
    throw error;
  }
}

async function mapHeaders(table: Table, matcher: HeaderMatcher): Promise<DerivedMapping | null> {
  // Only JSON has no headers at first: they are its keys, which can appear in any record. Keys have no positions.
  const isJson = table.headers?.length === 0;
  if (isJson) await readToEnd(table);

  const headers = table.headers ?? [];
  const pairs = deriveFieldNames(headers).flatMap((name, position) => {
    const header = headers[position] ?? '';
    const target = matcher.find(name);
    if (target === undefined || target === matcher.find(header)) return [];
    return `${isJson ? header : formatPositionName(position)}=${name}`;
  });
  return pairs.length === 0 ? null : { columns: pairs, header: 'yes' };
}

async function readToEnd(table: Table): Promise<void> {
  const chunks = table.records()[Symbol.asyncIterator]();
  while (!(await chunks.next()).done);
}

async function mapPositions(table: Table, matcher: HeaderMatcher): Promise<DerivedMapping | null> {
  const filledPositions = new Set<number>();
  let width = 0;
  for await (const records of table.records()) {
    for (const { cells } of records) {
      width = Math.max(width, cells.length);
      for (const [position, cell] of cells.entries())
        if (!isBlank(cell ?? null)) filledPositions.add(position);
    }
  }

  const names = deriveFieldNames(Array.from({ length: width }, () => ''));
  const hasField = (name: string) => matcher.find(name) !== undefined;
  const losesValues = names.some((name, position) => filledPositions.has(position) && !hasField(name));
  return losesValues
    ? null
    : { columns: names.map((name) => (hasField(name) ? name : skipTarget)), header: 'no' };
}
