import { RE2JS, RE2JSSyntaxException } from 're2js';

/*
 * The `pattern` of a string field is a regular expression in the syntax of RE2. Unlike RegExp, RE2 matches in linear
 * time, so no input can block a gateway by backtracking. The Tarantool nodes never evaluate patterns.
 */

/**
 * Limits the instructions of a compiled pattern, because the time of a match can grow with their number. `[a-z]{1,255}`
 * has about 500 instructions.
 */
const maxInstructions = 2_000;

/** Explanations for features of other dialects, by the part of the pattern that RE2 reports as invalid. */
const unsupportedFeatures: readonly (readonly [invalidPart: RegExp, explanation: string])[] = [
  [/^\(\?<?[=!]/, 'lookahead and lookbehind are not supported'],
  [/^\\[1-9k]/, 'backreferences are not supported'],
  [/^\\u/, String.raw`write a code point as \x{e9}, not as \u00e9`],
];

function explainSyntaxError(error: RE2JSSyntaxException): string {
  const invalidPart = error.getPattern() ?? '';
  const feature = unsupportedFeatures.find(([part]) => part.test(invalidPart));
  return feature?.[1] ?? `${error.getDescription()} in ${invalidPart}`;
}

/** Returns why a field cannot declare this pattern, or null. */
export function findPatternProblem(pattern: string): string | null {
  try {
    const instructions = RE2JS.compile(pattern).programSize();
    if (instructions <= maxInstructions) return null;
    return `is too complex: it has ${instructions} instructions, and may have ${maxInstructions}; limit the length with min and max, not with {n,m}`;
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    return `must be a regular expression of RE2: ${explainSyntaxError(error)}`;
  }
}

/** Notations of programming languages that are valid in RE2, but mean something else there. */
const doubtfulNotations: readonly (readonly [notation: RegExp, explanation: string])[] = [
  [
    /^([/#~"'`]).+\1[dgimsuvxy]*$/s,
    'its delimiters and flags count as text to match: write ^a$ for /^a$/, and (?i)^a$ for /^a$/i. To match a delimiter, put it in brackets',
  ],
  [
    /(?<!\\)\\\\[dws](?![a-z])/i,
    String.raw`two backslashes match a backslash: write \d, not \\d, except in double quotes. To match a backslash, write [\\]`,
  ],
  [/[\b]/, String.raw`in double quotes, \b is a backspace: use single quotes`],
];

/** Returns why a valid pattern probably does not match what its author expects, or null. */
export const findPatternDoubt = (pattern: string): string | null =>
  doubtfulNotations.find(([notation]) => notation.test(pattern))?.[1] ?? null;

interface PatternField {
  /** A valid pattern, or null. */
  readonly pattern: string | null;
}

const compiledPatterns = new WeakMap<PatternField, RE2JS>();

/** True if the field has no pattern, or if its pattern matches anywhere in the string. */
export function matchesPattern(text: string, field: PatternField): boolean {
  if (field.pattern === null) return true;

  let compiled = compiledPatterns.get(field);
  if (compiled === undefined) {
    compiled = RE2JS.compile(field.pattern);
    compiledPatterns.set(field, compiled);
  }
  return compiled.test(text);
}
