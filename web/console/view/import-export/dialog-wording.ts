/* The gateway's messages advise setting a query parameter. The functions here point to the controls of the import dialog instead. */

/** Matches a string in double quotes. Such a string comes from the file, so its words are never taken for advice. */
const quotedString = /"(?:[^"\\]|\\.)*"/g;

/** Patterns of advice, which reaches to the end of a message, with their replacements. The first pattern that matches applies. */
const rewordings: readonly (readonly [advice: RegExp, replacement: string])[] = [
  [/the parameter (upsert|by)(=\S+)?$/, 'the choice "Rows" above'],
  [/ for the parameter ignore=.*$/s, ''],
  [/(?<=: skip it) with the parameter ignore=.*$/s, ' above'],
  [/(?<=by a unique field, )use the parameter columns=.*$/s, 'choose that field for this column above'],
  [/(?<=\. (If|To) [^.]*, )[^.,]*the parameter .*$/s, 'choose above'],
  [/\. Use the parameter .*$/s, ': choose above'],
  [
    /(?<=, or (add them again|add such rows|accept such numbers)) with the parameter .*$/s,
    ' with the choice above',
  ],
  [/: [^:]*the parameter .*$/s, ': choose above'],
];

/** Rewords the message of a problem, or a warning. */
export function rewordAdvice(message: string): string {
  // The mask keeps the length, so that a position in the masked message is valid in the message.
  const masked = message.replaceAll(quotedString, (quoted) => '_'.repeat(quoted.length));
  for (const [advice, replacement] of rewordings) {
    const start = masked.search(advice);
    if (start >= 0) return message.slice(0, start) + replacement;
  }
  return message;
}
