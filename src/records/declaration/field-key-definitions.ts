import { typeNames } from '../values/field-types.js';
import { type KeyDefinitions, oneOf, shapes } from './key-definition.js';

/** `text` is short for a `string` with other defaults. */
export const declarableTypes = [...typeNames, 'text'].toSorted();

/** All YAML keys of a field. field-keys.ts decides which keys suit which field. */
export const fieldKeys = {
  collation: {
    type: 'string',
    shape: oneOf(['unicode_ci']),
    description: 'Makes comparisons of a string [ignore case and accents](collation.md).',
  },
  default: {
    type: 'any',
    description:
      'The value if a new row omits the field: a constant, [`now`](writes.md#times), or a claim such as `{ claim: sub }`. An explicit null in a nullable field stays null, unless the default is a claim. A new default can also apply to [older rows](releases.md#add-or-require-a-field).',
  },
  deprecated: {
    type: 'any',
    shape: shapes.booleanOrString,
    default: '`false`',
    description: 'Marks the field as deprecated in GraphQL. A string tells clients the reason.',
  },
  description: {
    type: 'string',
    description: 'The documentation of the field in the GraphQL schema.',
  },
  enum_name: {
    type: 'string',
    default: 'the names of the row type and the field, such as `TaskStatus`',
    description: 'For a field with `values`: the name of its enum in GraphQL.',
  },
  generated: {
    type: 'boolean',
    default: '`true` if the key is the first field',
    description:
      'Whether the nodes generate the [ids](spaces.md#ids) of a primary key of one `unsigned` field. With `false`, clients must give the ids.',
  },
  immutable: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, an update [cannot change the value](constraints.md#immutable-fields).',
  },
  index: {
    type: 'boolean',
    default: '`false`',
    description:
      'With `true`, [filtering and sorting](filters.md) by the field are fast. A reference always has an index.',
  },
  inverse: {
    type: 'string',
    default: 'the plural of this space',
    description: 'For a reference: the name of the [list on the other side](spaces.md#one-to-many).',
  },
  inverse_row: {
    type: 'string',
    description: 'For a unique reference: the name of the single row on the other side, such as `profile`.',
  },
  is_nullable: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, the field is optional.',
  },
  lowercase: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, the string is stored in [lower case](spaces.md#lower-case).',
  },
  max: {
    type: 'number',
    default: 'depends on the [type](spaces.md#types)',
    description:
      'The highest value of a number, or the greatest length of a string. For `varbinary`, it counts bytes.',
  },
  min: {
    type: 'number',
    default: 'depends on the [type](spaces.md#types)',
    description:
      'The lowest value of a number, or the least length of a string. `min: 0` allows the empty string.',
  },
  multiline: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, the string can contain line breaks and tabs.',
  },
  name: {
    type: 'any',
    shape: shapes.name,
    isRequired: true,
    description:
      'The name of the field. `department_id`, `DEPARTMENT_ID` and `departmentId` all become `departmentId` in GraphQL.',
  },
  on_remove: {
    type: 'string',
    shape: oneOf(['restrict', 'cascade', 'set_null']),
    default: '`restrict`',
    description:
      'For a reference: what happens [when the referenced row is removed](writes.md#removing-what-depends-on-a-row).',
  },
  on_update: {
    type: 'any',
    shape: shapes.nowOrClaim,
    description:
      'Each update sets this field to the [current time](writes.md#times), or to a [claim of the caller](writes.md#authors).',
  },
  ordered: {
    type: 'boolean',
    default: '`false`',
    description:
      'For an enum: with `true`, it [sorts in the order of `values`](spaces.md#enums), and not alphabetically.',
  },
  pattern: {
    type: 'string',
    description:
      'A [regular expression](spaces.md#patterns) that the string must match, after trimming and `lowercase`.',
  },
  permission: {
    type: 'string',
    description:
      'The [permission](security.md#permissions) that is needed to read or set the field, and to filter, sort or compare by it, such as `salaries:read`.',
  },
  read: {
    type: 'any',
    shape: shapes.rule,
    description:
      'The [row-level rule](row-rules.md) for the rows in which a caller can see this field, and update it.',
  },
  references: {
    type: 'string',
    description: 'Makes the field a [reference](spaces.md#relations) to a row of the named space.',
  },
  renamed_from: {
    type: 'string',
    description: 'The former name of the field. A [release](releases.md#changes) keeps its values.',
  },
  same: {
    type: 'list',
    shape: shapes.fieldNames,
    description:
      'For a reference: the fields in which both rows must have [the same values](constraints.md#references-within-a-tenant), such as `[tenant]`.',
  },
  scale: {
    type: 'number',
    description:
      'The decimal places with which a `decimal` is stored. More are refused as a [constraint](constraints.md), and never rounded.',
  },
  transitions: {
    type: 'any',
    shape: shapes.map,
    description:
      'For an enum: the [allowed changes](constraints.md#transitions) of the value, such as `{ OPEN: [DONE] }`.',
  },
  tree: {
    type: 'boolean',
    default: '`false`',
    description:
      'For a reference to its own space: `true` refuses cycles, and adds [`ancestors` and `descendants`](derived.md#trees).',
  },
  trim: {
    type: 'boolean',
    default: '`true`',
    description:
      'With `false`, the string keeps leading and trailing white space, unless it has no visible character.',
  },
  type: {
    type: 'any',
    shape: oneOf(declarableTypes),
    isRequired: true,
    description: 'The [type](spaces.md#types) of the values.',
  },
  unique: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, no two rows can have the same value. Includes `index`.',
  },
  update: {
    type: 'any',
    shape: shapes.rule,
    description: 'Like `write`, and in addition to it, but [not for a new row](row-rules.md#writes).',
  },
  values: {
    type: 'list',
    description: 'Makes a string an [enum](spaces.md#enums), such as `[OPEN, DONE]`.',
  },
  write: {
    type: 'any',
    shape: shapes.rule,
    description:
      'The [row-level rule](row-rules.md) for the rows in which a caller can set this field. It replaces the [guards without a rule](row-rules.md#writes).',
  },
} satisfies KeyDefinitions;
