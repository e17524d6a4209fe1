import { type KeyDefinitions, shapes } from './key-definition.js';

/** The YAML keys of a space. */
export const spaceKeys = {
  add: {
    type: 'any',
    shape: shapes.rule,
    description: 'A [row-level rule](row-rules.md) that a new row must match, in addition to `write`.',
  },
  checks: {
    type: 'any',
    shape: shapes.map,
    description:
      'Named [conditions that each row must meet](constraints.md#checks), such as `{ in_order: { ends_on: { gt: { field: starts_on } } } }`.',
  },
  derived: {
    type: 'any',
    shape: shapes.optionalMap,
    description:
      '[Fields that are computed when they are read](derived.md), such as `{ city: { from: office.city } }`.',
  },
  description: {
    type: 'string',
    description: 'The documentation of the space in the GraphQL schema.',
  },
  existing: {
    type: 'boolean',
    default: '`false`',
    description:
      'With `true`, [another program owns the space](existing-data.md), and the nodes do not change its format.',
  },
  expires: {
    type: 'string',
    description:
      'The `datetime` field with the time at which [a row is removed](spaces.md#rows-that-expire), such as `hold_until`.',
  },
  fields: {
    type: 'any',
    shape: shapes.list,
    isRequired: true,
    description: 'The fields (columns) of the space.',
  },
  indexes: {
    type: 'list',
    shape: shapes.fieldNameLists,
    description:
      '[Composite indexes](spaces.md#indexes-over-several-fields), such as `[[status, created_at]]`.',
  },
  is_sync: {
    type: 'boolean',
    default: '`true`',
    description:
      '`false` declares that an existing space is [replicated asynchronously](existing-data.md#asynchronous-spaces). A failover can then lose acknowledged writes.',
  },
  key: {
    type: 'list',
    shape: shapes.fieldNames,
    default: 'the first field',
    description: 'The fields of the [primary key](spaces.md#ids), such as `[order_id, product_id]`.',
  },
  label: {
    type: 'list',
    shape: shapes.fieldNames,
    default: 'a field such as `name` or `title`',
    description:
      'The fields that [name a row](spaces.md#labels), such as `[first_name, last_name]`. A change needs no release: send SIGHUP to the gateways.',
  },
  mutations: {
    type: 'boolean',
    default: '`true`',
    description:
      'With `false`, no mutations are generated. [Custom operations](own-operations.md) and the command `import` can still write the space.',
  },
  plural: {
    type: 'string',
    default: "the plural of the space's name",
    description: 'The GraphQL name of the list of rows.',
  },
  read: {
    type: 'any',
    shape: shapes.rule,
    description:
      'The [row-level rule](row-rules.md) for the rows that a caller can see, such as `{ owner: { claim: sub } }`.',
  },
  read_only: {
    type: 'boolean',
    default: '`false`',
    description: 'With `true`, the gateway never writes the space. To stop only clients, use `mutations`.',
  },
  remove: {
    type: 'any',
    shape: shapes.rule,
    description:
      'A [row-level rule](row-rules.md) that a row must match to be removed, in addition to `write`.',
  },
  removed: {
    type: 'list',
    shape: shapes.fieldNames,
    description: 'Former fields whose stored values a [release](releases.md#changes) erases.',
  },
  renamed_from: {
    type: 'string',
    description: 'The former name of the space. A [release](releases.md#changes) keeps its rows.',
  },
  rows: {
    type: 'list',
    description:
      'Seed data, added once when the space is created. A row is a list of values, or a map by field name.',
  },
  rules: {
    type: 'any',
    shape: shapes.rulesByName,
    description:
      '[Named rules](row-rules.md#named-rules), which other rules use. Alone, they restrict nothing.',
  },
  search: {
    type: 'list',
    shape: shapes.fieldNames,
    description: 'The string fields of the [full-text index](search.md), such as `[title, body]`.',
  },
  sharding_key: {
    type: 'list',
    shape: shapes.fieldNames,
    description: 'The fields that choose the [shard](sharding.md) of a row, such as `[id]`.',
  },
  singular: {
    type: 'string',
    default: "the singular of the space's name",
    description: 'The GraphQL name of one row, such as `person` for the space `staff`.',
  },
  unique: {
    type: 'list',
    shape: shapes.uniqueKeys,
    description:
      'Unique keys over several fields, such as `[[tenant, email]]`, [with a condition](constraints.md#unique-keys-with-a-condition), or [with a range](constraints.md#ranges-without-overlaps).',
  },
  update: {
    type: 'any',
    shape: shapes.rule,
    description:
      'A [row-level rule](row-rules.md) for updates, in addition to `write`. It can have [`before` and `after`](row-rules.md#writes).',
  },
  write: {
    type: 'any',
    shape: shapes.rule,
    description:
      'The [row-level rule](row-rules.md) for the visible rows that a caller can add, update and remove.',
  },
} satisfies KeyDefinitions;
