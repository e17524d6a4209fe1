import { GraphQLString } from 'graphql';
import { compareBytes, compareCollated, isEqualCollated } from './collation.js';
import { checkNatural, type FieldType } from './field-type.js';
import { toLowercase } from './lowercase.js';
import type { FieldLimits } from './stored-value.js';
import {
  listSubstringForms,
  listStoredTextForms,
  loneSurrogate,
  normalizeText,
  findSearchTextProblem,
  findTextProblem,
  findVerbatimTextProblem,
  normalizeWithoutTrimming,
} from './texts.js';

/*
 * The variants of the field type `string`. They differ in how a value is normalized before it is stored, and in whether
 * comparisons ignore case and accents. field-type.ts describes the properties.
 */

function describeLimits({ min, max, isMultiline }: FieldLimits): string {
  const blankRule = min === 0 ? '' : ', not blank';
  const exceptions = isMultiline ? ' except line breaks and tabs' : '';
  return `${min} to ${max} characters${blankRule}, no control characters${exceptions}.`;
}

/** Enough for a name, a title or an address. */
export const defaultMaxLength = 200;

/** The limits of `type: text`: about 15,000 words. */
export const longTextLimits = { min: 0, max: 100_000 } as const;

/** The default: strings are trimmed, and normalized to Unicode NFC. */
export const textType: FieldType = {
  scalar: GraphQLString,
  operators: ['equality', 'list', 'range', 'text'],
  compare: (a, b) => compareBytes(String(a), String(b)),
  forms: (value) => listStoredTextForms(String(value)),
  input: 'text',
  alias: 'text',
  example: 'a text in quotes',
  accepts: (value) => typeof value === 'string' && !loneSurrogate.test(value),
  limits: {
    of: 'length',
    defaults: { min: 1, max: defaultMaxLength },
    check: checkNatural,
    describe: describeLimits,
  },
  check: (value, limits) => findTextProblem(String(value), limits),
  checkOperand: (value) => findSearchTextProblem(String(value)),
  normalize: (value) => normalizeText(String(value)),
};

/** Strings that are normalized, but keep leading and trailing whitespace. */
const untrimmedTextType: FieldType = {
  ...textType,
  forms: (value) => listSubstringForms(String(value)),
  normalize: (value) => normalizeWithoutTrimming(String(value)),
};

/** Strings that are stored and compared exactly as they are given. */
export const verbatimTextType: FieldType = {
  scalar: GraphQLString,
  operators: textType.operators,
  compare: textType.compare,
  input: 'text',
  example: 'a text in quotes',
  accepts: textType.accepts,
  check: (value, limits) => findVerbatimTextProblem(String(value), limits),
};

/** Returns a copy of a type whose comparisons ignore case and accents. */
const withCollation = (type: FieldType): FieldType => ({
  ...type,
  compare: (a, b) => compareCollated(String(a), String(b)),
  isEqual: (a, b) => isEqualCollated(String(a), String(b)),
  isCollated: true,
});

/** Returns a copy of a type whose strings are stored in lower case. */
const withLowercase = (type: FieldType): FieldType => ({
  ...type,
  check: (value, limits) => findTextProblem(toLowercase(String(value)), limits),
  normalize: (value) => toLowercase(String(type.normalize?.(value) ?? value)),
  forms: (value) => {
    const spellings = new Set([String(value), toLowercase(String(value))]);
    return [...spellings].flatMap((spelling) => type.forms?.(spelling) ?? spelling);
  },
});

/** A variant that compares bytes, and the same variant with a collation. */
const withBothComparisons = (exact: FieldType) => ({ exact, collated: withCollation(exact) });

const variants = {
  verbatim: withBothComparisons(verbatimTextType),
  trimmed: withBothComparisons(textType),
  untrimmed: withBothComparisons(untrimmedTextType),
  lowercaseTrimmed: withBothComparisons(withLowercase(textType)),
  lowercaseUntrimmed: withBothComparisons(withLowercase(untrimmedTextType)),
};

/** The properties of a declared string field that determine its variant. */
export interface TextField {
  /** The space that the field is a foreign key to, or null. */
  readonly references: string | null;
  /** True if the field is part of the primary key. */
  readonly isKey: boolean;
  /** True if another program owns the field's space. */
  readonly isExisting: boolean;
  /** True if strings are not trimmed. */
  readonly keepsEnds?: boolean;
  readonly isLowercase?: boolean;
  readonly collation: 'unicode_ci' | null;
}

/** Keys, foreign keys and the data of other programs are never normalized. */
function chooseNormalization(field: TextField): keyof typeof variants {
  if (field.isKey || field.isExisting || field.references !== null) return 'verbatim';
  if (field.isLowercase) return field.keepsEnds ? 'lowercaseUntrimmed' : 'lowercaseTrimmed';
  return field.keepsEnds ? 'untrimmed' : 'trimmed';
}

/** Chooses the variant for a field. */
export function getStringFieldType(field: TextField): FieldType {
  const { exact, collated } = variants[chooseNormalization(field)];
  return field.collation === null ? exact : collated;
}
