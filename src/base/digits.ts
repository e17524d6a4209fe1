/** Up to this many digits always fit into a JavaScript number. */
const maxDigits = 15;
const codeOfZero = '0'.charCodeAt(0);

/** Reads a part of a text as an integer. Null unless it consists of 1 to 15 digits. Several times as fast as a RegExp and `Number`. */
export function parseDigits(text: string, start = 0, end = text.length): number | null {
  if (end <= start || end - start > maxDigits) return null;

  let integer = 0;
  for (let position = start; position < end; position++) {
    const digit = text.charCodeAt(position) - codeOfZero;
    if (!(digit >= 0 && digit <= 9)) return null;
    integer = 10 * integer + digit;
  }
  return integer;
}
