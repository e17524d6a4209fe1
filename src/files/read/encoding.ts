import { readChoices, unreadable, type Choice, type Source } from './row-file.js';

type Encoding = Choice<'encoding'>;

/** The text of a file. */
export interface Text {
  /** True if it is UTF-8 with a byte order mark, as an export is. */
  readonly hasUtf8Mark: boolean;
  /** One pass, without the byte order mark. @throws UnreadableFileError */
  chunks(): AsyncGenerator<string>;
}

const saveAsCsv = 'in a spreadsheet, choose Save As and "CSV UTF-8"';

/** By their first bytes, as Latin-1. */
const otherFiles: readonly (readonly [start: string, reason: string])[] = [
  ['PK\x03\x04', `a workbook (.xlsx, .ods, .numbers) or a ZIP archive: ${saveAsCsv}`],
  ['\xD0\xCF\x11\xE0', `an Excel workbook (.xls): ${saveAsCsv}`],
  ['\x1F\x8B', 'compressed with gzip: unpack it first'],
  ['%PDF-', 'a PDF document: import the data that it was made from'],
  ['\xFF\xFE\0\0', 'UTF-32: save it as UTF-8'],
  ['\0\0\xFE\xFF', 'UTF-32: save it as UTF-8'],
];

/** Reads the whole file, unless a byte order mark or `given` tells its encoding. @throws UnreadableFileError */
export async function openText(source: Source, given: Encoding | undefined): Promise<Text> {
  const start = await startOf(source);
  const [, reason] = otherFiles.find(([bytes]) => start.startsWith(bytes)) ?? [];
  if (reason !== undefined) throw unreadable(null, `The file is ${reason}`);
  const hasUtf8Mark = start.startsWith('\xEF\xBB\xBF');
  const evident = hasUtf8Mark ? 'utf-8' : utf16Of(start);
  // One control character is the problem of its cell.
  const isBinary = start.split(/[^\P{Cc}\s\x80-\x9F]/u).length > 10;
  if (evident === undefined && given === undefined && isBinary)
    throw unreadable(null, `The file is not a text: ${saveAsCsv}`);
  const encoding = evident ?? given ?? (await detectEncoding(source));
  return { hasUtf8Mark, chunks: () => decodeStrictly(source, encoding) };
}

async function startOf(source: Source): Promise<string> {
  const length = 512;
  let start = '';
  for await (const chunk of source()) {
    start += String.fromCharCode(...chunk.subarray(0, length - start.length));
    if (start.length === length) break;
  }
  return start;
}

/** Without a mark, a file begins with ASCII, where every second byte is zero. */
function utf16Of(start: string): Encoding | undefined {
  const zeros = Array.from(start.slice(0, 6), (byte) => (byte === '\0' ? '0' : 'x')).join('');
  if (start.startsWith('\xFF\xFE') || zeros === 'x0x0x0') return 'utf-16le';
  return start.startsWith('\xFE\xFF') || zeros === '0x0x0x' ? 'utf-16be' : undefined;
}

async function* decode(source: Source, decoder: InstanceType<typeof TextDecoder>): AsyncGenerator<string> {
  // Without `stream`, some versions of Node decode Windows-1252 as Latin-1, which has no €.
  for await (const chunk of source()) yield decoder.decode(chunk, { stream: true });
  yield decoder.decode();
}

const isInvalidData = (error: unknown): boolean =>
  error instanceof TypeError && 'code' in error && error.code === 'ERR_ENCODING_INVALID_ENCODED_DATA';

const question = {
  option: 'encoding',
  choices: readChoices.encoding.filter((name) => !name.startsWith('utf')),
} as const;

async function* decodeStrictly(source: Source, encoding: Encoding): AsyncGenerator<string> {
  try {
    yield* decode(source, new TextDecoder(encoding, { fatal: true }));
  } catch (error) {
    if (!isInvalidData(error)) throw error;
    const line = await findLine(source, encoding, /\uFFFD/);
    throw unreadable(
      line,
      `The text is not valid ${encoding.toUpperCase()}: type its accents again, and save the file as UTF-8`,
    );
  }
}

/** UTF-8 if the file is valid as that; otherwise Windows-1252, if nothing speaks against it. */
async function detectEncoding(source: Source): Promise<Encoding> {
  try {
    for await (const _ of decode(source, new TextDecoder('utf-8', { fatal: true })));
    return 'utf-8';
  } catch (error) {
    if (!isInvalidData(error)) throw error;
  }
  // Western words have few accents in a row. Windows-1252 has no characters for the other bytes.
  const foreign = await findLine(source, 'windows-1252', /[À-ÿ]{4}|[\x81\x8D\x8F\x90\x9D]/);
  const utf8 = await findLine(source, 'utf-8', /[\x80-\uFFFC]/);
  if (utf8 === null && foreign === null) return 'windows-1252';
  const cause = utf8 === null ? 'neither UTF-8 nor Windows-1252' : `not UTF-8, but line ${utf8} is`;
  throw unreadable(
    utf8 === null ? foreign : await findLine(source, 'utf-8', /\uFFFD/),
    `The text is ${cause}: save the whole file as UTF-8, or name its encoding with --encoding`,
    question,
  );
}

export const countLineBreaks = (text: string): number => text.match(/\r\n?|\n/g)?.length ?? 0;

/** The first line with a match. Invalid bytes are U+FFFD. */
async function findLine(source: Source, encoding: Encoding, pattern: RegExp): Promise<number | null> {
  let [line, last] = [1, ''];
  for await (const chunk of decode(source, new TextDecoder(encoding))) {
    const index = chunk.search(pattern);
    // A chunk can end between CR and LF.
    line += countLineBreaks(last + (index < 0 ? chunk : chunk.slice(0, index))) - countLineBreaks(last);
    if (index >= 0) return line;
    last = chunk.at(-1) ?? last;
  }
  return null;
}
