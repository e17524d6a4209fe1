import { maxRowLength, createUnreadableError } from './row-file.js';

interface NumberedLine {
  /** The line number, from 1. */
  readonly line: number;
  readonly text: string;
}

/** Matches LF, CRLF and CR, but no CR at the end of the text: the next chunk can begin with its LF. */
export const anyLineBreak = /\r?\n|\r(?!$)/;

/**
 * Splits streamed text into lines, and yields the lines that each chunk completes. `lineBreak` must not match a CR at the end of the text.
 * @throws UnreadableFileError if a line is too long
 */
export async function* splitLines(
  chunks: AsyncIterable<string>,
  lineBreak: RegExp,
): AsyncGenerator<readonly NumberedLine[]> {
  let nextLine = 1;
  let pendingText = '';

  for await (const chunk of chunks) {
    if (pendingText.length > maxRowLength)
      throw createUnreadableError(
        nextLine,
        `The line has more than ${maxRowLength} characters: write each row on a line of its own`,
      );
    pendingText += chunk;

    // Testing only the new chunk avoids scanning a long line again and again. The added space lets a final CR match.
    const hasLineBreak = lineBreak.test(`${chunk} `);
    if (!hasLineBreak) continue;

    const texts = pendingText.split(lineBreak);
    pendingText = texts.pop() ?? '';
    yield texts.map((text, index) => ({ line: nextLine + index, text }));
    nextLine += texts.length;
  }
  yield [{ line: nextLine, text: pendingText }];
}
