import type { CsvRecord } from './csv-records.js';
import type { Text } from './encoding.js';
import { anyLineBreak, splitLines } from './lines.js';
import { askAboutNull, nullMarkers } from './null-markers.js';
import { quote, unreadable, type ReadOptions } from './row-file.js';

/* The text format of PostgreSQL's COPY and of `mariadb -B`: tabs between cells, backslashes as escapes, and no quoting. */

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

/** `mariadb -B` does not escape a CR within a cell, so a CR ends a line only if it ends the first one. */
async function findLineBreak(text: Text): Promise<RegExp> {
  let last = '';
  for await (const chunk of text.chunks()) {
    const found = anyLineBreak.exec(last + chunk);
    if (found !== null) return found[0] === '\r' ? anyLineBreak : /\r?\n/;
    last = chunk.at(-1) ?? last;
  }
  return anyLineBreak;
}

/** Ends the rows in the output of pg_dump. */
const endMarker = '\\.';

/** Splits a line at the delimiters that no backslash precedes. */
function splitCells(text: string, delimiter: string): readonly string[] {
  if (!text.includes(`\\${delimiter}`)) return text.split(delimiter);
  const cells: string[] = [];
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '\\') at += 1;
    else if (text[at] === delimiter) {
      cells.push(text.slice(start, at));
      start = at + 1;
    }
  }
  cells.push(text.slice(start));
  return cells;
}

export function unescapeCell(cell: string): string {
  const parts: string[] = [];
  let start = 0;
  for (let at = cell.indexOf('\\'); at >= 0 && at + 1 < cell.length; at = cell.indexOf('\\', start)) {
    const character = cell.charAt(at + 1);
    parts.push(cell.slice(start, at) + (escapedCharacters[character] ?? character));
    start = at + 2;
  }
  return parts.join('') + cell.slice(start);
}

/** All records, in a list for each chunk. Their cells are still escaped, so that `\N` differs from `\\N`. @throws UnreadableFileError */
export async function* parseDump(text: Text, delimiter: string): AsyncGenerator<readonly CsvRecord[]> {
  for await (const lines of splitLines(text.chunks(), await findLineBreak(text)))
    yield lines
      .filter((each) => each.text !== endMarker)
      .map((each) => ({
        line: each.line,
        cells: splitCells(each.text, delimiter).map((cell) => (cell === '' ? null : cell)),
      }));
}

interface Example {
  readonly line: number;
  readonly cell: string;
}

/** What the cells of a file with tabs say about its format. */
interface Evidence {
  escape?: Example;
  nullMarker?: Example;
  hasLeadingQuote: boolean;
  /** True if quotes are doubled, or enclose a header, a tab or a line break, as only CSV has them. */
  hasCsvQuoting: boolean;
}

/** Null if a backslash is no escape, as in `C:\Users`. */
async function collectEvidence(text: Text, header: CsvRecord): Promise<Evidence | null> {
  const evidence: Evidence = { hasLeadingQuote: false, hasCsvQuoting: false };
  for await (const lines of splitLines(text.chunks(), anyLineBreak)) {
    for (const { line, text: content } of lines) {
      if (line < header.line || content === endMarker || !/["\\]|null/i.test(content)) continue;
      const cells = content.split('\t');
      if (content.includes('"') && (line === header.line || cells.length !== header.cells.length))
        evidence.hasCsvQuoting = true;
      for (const cell of cells) if (!addEvidence(evidence, { line, cell })) return null;
    }
  }
  return evidence;
}

/** Returns false if no dump has such a cell. */
function addEvidence(evidence: Evidence, example: Example): boolean {
  const { cell } = example;
  if (nullMarkers.includes(cell)) {
    evidence.nullMarker ??= example;
    return true;
  }
  if (cell.startsWith('"')) {
    evidence.hasLeadingQuote = true;
    if (cell.endsWith('"') && cell.includes('""')) evidence.hasCsvQuoting = true;
  }
  for (let at = cell.indexOf('\\'); at >= 0; at = cell.indexOf('\\', at + 2)) {
    if (!Object.hasOwn(escapedCharacters, cell.charAt(at + 1))) return false;
    evidence.escape ??= example;
  }
  return true;
}

export interface DumpDecision {
  readonly isDump: boolean;
  readonly warning?: string;
}

/** Decides whether a file with tabs is a dump. Asks only where that changes a value. @throws UnreadableFileError with a question */
export async function decideDump(text: Text, header: CsvRecord, options: ReadOptions): Promise<DumpDecision> {
  const evidence = await collectEvidence(text, header);
  if (evidence === null) return { isDump: false };
  const { escape, nullMarker, hasLeadingQuote, hasCsvQuoting } = evidence;
  const hasPlainQuotes = hasLeadingQuote && !hasCsvQuoting;
  const isDump = nullMarkers.includes(options.null ?? '') && !hasCsvQuoting;
  if (escape === undefined && !hasPlainQuotes) return { isDump };
  if (options.null === undefined && nullMarker !== undefined) {
    const { reason, question } = askAboutNull(nullMarker.cell);
    throw unreadable(nullMarker.line, `${quote(nullMarker.cell)} ${reason}`, question);
  }
  if (isDump) {
    const warning =
      'The file is read as a dump, in which backslashes escape and quotes are ordinary characters. If it is none, use --escapes none';
    return { isDump: true, warning };
  }
  if (escape === undefined) return { isDump: false };
  throw unreadable(
    escape.line,
    `${quote(escape.cell)} can have the escapes of a database dump: use --escapes backslash for a dump, or --escapes none to keep the backslashes`,
    { option: 'escapes', choices: ['backslash', 'none'] },
  );
}
