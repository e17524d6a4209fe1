import type { SpaceField } from '../../model/space.js';
import type { TypeName } from '../../values/field-types.js';

/*
 * The code of a value is a short string by which the index of watches (watch-index.ts) looks the value up. Equal values have
 * the same code, and different values may share one. In a field without a collation, codes also keep ranges together: if the codes
 * of two values have a common prefix, the code of every value between them has that prefix too.
 */

const maxCodeLength = 64;
const doubleBytes = Buffer.alloc(8);

/** Returns the sign and the bits of a double in hex. For numbers of one sign, these bits sort by magnitude. */
function encodeNumber(value: unknown): string {
  const number = Number(value);
  doubleBytes.writeDoubleBE(Math.abs(number));
  const magnitude = doubleBytes.toString('hex');
  return number < 0 ? `-${magnitude}` : magnitude;
}

const encodeString = (value: unknown) => String(value).slice(0, maxCodeLength);

/** Null for the types whose values have no code. */
const encodersByType: Record<TypeName, ((value: unknown) => string) | null> = {
  unsigned: encodeNumber,
  integer: encodeNumber,
  number: encodeNumber,
  double: encodeNumber,
  decimal: encodeNumber,
  datetime: (value) => encodeNumber(Date.parse(String(value))),
  string: encodeString,
  date: encodeString,
  boolean: encodeString,
  uuid: (value) => encodeString(value).toLowerCase(),
  varbinary: null,
  map: null,
  array: null,
  any: null,
  scalar: null,
};

const onlyPrintableAscii = /^[ -~]*$/;
const combiningAccents = /[\u0300-\u0333]/g;
/** ASCII, Greek and Cyrillic characters that are one letter in every version of ICU. Other characters, such as ß, can equal several. */
const onlySimpleCharacters = /^[ -~α-ωа-я]*$/;

/** Removes case and accents, which a collation ignores. Returns null if that does not suffice to make equal strings identical. */
export function foldCollatedString(text: string): string | null {
  if (onlyPrintableAscii.test(text)) return text.toLowerCase();

  const withoutAccents = text.normalize('NFD').toLowerCase().replace(combiningAccents, '');
  // Greek has a second lowercase sigma for the end of a word.
  const folded = withoutAccents.replaceAll('ς', 'σ');
  return onlySimpleCharacters.test(folded) ? folded : null;
}

/** Returns the code of a value of a field, or null if the value has no code. */
export function toValueCode({ type, collation }: SpaceField, value: unknown): string | null {
  if (collation !== null) {
    const folded = foldCollatedString(String(value));
    return folded === null ? null : folded.slice(0, maxCodeLength);
  }
  const encode = encodersByType[type];
  return encode === null ? null : encode(value);
}
