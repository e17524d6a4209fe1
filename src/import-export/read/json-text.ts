/* Looks at JSON before it is parsed. No pattern here repeats a group: V8 runs out of stack after some million repetitions. */

/** Deeper JSON is refused unparsed, because parsing millions of levels takes seconds. No field accepts more than 100 levels anyway. */
const maxParsedDepth = 1000;

export const tooDeepReason = `is nested more than ${maxParsedDepth} levels deep`;

export function isTooDeep(json: string): boolean {
  if (json.length <= maxParsedDepth) return false;

  let depth = 0;
  let isInString = false;
  for (let position = 0; position < json.length; position++) {
    const character = json[position];
    if (character === '"') {
      isInString = !isInString;
    } else if (isInString) {
      // Skips an escaped character, which can be a quote.
      if (character === '\\') position += 1;
    } else if (character === '[' || character === '{') {
      depth += 1;
      if (depth > maxParsedDepth) return true;
    } else if (character === ']' || character === '}') {
      depth -= 1;
    }
  }
  return false;
}

/**
 * Matches a value that is a number with 16 digits or more, or close to 0, and captures what precedes it. A float holds all other finite
 * numbers. The same characters can be within a string.
 */
const longNumberPattern = /((?:^|[:,[])\s*)(-?(?:[\d.]{16}[\d.e+-]*|[\d.]+e-\d{3,}))/gi;

/** Puts quotes around each long number that parsing would change. `json` must be valid. */
export function quoteLongNumbers(json: string): string {
  let position = 0;
  let isInString = false;
  return json.replace(longNumberPattern, (match: string, prefix: string, number: string, offset: number) => {
    if (String(Number(number)) === number) return match;

    for (; position < offset; position++) {
      if (json[position] === '\\') position += 1;
      else if (json[position] === '"') isInString = !isInString;
    }
    return isInString ? match : `${prefix}"${number}"`;
  });
}
