interface DecodingFailure {
  /** The end of a sentence whose subject the caller adds: "The body" + "has an unknown charset: use UTF-8". */
  readonly problem: string;
  readonly isUnknownCharset: boolean;
}

/** Captures the value of `; charset=utf-8` in a content type, with or without quotes. */
const charsetParameter = /;\s*charset\s*=\s*"?([^\s;"]+)/i;

export function findCharset(contentType: string): string | undefined {
  const charset = charsetParameter.exec(contentType)?.[1];
  // TextDecoder reads ASCII as windows-1252, which would garble the UTF-8 that some clients send under that name.
  return /^(us-)?ascii$/i.test(charset ?? '') ? 'utf-8' : charset;
}

/** Decodes the message of a client. Invalid bytes are a failure and are never replaced, because the text would be stored garbled. */
export function decodeMessage(bytes: Buffer, charset = 'utf-8'): string | DecodingFailure {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch (error) {
    if (error instanceof RangeError)
      return { problem: 'has an unknown charset: use UTF-8', isUnknownCharset: true };
    const problem = `is not ${charset.toUpperCase()}: encode it so, or name its charset in the content type`;
    return { problem, isUnknownCharset: false };
  }
}
