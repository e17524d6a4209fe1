import { findImplausibleWord, findWordBeyondAscii, type FoundWord } from './plausible-text.js';
import { quote, readChoices, unreadable, type Choice, type Source } from './row-file.js';

type Encoding = Choice<'encoding'>;

/** The text of a file. */
export interface Text {
  /** True if it is UTF-8 with a byte order mark, as an export is. */
  readonly hasUtf8Mark: boolean;
  /** Says which encoding was guessed, with an example. */
  readonly warning: string | undefined;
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
  const known = evident ?? given;
  const { encoding, warning }: Guess =
    known === undefined ? await detectEncoding(source) : { encoding: known };
  return { hasUtf8Mark, warning, chunks: () => decodeStrictly(source, encoding) };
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

interface Guess {
  readonly encoding: Encoding;
  readonly warning?: string;
}

/** UTF-8 if the file is valid as that; otherwise Windows-1252, if nothing speaks against it. */
async function detectEncoding(source: Source): Promise<Guess> {
  try {
    for await (const _ of decode(source, new TextDecoder('utf-8', { fatal: true })));
    return { encoding: 'utf-8' };
  } catch (error) {
    if (!isInvalidData(error)) throw error;
  }
  const advice = 'save the whole file as UTF-8, or name its encoding with --encoding';
  const utf8Line = await findLine(source, 'utf-8', /[\x80-\uFFFC]/);
  if (utf8Line !== null) {
    const line = await findLine(source, 'utf-8', /\uFFFD/);
    throw unreadable(line, `The text is not UTF-8, but line ${utf8Line} is: ${advice}`, question);
  }
  const implausible = await findWord(source, 'windows-1252', findImplausibleWord);
  if (implausible !== null) {
    const readings = listReadings(implausible.word);
    throw unreadable(
      implausible.line,
      `The text is neither UTF-8 nor Windows-1252 (${readings}): ${advice}`,
      question,
    );
  }
  const example = await findWord(source, 'windows-1252', findWordBeyondAscii);
  const reading = example === null ? '' : `, so line ${example.line} has ${quote(example.word)}`;
  const warning = `The file is read as Windows-1252${reading}. If that is wrong, name its encoding with --encoding`;
  return { encoding: 'windows-1252', warning };
}

const decodeBytes = (bytes: Uint8Array, encoding: Encoding): string =>
  new TextDecoder(encoding).decode(bytes, { stream: true });

/** How each encoding of the question reads the bytes of a word that was read as Windows-1252. */
function listReadings(word: string): string {
  const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const characters = decodeBytes(everyByte, 'windows-1252');
  const bytes = Uint8Array.from(word, (character) => characters.indexOf(character));
  return question.choices
    .map((encoding) => `${quote(decodeBytes(bytes, encoding))} in ${encoding}`)
    .join(', ');
}

export const countLineBreaks = (text: string): number => text.match(/\r\n?|\n/g)?.length ?? 0;

/** The first line with a match. Invalid bytes are U+FFFD. */
async function findLine(source: Source, encoding: Encoding, pattern: RegExp): Promise<number | null> {
  const found = await findWord(source, encoding, (text) => {
    const match = pattern.exec(text);
    return match === null ? undefined : { word: match[0], index: match.index };
  });
  return found?.line ?? null;
}

/** The first word that `find` returns, with its line. */
async function findWord(
  source: Source,
  encoding: Encoding,
  find: (text: string) => FoundWord | undefined,
): Promise<{ readonly word: string; readonly line: number } | null> {
  let line = 1;
  for await (const text of inWholeWords(decode(source, new TextDecoder(encoding)))) {
    const found = find(text);
    line += countLineBreaks(text.slice(0, found?.index));
    if (found !== undefined) return { word: found.word, line };
  }
  return null;
}

/** Longer than any word. */
const maxCarriedLength = 100;

/** Cuts a text again, so that no piece ends within a word, or between CR and LF. */
async function* inWholeWords(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let carried = '';
  for await (const chunk of chunks) {
    const text = carried + chunk;
    carried = /[^ \t\n,;|]*$/.exec(text.slice(-maxCarriedLength))?.[0] ?? '';
    yield text.slice(0, text.length - carried.length);
  }
  yield carried;
}
