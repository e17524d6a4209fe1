import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { findMarkedEncoding } from './byte-order-marks.js';
import { asError } from './errors.js';
import { explainOpenFileLimit } from './open-files.js';

/**
 * A text file that cannot be used. The message is meant to follow the name of the file, and never quotes the file's
 * content.
 */
export class TextFileError extends Error {
  override readonly name = 'TextFileError';
  /** The code of a system error, such as ENOENT; null if the content is wrong. */
  readonly code: string | null;

  constructor(message: string, code: string | null = null, options: { cause?: unknown } = {}) {
    super(message, options);
    this.code = code;
  }
}

/** Reads a file that a setting names, in the encodings of {@link decodeText}. Rejects with TextFileError. */
export async function readTextFile(path: string, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  try {
    // Reads at most one byte beyond the limit, because the path can name a device or a file of many gigabytes.
    for await (const chunk of createReadStream(path, { end: maxBytes })) chunks.push(chunk);
  } catch (error) {
    throw explainSystemError(asError(error));
  }
  const bytes = Buffer.concat(chunks);
  if (bytes.byteLength > maxBytes) throw new TextFileError(`it has more than ${maxBytes} bytes`);
  return decodeText(bytes);
}

/** Converts the error of a file system call into a TextFileError that an operator can act on. */
export function explainSystemError(error: Error): TextFileError {
  const code = 'code' in error ? String(error.code) : 'unknown';
  const message = explainOpenFileLimit(error) ?? messagesByErrorCode[code] ?? error.message;
  return new TextFileError(message, code, { cause: error });
}

const messagesByErrorCode: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  ENOTDIR: 'the file does not exist: a part of its path is no directory',
  EISDIR: 'it is a directory',
  EACCES:
    'permission denied: the user of this process must be able to read the file and to enter its directories',
  ELOOP: 'its symbolic links lead in a circle',
};

/**
 * Decodes a file by its byte order mark, which is removed, and else as UTF-8.
 * @throws TextFileError
 */
export function decodeText(bytes: Buffer): string {
  const encoding = findMarkedEncoding(bytes) ?? 'utf-8';
  if (encoding === 'utf-8' && !isUtf8(bytes))
    throw new TextFileError(`${locateInvalidByte(bytes)} is not UTF-8: ${encodingAdvice}`);
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    // Binary data, UTF-32, and UTF-16 without its mark can decode without an error, but then have NUL characters.
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  throw new TextFileError(`it is not a text file, or is UTF-16 without a byte order mark: ${encodingAdvice}`);
}

const encodingAdvice = 'save the file as UTF-8';

/** Returns the column and line of the first byte that is not valid UTF-8, for a message. */
function locateInvalidByte(bytes: Buffer): string {
  const replacementCharacter = '\uFFFD';
  const validPrefix = bytes.toString('utf8').split(replacementCharacter, 1)[0] ?? '';
  const lines = validPrefix.split('\n');
  const lastLine = lines.at(-1) ?? '';
  return `column ${lastLine.length + 1} of line ${lines.length}`;
}
