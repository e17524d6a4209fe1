import { isUtf8 } from 'node:buffer';

/** Decodes bytes that must be UTF-8; null if they are not. A byte order mark is removed. */
export function decodeUtf8(bytes: Buffer): string | null {
  if (!isUtf8(bytes)) return null;
  const text = bytes.toString();
  return text.startsWith('\uFEFF') ? text.slice(1) : text;
}

interface DecodingFailure {
  /** The end of a sentence whose subject the caller adds: "The body" + "has an unknown charset: use UTF-8". */
  readonly problem: string;
  readonly isUnknownCharset: boolean;
}

/** Captures the value of `; charset=utf-8` in a content type, with or without quotes. */
const charsetParameter = /;\s*charset\s*=\s*"?([^\s;"]+)/i;
/** Matches the names of UTF-8 and of ASCII, which is a subset of UTF-8. */
const utf8CompatibleCharset = /^(?:utf-?8|(?:us-)?ascii)$/i;

/**
 * Decodes a JSON body in the charset of its content type, by default UTF-8. A UTF-16 byte order mark overrides the
 * charset. Invalid bytes are a failure and are never replaced, because the text would be stored garbled.
 */
export function decodeRequestBody(bytes: Buffer, contentType: string): string | DecodingFailure {
  const charset = parseCharset(contentType);
  // The fast path for nearly all requests needs no TextDecoder.
  if (charset === 'utf-8') {
    const text = decodeUtf8(bytes);
    if (text !== null) return text;
  }

  const actualCharset = detectUtf16(bytes, charset) ?? charset;
  return decodeAs(actualCharset, bytes);
}

/** Returns the charset of a content type. A missing charset, ASCII and other spellings of UTF-8 become `utf-8`. */
function parseCharset(contentType: string): string {
  const charset = charsetParameter.exec(contentType)?.[1];
  if (charset === undefined || utf8CompatibleCharset.test(charset)) return 'utf-8';
  return charset;
}

function decodeAs(charset: string, bytes: Buffer): string | DecodingFailure {
  const decoder = createStrictDecoder(charset);
  if (decoder === null) return { problem: 'has an unknown charset: use UTF-8', isUnknownCharset: true };
  try {
    // Without `stream`, some versions of Node.js decode windows-1252 as Latin-1, which has no euro sign.
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch {
    const problem = `is not ${decoder.encoding.toUpperCase()}: encode it so, or name its charset in the content type`;
    return { problem, isUnknownCharset: false };
  }
}

/** Returns a decoder that throws on invalid bytes, or null if the charset is unknown. */
function createStrictDecoder(charset: string) {
  try {
    return new TextDecoder(charset, { fatal: true });
  } catch {
    return null;
  }
}

/** Returns the variant of UTF-16 that the first bytes reveal, or null if they reveal none. */
function detectUtf16(bytes: Buffer, declaredCharset: string): 'utf-16le' | 'utf-16be' | null {
  const [first, second] = bytes;
  // JSON in another encoding never begins with one of these byte order marks.
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // JSON begins with an ASCII character, whose first byte is zero only in big-endian order.
  if (first === 0 && declaredCharset.toLowerCase() === 'utf-16') return 'utf-16be';
  return null;
}
