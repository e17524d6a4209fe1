/* Looks at JSON before it is parsed. */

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
