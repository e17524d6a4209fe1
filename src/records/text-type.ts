import { GraphQLString } from 'graphql';
import { checkNatural, compareUnordered, type FieldType } from './field-type.js';
import {
  formsOfText,
  loneSurrogate,
  normalText,
  problemWithSearchText,
  problemWithText,
  problemWithVerbatimText,
} from './texts.js';

export const textType: FieldType = {
  scalar: GraphQLString,
  operators: ['equality', 'list', 'text'],
  compare: compareUnordered,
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
  checkOperand: (value, limits) => problemWithSearchText(String(value), limits),
  normalize: (value) => normalText(String(value)),
};

/** The texts of keys and of existing spaces, which are stored and compared as they are given. */
export const verbatimText: FieldType = {
  scalar: GraphQLString,
  operators: textType.operators,
  compare: compareUnordered,
  input: 'text',
  example: 'a text in quotes',
  accepts: textType.accepts,
  check: (value, limits) => problemWithVerbatimText(String(value), limits),
};

/** What decides on the type of a text field. */
export interface TextField {
  readonly references: string | null;
  readonly isKey: boolean;
  readonly isExisting: boolean;
  readonly collation: 'unicode_ci' | null;
}

export const textTypeOf = ({ isKey, isExisting, references }: TextField): FieldType =>
  isKey || isExisting || references !== null ? verbatimText : textType;
