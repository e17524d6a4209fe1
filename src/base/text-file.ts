import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { asError } from './errors.js';
import { explainOpenFileLimit } from './open-files.js';

/** A text file that cannot be used. The message completes a sentence that begins with the file, and quotes nothing of it. */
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
    // Ends after one byte too many: the path can be that of a device, or of a file of many gigabytes.
    for await (const chunk of createReadStream(path, { end: maxBytes })) chunks.push(chunk);
  } catch (error) {
    throw explainSystemError(asError(error));
  }
  const bytes = Buffer.concat(chunks);
  if (bytes.byteLength > maxBytes) throw new TextFileError(`it has more than ${maxBytes} bytes`);
  return decodeText(bytes);
}

/** `error`: of a system call for a file. */
export function explainSystemError(error: Error): TextFileError {
  const code = 'code' in error ? String(error.code) : 'unknown';
  const message = explainOpenFileLimit(error) ?? systemErrors[code] ?? error.message;
  return new TextFileError(message, code, { cause: error });
}

const systemErrors: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  ENOTDIR: 'the file does not exist: a part of its path is no directory',
  EISDIR: 'it is a directory',
  EACCES:
    'permission denied: the user of this process must be able to read the file and to enter its directories',
  ELOOP: 'its symbolic links lead in a circle',
};

/**
 * Decodes UTF-8 and UTF-16, with or without a byte order mark, which is removed. No other encoding can be told from its bytes.
 * @throws TextFileError
 */
export function decodeText(bytes: Buffer): string {
  const encoding = encodingOf(bytes);
  if (encoding === 'utf-8' && !isUtf8(bytes))
    throw new TextFileError(`${placeOfInvalidByte(bytes)} is not UTF-8: ${fix}`);
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  throw new TextFileError(`it is not a text: ${fix}`);
}

const fix = 'save the file as UTF-8';

/** A text without a mark begins with an ASCII character, which has one zero byte in UTF-16 and none in UTF-8 (YAML 1.2, 5.2). */
function encodingOf([first, second]: Buffer): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === undefined || second === undefined) return 'utf-8';
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8';
}

function placeOfInvalidByte(bytes: Buffer): string {
  const valid = bytes.toString('utf8').split('\uFFFD', 1)[0] ?? '';
  const lines = valid.split('\n');
  return `column ${(lines.at(-1) ?? '').length + 1} of line ${lines.length}`;
}
