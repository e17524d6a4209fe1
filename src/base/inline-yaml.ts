/** Formats a value as YAML on one line. */
export function toInlineYaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(toInlineYaml).join(', ')}]`;
  if (typeof value === 'object' && value !== null) {
    const pairs = Object.entries(value).map(([key, item]) => `${key}: ${toInlineYaml(item)}`);
    return `{ ${pairs.join(', ')} }`;
  }
  if (typeof value === 'string' && canOmitQuotes(value)) return value;
  return JSON.stringify(value);
}

/** Words that Tarantool or another YAML parser takes for a boolean, for null or for a number. */
const reservedWords = ['true', 'false', 'yes', 'no', 'on', 'off', 'null', 'nan', 'inf', 'infinity'];

function canOmitQuotes(text: string): boolean {
  const isSingleWord = /^[a-z][\w-]*$/i.test(text);
  return isSingleWord && !reservedWords.includes(text.toLowerCase());
}
