import { GraphQLString } from 'graphql';
import { compareBytes, compareCollated, isEqualCollated } from './collation.js';
import { checkNatural, type FieldType } from './field-type.js';
import {
  formsOfPart,
  formsOfText,
  loneSurrogate,
  normalText,
  problemWithSearchText,
  problemWithText,
  problemWithVerbatimText,
  untrimmedText,
} from './texts.js';

export const textType: FieldType = {
  scalar: GraphQLString,
  operators: ['equality', 'list', 'range', 'text'],
  compare: (a, b) => compareBytes(String(a), String(b)),
  forms: (value) => formsOfText(String(value)),
  input: 'text',
  alias: 'text',
  example: 'a text in quotes',
  accepts: (value) => typeof value === 'string' && !loneSurrogate.test(value),
  limits: {
    of: 'length',
    defaults: { min: 1, max: 200 },
    check: checkNatural,
    describe: ({ min, max, isMultiline = false }) =>
      `${min} to ${max} characters${min === 0 ? '' : ', not blank'}, no control characters${isMultiline ? ' except line breaks and tabs' : ''}.`,
  },
  check: (value, limits) => problemWithText(String(value), limits),
  checkOperand: (value) => problemWithSearchText(String(value)),
  normalize: (value) => normalText(String(value)),
};

const untrimmed: FieldType = {
  ...textType,
  forms: (value) => formsOfPart(String(value)),
  normalize: (value) => untrimmedText(String(value)),
};

/** The texts of keys and of existing spaces, which are stored and compared as they are given. */
export const verbatimText: FieldType = {
  scalar: GraphQLString,
  operators: textType.operators,
  compare: textType.compare,
  input: 'text',
  example: 'a text in quotes',
  accepts: textType.accepts,
  check: (value, limits) => problemWithVerbatimText(String(value), limits),
};

const collated = (type: FieldType): FieldType => ({
  ...type,
  compare: (a, b) => compareCollated(String(a), String(b)),
  isEqual: (a, b) => isEqualCollated(String(a), String(b)),
  isCollated: true,
});
const [collatedText, collatedUntrimmed, collatedVerbatimText] = [
  collated(textType),
  collated(untrimmed),
  collated(verbatimText),
];

/** What decides on the type of a text field. */
export interface TextField {
  readonly references: string | null;
  readonly isKey: boolean;
  readonly isExisting: boolean;
  readonly keepsEnds?: boolean;
  readonly collation: 'unicode_ci' | null;
}

export function textTypeOf({ isKey, isExisting, references, collation, keepsEnds }: TextField): FieldType {
  if (isKey || isExisting || references !== null)
    return collation === null ? verbatimText : collatedVerbatimText;
  if (keepsEnds) return collation === null ? untrimmed : collatedUntrimmed;
  return collation === null ? textType : collatedText;
}
