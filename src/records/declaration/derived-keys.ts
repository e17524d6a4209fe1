import { type KeyDefinitions, oneOf, shapes } from './key-definition.js';

/** The types that a value inside a JSON field can have. */
export const jsonPartTypes = [
  'boolean',
  'date',
  'datetime',
  'decimal',
  'double',
  'integer',
  'number',
  'string',
  'unsigned',
  'uuid',
] as const;

const terms = {
  text: 'list of fields and numbers',
  schema: { type: 'array', items: { type: ['string', 'number'] }, minItems: 2 },
};

/** The YAML keys of a derived field. */
export const derivedKeys = {
  add: {
    type: 'list',
    shape: terms,
    description: 'The sum of numbers of the row, such as `[salary, bonus]`.',
  },
  average: {
    type: 'string',
    description: 'The average over a list, such as `deals.amount`.',
  },
  collation: {
    type: 'string',
    shape: oneOf(['unicode_ci']),
    description: 'For a string in a JSON field: [ignores case and accents](collation.md).',
  },
  count: { type: 'string', description: 'The number of rows in a list, such as `reports`.' },
  description: {
    type: 'string',
    description: 'The documentation of the field in the GraphQL schema.',
  },
  divide: {
    type: 'list',
    shape: terms,
    description: 'The first of two numbers, divided by the second.',
  },
  filter: {
    type: 'any',
    shape: shapes.map,
    description: 'The rows of the list that count, such as `{ status: { eq: OPEN } }`.',
  },
  from: {
    type: 'string',
    description:
      'A field behind up to three references or `inverse_row`s, such as `department.title`, or a key in a JSON field.',
  },
  max: {
    type: 'string',
    description: 'The largest value in a list, such as `reviews.held_on`.',
  },
  min: { type: 'string', description: 'The smallest value in a list.' },
  multiply: {
    type: 'list',
    shape: terms,
    description: 'The product, such as `[salary, 12]`.',
  },
  scale: {
    type: 'number',
    description: 'The decimal places of a `decimal` result, which is rounded half away from zero.',
  },
  subtract: { type: 'list', shape: terms, description: 'The first number minus the others.' },
  sum: { type: 'string', description: 'The sum over a list, such as `expenses.amount`.' },
  type: {
    type: 'string',
    shape: oneOf(jsonPartTypes),
    description:
      'For a key in a JSON field: its type. A value of another type is null. For integers beyond 32 bits, use `decimal`.',
  },
} satisfies KeyDefinitions;
