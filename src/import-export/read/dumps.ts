import type { CsvHeader } from './csv-header.js';
import type { CsvRecord } from './csv-records.js';
import type { DecodedText } from './encoding.js';
import { anyLineBreak, splitLines } from './lines.js';
import { askAboutNull, listNamedMarkers, nullMarkers } from './null-markers.js';
import { quoteExcerpt, createUnreadableError, type FileReading } from './row-file.js';

/*
 * Recognizes and parses a "dump": the text format of PostgreSQL's COPY and of `mariadb -B`. It has tabs between cells, backslashes as
 * escapes, a marker such as `\N` or `NULL` for null, and no quoting.
 */

/** What each character means behind a backslash. */
const escapedCharacters: Readonly<Record<string, string>> = {
  '0': '\0',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  Z: '\x1A',
  '\\': '\\',
};

/**
 * Resolves to the pattern that ends the lines of a dump. `mariadb -B` does not escape a CR within a cell, so a lone CR counts as a
 * line break only if the first line ends with a lone CR.
 */
async function findLineBreak(text: DecodedText): Promise<RegExp> {
  // A CRLF can be split between two chunks.
  let previousCharacter = '';
  for await (const chunk of text.readChunks()) {
    const firstLineBreak = anyLineBreak.exec(previousCharacter + chunk)?.[0];
    if (firstLineBreak !== undefined) return firstLineBreak === '\r' ? anyLineBreak : /\r?\n/;
    previousCharacter = chunk.at(-1) ?? previousCharacter;
  }
  return anyLineBreak;
}

/** Ends the rows in the output of pg_dump. */
const endMarker = '\\.';

/** Splits a line at the delimiters that are not escaped by a backslash. */
function splitCells(text: string, delimiter: string): readonly string[] {
  if (!text.includes(`\\${delimiter}`)) return text.split(delimiter);

  const cells: string[] = [];
  let cellStart = 0;
  for (let position = 0; position < text.length; position++) {
    if (text[position] === '\\') {
      // Skips the escaped character.
      position += 1;
    } else if (text[position] === delimiter) {
      cells.push(text.slice(cellStart, position));
      cellStart = position + 1;
    }
  }
  cells.push(text.slice(cellStart));
  return cells;
}

/** Replaces the backslash escapes in a cell. An unknown escape only loses its backslash, and a backslash at the end stays. */
export function unescapeDumpCell(cell: string): string {
  return cell.replaceAll(/\\(.)/gs, (_, character: string) => escapedCharacters[character] ?? character);
}

/**
 * Yields the records of a dump, chunk by chunk. The cells are still escaped, so that the null marker `\N` differs from the string `\\N`.
 * @throws UnreadableFileError
 */
export async function* parseDump(file: DecodedText, delimiter: string): AsyncGenerator<readonly CsvRecord[]> {
  const lineBreak = await findLineBreak(file);
  for await (const lines of splitLines(file.readChunks(), lineBreak)) {
    const dataLines = lines.filter(({ text }) => text !== endMarker);
    yield dataLines.map(({ line, text }) => ({
      line,
      cells: splitCells(text, delimiter).map((cell) => (cell === '' ? null : cell)),
    }));
  }
}

interface ExampleCell {
  readonly line: number;
  readonly cell: string;
}

/** What the cells of a file with tabs say about its format. */
interface FormatEvidence {
  /** The first cell with a backslash escape. */
  escape?: ExampleCell;
  /** The first cell that looks like a null marker. */
  nullMarker?: ExampleCell;
  /** True if any cell begins with a quote. */
  hasLeadingQuote: boolean;
  /** True if quotes are doubled, or enclose a header, a tab or a line break, as only CSV has them. */
  hasCsvQuoting: boolean;
}

const quoteBackslashOrNull = /["\\]|NULL/;

/** Scans the whole file. Resolves to null if it cannot be a dump, because a backslash begins no valid escape, as in `C:\Users`. */
async function collectEvidence(file: DecodedText, header: CsvHeader): Promise<FormatEvidence | null> {
  const evidence: FormatEvidence = { hasLeadingQuote: false, hasCsvQuoting: false };
  for await (const lines of splitLines(file.readChunks(), anyLineBreak)) {
    for (const { line, text } of lines) {
      if (line < header.line || text === endMarker) continue;
      if (!quoteBackslashOrNull.test(text)) continue;

      const cells = text.split('\t');
      // Quotes that enclose a tab or a line break change the number of cells in the line.
      const hasOtherCellCount = cells.length !== header.cells.length;
      const isHeader = line === header.line && !header.isMissing;
      if (text.includes('"') && (isHeader || hasOtherCellCount)) evidence.hasCsvQuoting = true;

      for (const cell of cells) {
        if (cell === 'NULL' || cell === '\\N') evidence.nullMarker ??= { line, cell };
        else if (hasInvalidEscape(cell)) return null;
        else recordQuotesAndEscapes(evidence, { line, cell });
      }
    }
  }
  return evidence;
}

function hasInvalidEscape(cell: string): boolean {
  let backslash = cell.indexOf('\\');
  while (backslash >= 0) {
    if (!Object.hasOwn(escapedCharacters, cell.charAt(backslash + 1))) return true;
    backslash = cell.indexOf('\\', backslash + 2);
  }
  return false;
}

function recordQuotesAndEscapes(evidence: FormatEvidence, example: ExampleCell): void {
  const { cell } = example;
  if (cell.startsWith('"')) {
    evidence.hasLeadingQuote = true;
    if (cell.endsWith('"') && cell.includes('""')) evidence.hasCsvQuoting = true;
  }
  if (cell.includes('\\')) evidence.escape ??= example;
}

/**
 * Decides whether a file with tabs is a dump or CSV. The file is a dump if the option `null` names a marker that dumps use, such as `\N`,
 * and the file has neither invalid escapes nor the quoting of CSV.
 * @throws UnreadableFileError that asks the user for an option, if the file has several signs of a dump
 */
export async function detectDump(
  text: DecodedText,
  header: CsvHeader,
  { options, warnings }: FileReading,
): Promise<boolean> {
  const evidence = await collectEvidence(text, header);
  if (evidence === null) return false;

  const { escape, nullMarker, hasLeadingQuote, hasCsvQuoting } = evidence;
  const namesDumpMarker = listNamedMarkers(options).some((marker) => nullMarkers.includes(marker));
  const isDump = namesDumpMarker && !hasCsvQuoting;
  const hasAmbiguousQuotes = hasLeadingQuote && !hasCsvQuoting;
  const formatChangesValues = escape !== undefined || hasAmbiguousQuotes;
  if (!formatChangesValues) return isDump;

  if (options.null === undefined && nullMarker !== undefined) {
    const { reason, question } = askAboutNull(nullMarker.cell);
    throw createUnreadableError(nullMarker.line, `${quoteExcerpt(nullMarker.cell)} ${reason}`, question);
  }

  if (isDump) {
    warnings.add(
      'The file is read as a dump, in which backslashes escape and quotes are ordinary characters. If it is not a dump, use --escapes none',
    );
  } else if (escape !== undefined) {
    const fact = `${quoteExcerpt(escape.cell)} in line ${escape.line} keeps its backslashes`;
    warnings.add(`${fact}. If the file is a database dump, use --escapes backslash`);
  }
  return isDump;
}
