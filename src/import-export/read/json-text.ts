/* Looks at JSON before it is parsed. No pattern here repeats a group: V8 runs out of stack after some million repetitions. */

/** No field takes a value that is nested deeper than 100 levels, and parsing millions takes seconds. */
const maxParsedDepth = 1000;

export const tooDeepReason = `is nested more than ${maxParsedDepth} levels deep`;

export function isTooDeep(json: string): boolean {
  if (json.length <= maxParsedDepth) return false;
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += character === '\\' ? 1 : 0;
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
    if (depth > maxParsedDepth) return true;
  }
  return false;
}

/** Parsing would round a number with 16 digits or more, so it becomes a string. */
export function quoteLongNumbers(json: string): string {
  let isInString = false;
  return json.replace(/\\.|"|-?\d[\d.e+-]*/gi, (token) => {
    if (token === '"') isInString = !isInString;
    return !isInString && /^-?[\d.]{16}/.test(token) ? `"${token}"` : token;
  });
}
