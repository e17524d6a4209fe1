/*
 * Converts the strings of fields with `lowercase: true`. The Tarantool nodes must get the same results in
 * values/lowercase.lua; test/cluster/spaces/lowercase-on-nodes.test.ts compares the two.
 *
 * Such strings often identify users, so this conversion is stricter than String.prototype.toLowerCase(): it never turns
 * two different letters into one, and the result for a letter does not depend on its neighbors.
 */

const nonAscii = /\P{ASCII}/u;

/**
 * Matches the characters in the ranges that have the capital letters of Unicode 11. Newer letters are never converted,
 * because a gateway and a node can have different versions of Unicode.
 */
const possibleCapitals =
  /[A-Z\u00c0-\u024f\u0370-\u0482\u048a-\u0556\u10a0-\u10cd\u13a0-\u13f5\u1c90-\u1cbf\u1e00-\u1fff\u2c00-\u2c2e\u2c60-\u2cee\u2cf2\ua640-\ua66d\ua680-\ua69b\ua722-\ua7b9\uff21-\uff3a\u{10400}-\u{10427}\u{104b0}-\u{104d3}\u{10c80}-\u{10cb2}\u{118a0}-\u{118bf}\u{16e40}-\u{16e5f}\u{1e900}-\u{1e921}]/gu;

/** Keeps a letter unless it is the capital of its lower case. For example, the capital of `i` is not `İ`. */
function lowerLetter(letter: string): string {
  const lower = letter.toLowerCase();
  return lower.toUpperCase() === letter ? lower : letter;
}

/** Returns a string in lower case and in Unicode NFC. A string without capital letters is returned as it is. */
export function toLowercase(text: string): string {
  if (!nonAscii.test(text)) return text.toLowerCase();

  const composed = text.normalize('NFC');
  const lowered = composed.replace(possibleCapitals, lowerLetter);
  // Some accents combine only with the small letter, as in `ǰ`.
  return lowered === composed ? text : lowered.normalize('NFC');
}
