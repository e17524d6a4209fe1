import type { Domain, Field } from './declaration.js';

/* The types of fields, each with the keys that suit it. Every declaration has a field of each kind. */

export type FieldKind = Omit<Field, 'name' | 'domain'> &
  Omit<Domain, 'claim' | 'values'> & {
    readonly examples: Domain['values'];
  };

export const equality = ['eq', 'ne', 'in'];
export const ranges = [...equality, 'gt', 'gte', 'lt', 'lte'];
export const substrings = [...ranges, 'starts_with', 'contains'];

/** Their order is the same in UTF-8 and UTF-16, and in lower case also under a collation. */
const words = { type: 'string', min: 0, examples: ['', 'a', 'Ab', 'ab', 'b'], operators: substrings };
const stages = ['OPEN', 'DONE', 'LOST'];
const stage = { type: 'string', values: stages, examples: stages, operators: equality };

export const toUuid = (number: number): string => {
  const start = ((number * 37) % 256).toString(16).padStart(2, '0');
  return `${start}000000-0000-4000-8000-${number.toString(16).padStart(12, '0')}`;
};

export const fieldKinds = {
  word: words,
  any_case: { ...words, collation: 'unicode_ci' },
  lower_case: { ...words, lowercase: true },
  short_word: { ...words, max: 2, invalid: 'abc' },
  letters: { ...words, pattern: '^[A-Za-z]*$', invalid: 'a1' },
  lines: { ...words, multiline: true, trim: false, examples: ['', ' a', 'a\nb', 'b'] },
  body: { type: 'text', examples: ['', 'red fox', 'red sky', 'blue fox'], operators: substrings },
  stage,
  ranked_stage: { ...stage, ordered: true },
  workflow: { ...stage, transitions: { OPEN: ['DONE', 'LOST'], DONE: ['OPEN'] } },
  quantity: { type: 'unsigned', examples: [0, 1, 2, 7], operators: ranges },
  big_number: { type: 'unsigned', max: 2 ** 40, examples: [0, 1, 5_000_000_000], operators: ranges },
  level: { type: 'integer', min: -2, examples: [0, -2, 1, 3], invalid: -3, operators: ranges },
  score: { type: 'number', examples: [0, -1.5, 2, 2.5], operators: ranges },
  ratio: { type: 'double', examples: [0, -0.5, 1, 1.25], operators: ranges },
  price: { type: 'decimal', examples: ['0', '-1.5', '2.25', '10'], operators: ranges },
  cents: { type: 'decimal', scale: 2, examples: ['0', '0.01', '3.5'], invalid: '0.001', operators: ranges },
  is_open: { type: 'boolean', examples: [false, true], operators: ['eq', 'ne'] },
  token: { type: 'uuid', examples: [1, 2, 3].map(toUuid), operators: equality },
  due_on: { type: 'date', examples: ['1970-01-01', '2020-02-29', '2021-01-01'], operators: ranges },
  due_at: {
    type: 'datetime',
    examples: ['1970-01-01T00:00:00.000Z', '2020-02-29T12:00:00.000Z', '2020-02-29T12:00:00.500Z'],
    operators: ranges,
  },
  bytes: { type: 'varbinary', examples: ['', 'AA==', 'AQI='], operators: equality },
  options: { type: 'map', examples: [{}, { a: false }, { b: [0, ''] }], operators: [] },
  tags: { type: 'array', examples: [[], [false], ['a', 1]], operators: [] },
  extra: { type: 'any', examples: [false, 0, '', { a: 1 }, true], operators: [] },
  atom: { type: 'scalar', examples: [false, 0, '', 'a', true], operators: [] },
} satisfies Record<string, FieldKind>;

/** Fields of the same kind are compared with the same claim. */
export function createField(name: string, kind: FieldKind, claim?: string): Field {
  const { examples, operators, invalid, ...keys } = kind;
  const hasClaim = claim !== undefined && operators.length > 0;
  const domain = {
    values: examples,
    operators,
    ...(hasClaim && { claim }),
    ...(invalid !== undefined && { invalid }),
  };
  return { name, ...keys, domain };
}

/** The users who send a token. */
export const subjects = ['ann', 'bob', 'cem', 'dan', 'eve'];

/** Returns a field that has the author of the last update. */
export const createEditor = (): Field => ({
  ...createField('editor', { type: 'string', examples: subjects, operators: equality }, 'sub'),
  is_nullable: true,
  on_update: { claim: 'sub' },
});

export const canBeIndexed = ({ type }: Field): boolean => !['map', 'array', 'any'].includes(type);
