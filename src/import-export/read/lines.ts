import { maxRowLength, unreadable } from './row-file.js';

export interface Line {
  /** From 1. */
  readonly line: number;
  readonly text: string;
}

/** All lines, in a list for each chunk. `lineBreak` must not match a CR at the end of a chunk. @throws UnreadableFileError */
export async function* splitLines(
  chunks: AsyncIterable<string>,
  lineBreak: RegExp,
): AsyncGenerator<readonly Line[]> {
  let line = 1;
  let rest = '';
  for await (const chunk of chunks) {
    if (rest.length > maxRowLength)
      throw unreadable(
        line,
        `The line has more than ${maxRowLength} characters: write each row on a line of its own`,
      );
    rest += chunk;
    if (!lineBreak.test(`${chunk} `)) continue;
    const texts = rest.split(lineBreak);
    rest = texts.pop() ?? '';
    yield texts.map((text) => ({ line: line++, text }));
  }
  yield [{ line, text: rest }];
}

/** A CR at the end can be half of a line break. */
export const anyLineBreak = /\r?\n|\r(?!$)/;
