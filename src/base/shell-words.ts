/** Returns a word that a POSIX shell reads as this text. For the commands that messages suggest. */
export const quoteForShell = (text: string): string =>
  /^[\w.,:=/+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
