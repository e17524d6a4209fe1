import { isUtf8 } from 'node:buffer';

/** Decodes bytes that must be UTF-8; null if they are not. A byte order mark is removed. */
export function decodeUtf8(bytes: Buffer): string | null {
  if (!isUtf8(bytes)) return null;
  const text = bytes.toString();
  return text.startsWith('\uFEFF') ? text.slice(1) : text;
}

/** Why a text cannot be decoded. Completes a sentence that begins with its name, such as "The body". */
interface Undecodable {
  readonly problem: string;
  readonly isUnknownCharset: boolean;
}

/**
 * Decodes JSON in the character set of its content type, or in UTF-8. It never replaces what it cannot decode: the text would be
 * stored garbled.
 */
export function decodeText(bytes: Buffer, contentType: string): string | Undecodable {
  const charset = charsetOf(contentType);
  // ASCII is a part of UTF-8.
  const isUnicode = charset === null || /^(?:utf-?8|(?:us-)?ascii)$/i.test(charset);
  const text = isUnicode ? decodeUtf8(bytes) : null;
  return text ?? decodeAs(utf16Of(bytes, charset) ?? (isUnicode ? 'utf-8' : charset), bytes);
}

function decodeAs(charset: string, bytes: Buffer): string | Undecodable {
  const decoder = decoderOf(charset);
  if (decoder === null) return { problem: 'has an unknown charset: use UTF-8', isUnknownCharset: true };
  try {
    // Without `stream`, some versions of Node.js decode windows-1252 as Latin-1, which has no euro sign.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    const problem = `is not ${decoder.encoding.toUpperCase()}: encode it so, or name its charset in the content type`;
    return { problem, isUnknownCharset: false };
  }
}

function decoderOf(charset: string) {
  try {
    return new TextDecoder(charset, { fatal: true });
  } catch {
    return null;
  }
}

/** The byte order of UTF-16, by its mark, which no other encoding of JSON begins with, or by the zero in the first character. */
function utf16Of(bytes: Buffer, charset: string | null): string | null {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || (first === 0 && charset?.toLowerCase() === 'utf-16')) {
    return 'utf-16be';
  }
  return null;
}

const charsetOf = (contentType: string): string | null =>
  /;\s*charset\s*=\s*"?([^\s;"]+)/i.exec(contentType)?.[1] ?? null;
