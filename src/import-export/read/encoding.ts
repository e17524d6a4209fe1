import { findMarkedEncoding } from '../../base/byte-order-marks.js';
import { createUnreadableError, type ByteSource } from './row-file.js';

/* Decodes an imported file. */

/** The text of a file, which can be read any number of times. */
export interface DecodedText {
  /** True if the file begins with the byte order mark of UTF-8, as our CSV exports do. */
  readonly hasUtf8Mark: boolean;
  /** Streams the text from its start, without the byte order mark. @throws UnreadableFileError at invalid bytes */
  readChunks(): AsyncGenerator<string>;
}

const saveAsCsv = 'in a spreadsheet, choose Save As and "CSV UTF-8"';

/** Offers the encodings in which spreadsheets save CSV. The option takes any other encoding too. */
const encodingQuestion = {
  option: 'encoding',
  choices: [
    'utf-8',
    'utf-16le',
    'utf-16be',
    ...[1252, 1250, 1251, 1253, 1254, 1255, 1256, 1257, 1258, 874].map((codePage) => `windows-${codePage}`),
    'shift_jis',
    'gbk',
    'big5',
    'euc-kr',
    'macintosh',
  ],
} as const;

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

/**
 * Opens a file in the encoding of its byte order mark, or else in `givenEncoding`, or else as UTF-8.
 * @throws UnreadableFileError
 */
export async function openText(source: ByteSource, givenEncoding: string | undefined): Promise<DecodedText> {
  const firstBytes = await readFirstBytes(source);
  const unsupportedFormat = unsupportedFormats.find(({ signature }) => firstBytes.startsWith(signature));
  if (unsupportedFormat !== undefined)
    throw createUnreadableError(null, `The file is ${unsupportedFormat.description}`);

  const markedEncoding = findMarkedEncoding(Buffer.from(firstBytes, 'latin1'));
  const knownEncoding = markedEncoding ?? givenEncoding;
  if (knownEncoding === undefined && looksBinary(firstBytes)) {
    const message = `The file is not a text file, or is UTF-16 without a byte order mark: ${saveAsCsv}, or name its encoding with --encoding`;
    throw createUnreadableError(null, message, encodingQuestion);
  }
  const decoding = { encoding: knownEncoding ?? 'utf-8', isMarked: markedEncoding !== undefined };
  return { hasUtf8Mark: markedEncoding === 'utf-8', readChunks: () => decodeStrictly(source, decoding) };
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

async function* decode(
  source: ByteSource,
  decoder: InstanceType<typeof TextDecoder>,
): AsyncGenerator<string> {
  for await (const chunk of source()) yield decoder.decode(chunk, { stream: true });
  yield decoder.decode();
}

const isInvalidData = (error: unknown): boolean =>
  error instanceof TypeError && 'code' in error && error.code === 'ERR_ENCODING_INVALID_ENCODED_DATA';

/** @throws UnreadableFileError with the line of the first invalid bytes */
async function* decodeStrictly(
  source: ByteSource,
  { encoding, isMarked }: { readonly encoding: string; readonly isMarked: boolean },
): AsyncGenerator<string> {
  try {
    yield* decode(source, new TextDecoder(encoding, { fatal: true }));
  } catch (error) {
    if (!isInvalidData(error)) throw error;
    const line = await findInvalidLine(source, encoding);
    if (!isMarked) {
      const message = `The text is not ${encoding.toUpperCase()}: ${saveAsCsv}, or name its encoding with --encoding. In Western languages, Excel's plain "CSV" is windows-1252`;
      throw createUnreadableError(line, message, encodingQuestion);
    }
    const message = `The text is not valid ${encoding.toUpperCase()}: type its accents again, and save the file as UTF-8`;
    throw createUnreadableError(line, message);
  }
}

/** Resolves to the number of the first line in which a lenient decoder replaces bytes. */
async function findInvalidLine(source: ByteSource, encoding: string): Promise<number> {
  let line = 1;
  let endsWithReturn = false;
  for await (const text of decode(source, new TextDecoder(encoding))) {
    const [validText = '', rest] = text.split('\uFFFD', 2);
    line += validText.match(/\r\n?|\n/g)?.length ?? 0;
    // A chunk can end between CR and LF.
    if (endsWithReturn && text.startsWith('\n')) line -= 1;
    if (rest !== undefined) break;
    if (text !== '') endsWithReturn = text.endsWith('\r');
  }
  return line;
}
