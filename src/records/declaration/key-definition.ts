/*
 * How a key of config.yaml is defined. The parser accepts only defined keys, and `npm run reference` generates docs/declaration.md
 * and config.schema.json from the same definitions.
 */

/** The types that a key can require of its value, by the names that messages use. */
export interface ValueTypes {
  readonly any: unknown;
  readonly boolean: boolean;
  readonly list: readonly unknown[];
  readonly number: number;
  readonly string: string;
}

export type JsonSchema = Readonly<Record<string, unknown>>;

/** The valid values of a key: in words for the manual, and as a schema for editors. */
export interface ValueShape {
  readonly text: string;
  readonly schema: JsonSchema;
}

export interface KeyDefinition {
  /** `any` if the key has a check of its own, with a more helpful message. */
  readonly type: keyof ValueTypes;
  /** Narrows `type`. A shape must allow every value that the parser accepts. */
  readonly shape?: ValueShape;
  readonly isRequired?: true;
  /** What applies without the key, in Markdown. */
  readonly default?: string;
  /** Markdown, with links that start at docs/. */
  readonly description: string;
}

/** The keys that a map may have. Messages list them in this order. */
export type KeyDefinitions = Readonly<Record<string, KeyDefinition>>;

export function oneOf(values: readonly string[]): ValueShape {
  const quotedValues = values.map((value) => `\`${value}\``);
  return { text: quotedValues.join(', '), schema: { enum: values } };
}

const strings = { type: 'array', items: { type: 'string' } };
const permissions = { ...strings, type: ['array', 'null'] };
// The keys of a rule are the fields and relations of its space, which a schema cannot know. A string is the name of another rule.
const rule = { type: ['boolean', 'object', 'string'] };

const fieldNameList = { ...strings, minItems: 2 };
const conditionalKey = {
  type: 'object',
  properties: { fields: { ...strings, minItems: 1 }, where: { type: 'object' } },
  required: ['fields', 'where'],
  additionalProperties: false,
};
const keyWithRange = {
  type: 'object',
  properties: {
    fields: strings,
    without_overlaps: { ...strings, minItems: 2, maxItems: 2 },
    where: { type: 'object' },
  },
  required: ['without_overlaps'],
  additionalProperties: false,
};

export const shapes = {
  name: { text: 'string', schema: { type: 'string' } },
  list: { text: 'list', schema: { type: 'array' } },
  map: { text: 'map', schema: { type: 'object' } },
  optionalMap: { text: 'map', schema: { type: ['object', 'null'] } },
  booleanOrMap: { text: 'boolean or map', schema: { type: ['boolean', 'object', 'null'] } },
  booleanOrString: { text: 'boolean or string', schema: { type: ['boolean', 'string', 'null'] } },
  nowOrClaim: {
    text: '`now`, `{ claim: name }`',
    schema: {
      anyOf: [
        { enum: ['now'] },
        {
          type: 'object',
          properties: { claim: { type: 'string' } },
          required: ['claim'],
          additionalProperties: false,
        },
      ],
    },
  },
  positiveInteger: { text: 'positive integer', schema: { type: 'integer', minimum: 1 } },
  spaceNames: { text: 'list of space names', schema: strings },
  fieldNames: { text: 'list of field names', schema: strings },
  fieldNameLists: {
    text: 'list of lists of field names',
    schema: { type: 'array', items: fieldNameList },
  },
  uniqueKeys: {
    text: 'list of lists of field names, or of `{ fields, where, without_overlaps }`',
    schema: { type: 'array', items: { anyOf: [fieldNameList, conditionalKey, keyWithRange] } },
  },
  permissions: { text: 'list of permissions', schema: permissions },
  permissionsByRole: { text: 'map', schema: { type: ['object', 'null'], additionalProperties: permissions } },
  rule: { text: 'rule', schema: rule },
  rulesByName: { text: 'map of rules', schema: { type: ['object', 'null'], additionalProperties: rule } },
} satisfies Record<string, ValueShape>;
