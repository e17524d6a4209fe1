import { findImplausibleWord, findWordBeyondAscii, type FoundWord } from './plausible-text.js';
import {
  quoteExcerpt,
  readChoices,
  createUnreadableError,
  type ReadChoice,
  type ByteSource,
} from './row-file.js';

/* Detects the character encoding of an imported file, and decodes the file. */

type Encoding = ReadChoice<'encoding'>;

/** The text of a file, which can be read any number of times. */
export interface DecodedText {
  /** True if the file begins with the byte order mark of UTF-8, as our CSV exports do. */
  readonly hasUtf8Mark: boolean;
  /** Streams the text from its start, without the byte order mark. @throws UnreadableFileError at invalid bytes */
  readChunks(): AsyncGenerator<string>;
}

const saveAsCsv = 'in a spreadsheet, choose Save As and "CSV UTF-8"';

export const gzipSignature = '\x1F\x8B';

/** The formats that cannot be imported. A signature is the first bytes of such a file. */
const unsupportedFormats = [
  {
    signature: '\xD0\xCF\x11\xE0',
    description:
      'an old Excel workbook (.xls), or a workbook with a password: save it as .xlsx without a password',
  },
  { signature: gzipSignature, description: 'compressed with gzip: unpack it first' },
  { signature: '%PDF-', description: 'a PDF document: import the data that it was made from' },
  { signature: '\xFF\xFE\0\0', description: 'UTF-32: save it as UTF-8' },
  { signature: '\0\0\xFE\xFF', description: 'UTF-32: save it as UTF-8' },
];

const byteOrderMarks = { utf8: '\xEF\xBB\xBF', utf16le: '\xFF\xFE', utf16be: '\xFE\xFF' };

/** Matches the character that a lenient decoder puts in place of invalid bytes. */
const replacementCharacter = /\uFFFD/;
const validCharacterBeyondAscii = /[\x80-\uFFFC]/;

/**
 * Chooses the encoding of a file: the one that its first bytes show, or else `givenEncoding`, or else a guess from the whole file.
 * @throws UnreadableFileError
 */
export async function openText(
  source: ByteSource,
  givenEncoding: Encoding | undefined,
  warnings: Set<string>,
): Promise<DecodedText> {
  const firstBytes = await readFirstBytes(source);
  const unsupportedFormat = unsupportedFormats.find(({ signature }) => firstBytes.startsWith(signature));
  if (unsupportedFormat !== undefined)
    throw createUnreadableError(null, `The file is ${unsupportedFormat.description}`);

  const hasUtf8Mark = firstBytes.startsWith(byteOrderMarks.utf8);
  const evidentEncoding = hasUtf8Mark ? 'utf-8' : detectUtf16(firstBytes);
  const knownEncoding = evidentEncoding ?? givenEncoding;
  if (knownEncoding !== undefined)
    return { hasUtf8Mark, readChunks: () => decodeStrictly(source, knownEncoding) };

  if (looksBinary(firstBytes)) throw createUnreadableError(null, `The file is not a text file: ${saveAsCsv}`);
  const encoding = await guessEncoding(source, warnings);
  return { hasUtf8Mark, readChunks: () => decodeStrictly(source, encoding) };
}

/** Resolves to the start of the file, as a string with one character for each byte. */
export async function readFirstBytes(source: ByteSource, maxLength = 512): Promise<string> {
  let bytes = '';
  for await (const chunk of source()) {
    bytes += String.fromCharCode(...chunk.subarray(0, maxLength - bytes.length));
    if (bytes.length === maxLength) break;
  }
  return bytes;
}

/** Matches the control characters of ASCII, except white space. */
const controlCharacters = /[^\P{Cc}\s\x80-\x9F]/gu;
/** Fewer control characters do not make a file binary. They are left to the validation of their cells. */
const minControlCharactersInBinary = 10;

function looksBinary(firstBytes: string): boolean {
  const controlCount = firstBytes.match(controlCharacters)?.length ?? 0;
  return controlCount >= minControlCharactersInBinary;
}

/** Recognizes UTF-16 by its byte order mark, or by three ASCII characters at the start, in which every second byte is zero. */
export function detectUtf16(firstBytes: string): Encoding | undefined {
  const zeroPattern = Array.from(firstBytes.slice(0, 6), (byte) => (byte === '\0' ? '0' : 'x')).join('');
  if (firstBytes.startsWith(byteOrderMarks.utf16le) || zeroPattern === 'x0x0x0') return 'utf-16le';
  if (firstBytes.startsWith(byteOrderMarks.utf16be) || zeroPattern === '0x0x0x') return 'utf-16be';
  return undefined;
}

async function* decode(
  source: ByteSource,
  decoder: InstanceType<typeof TextDecoder>,
): AsyncGenerator<string> {
  // Without `stream`, some versions of Node decode Windows-1252 as Latin-1, which has no €.
  for await (const chunk of source()) yield decoder.decode(chunk, { stream: true });
  yield decoder.decode();
}

const isInvalidData = (error: unknown): boolean =>
  error instanceof TypeError && 'code' in error && error.code === 'ERR_ENCODING_INVALID_ENCODED_DATA';

const singleByteEncodings = readChoices.encoding.filter((name) => !name.startsWith('utf'));

/** Decodes the file. @throws UnreadableFileError with the line of the first invalid bytes */
async function* decodeStrictly(source: ByteSource, encoding: Encoding): AsyncGenerator<string> {
  try {
    yield* decode(source, new TextDecoder(encoding, { fatal: true }));
  } catch (error) {
    if (!isInvalidData(error)) throw error;
    const line = await findLine(source, encoding, replacementCharacter);
    throw createUnreadableError(
      line,
      `The text is not valid ${encoding.toUpperCase()}: type its accents again, and save the file as UTF-8`,
    );
  }
}

async function isValidUtf8(source: ByteSource): Promise<boolean> {
  try {
    for await (const _ of decode(source, new TextDecoder('utf-8', { fatal: true }))) {
      // The text is not needed: the decoder throws at invalid bytes.
    }
    return true;
  } catch (error) {
    if (!isInvalidData(error)) throw error;
    return false;
  }
}

/** Rejects with an error that asks the user for the encoding, if a part of the file is UTF-8, or if a word fits no Western language. */
async function assertPlausibleWindows1252(source: ByteSource): Promise<void> {
  const question = { option: 'encoding', choices: singleByteEncodings } as const;
  const advice = 'save the whole file as UTF-8, or name its encoding with --encoding';

  const utf8Line = await findLine(source, 'utf-8', validCharacterBeyondAscii);
  if (utf8Line !== null) {
    const invalidLine = await findLine(source, 'utf-8', replacementCharacter);
    throw createUnreadableError(
      invalidLine,
      `The text is not UTF-8, but line ${utf8Line} is: ${advice}`,
      question,
    );
  }

  const implausible = await findWord(source, 'windows-1252', findImplausibleWord);
  if (implausible !== null) {
    const readings = listReadings(implausible.word);
    throw createUnreadableError(
      implausible.line,
      `The text is neither UTF-8 nor Windows-1252 (${readings}): ${advice}`,
      question,
    );
  }
}

/** Chooses UTF-8 if the whole file is valid UTF-8, and otherwise Windows-1252 with a warning. Rejects if neither fits. */
async function guessEncoding(source: ByteSource, warnings: Set<string>): Promise<Encoding> {
  if (await isValidUtf8(source)) return 'utf-8';
  await assertPlausibleWindows1252(source);

  const example = await findWord(source, 'windows-1252', findWordBeyondAscii);
  const reading = example === null ? '' : `, so line ${example.line} has ${quoteExcerpt(example.word)}`;
  const warning = `The file is read as Windows-1252${reading}. If that is wrong, name its encoding with --encoding`;
  warnings.add(warning);
  return 'windows-1252';
}

/** Decodes a single-byte encoding. Without `stream`, some versions of Node decode Windows-1252 as Latin-1. */
const decodeBytes = (bytes: Uint8Array, encoding: Encoding): string =>
  new TextDecoder(encoding).decode(bytes, { stream: true });

/** Takes a word that was decoded as Windows-1252, and shows it in each single-byte encoding, so that the user can choose. */
function listReadings(word: string): string {
  // TextEncoder knows only UTF-8, so the bytes are recovered from a table of all 256 characters.
  const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const charactersByByte = decodeBytes(everyByte, 'windows-1252');
  const bytes = Uint8Array.from(word, (character) => charactersByByte.indexOf(character));

  return singleByteEncodings
    .map((encoding) => `${quoteExcerpt(decodeBytes(bytes, encoding))} in ${encoding}`)
    .join(', ');
}

export const countLineBreaks = (text: string): number => text.match(/\r\n?|\n/g)?.length ?? 0;

/** Resolves to the number of the first line that matches, or to null. Invalid bytes are decoded as the replacement character. */
async function findLine(source: ByteSource, encoding: Encoding, pattern: RegExp): Promise<number | null> {
  const found = await findWord(source, encoding, (text) => {
    const match = pattern.exec(text);
    return match === null ? undefined : { word: match[0], index: match.index };
  });
  return found?.line ?? null;
}

/** Applies `find` to each chunk of the decoded file. Resolves to the first word found, with its line number, or to null. */
async function findWord(
  source: ByteSource,
  encoding: Encoding,
  find: (text: string) => FoundWord | undefined,
): Promise<{ readonly word: string; readonly line: number } | null> {
  const chunks = decode(source, new TextDecoder(encoding));
  let line = 1;
  for await (const text of realignToWords(chunks)) {
    const found = find(text);
    if (found !== undefined) {
      const textBefore = text.slice(0, found.index);
      return { word: found.word, line: line + countLineBreaks(textBefore) };
    }
    line += countLineBreaks(text);
  }
  return null;
}

/** Bounds the text that is carried over to the next chunk. No real word is longer. */
const maxWordLength = 100;
const textAfterLastSeparator = /[^ \t\n,;|]*$/;

/** Moves the boundaries of chunks, so that no chunk ends within a word, or between CR and LF. */
async function* realignToWords(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let unfinishedWord = '';
  for await (const chunk of chunks) {
    const text = unfinishedWord + chunk;
    const tail = text.slice(-maxWordLength);
    unfinishedWord = textAfterLastSeparator.exec(tail)?.[0] ?? '';
    yield text.slice(0, text.length - unfinishedWord.length);
  }
  yield unfinishedWord;
}
