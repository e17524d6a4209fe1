import { graphql, mebibyte, nest, times, type DeclarationStory, type Declared } from '../story.js';

const id = { name: 'id', type: 'unsigned' };
const numbers = (count: number, keys: object = {}) =>
  times(count, (number) => ({ name: `field${number}`, type: 'unsigned', default: number, ...keys }));
const named = (count: number, prefix: string, create: (number: number) => object) =>
  Object.fromEntries(times(count, (number) => [`${prefix}${number}`, create(number)]));

const add = (type: string, input = '{}') =>
  graphql(`mutation { add${type}(input: ${input}) { __typename } }`);
const count = (list: string) => graphql(`{ ${list} { totalCount } }`);

const isPositive = { id: { gt: 0 } };
const negate = (levels: number, rule: object) => nest(levels, rule, (not) => ({ not }));

/** A space whose row 1 refers to itself. Its rule `read` ends in the named rule `step1`, which ends in `step2`, and so on. */
function chainOfRules(name: string, steps: readonly ((next: string | object) => object)[]): Declared {
  const [first, ...others] = steps.map((step, index) =>
    step(index + 1 < steps.length ? `step${index + 1}` : isPositive),
  );
  const fields = [id, { name: 'parent_id', type: 'unsigned', is_nullable: true, references: name }];
  const rules = named(others.length, 'step', (number) => others[number - 1] ?? {});
  return { spaces: { [name]: { read: true, write: first, rules, fields, rows: [[1, 1]] } } };
}

const viaParents = (relations: number, rule: string | object) =>
  nest<object>(relations - 1, { parent: rule }, (parent) => ({ parent }));

const pairOfFields = (number: number) => [
  `field${1 + (number % 49)}`,
  `field${50 + Math.floor(number / 49)}`,
];

const conditions = (total: number) => times(total, (eq) => ({ id: { eq } }));

export const declarationStories: readonly DeclarationStory[] = [
  {
    stated: 'fields |',
    max: 100,
    farAbove: 1_000,
    declare: (size) => ({ spaces: { wides: { fields: [id, ...numbers(size - 1)], rows: [{ id: 1 }] } } }),
    request: add('Wide'),
    refusal: /wides.* 100 /,
  },
  {
    stated: 'fields |',
    max: 5_000,
    farAbove: 10_000,
    declare: (size) => ({
      spaces: named(size / 100, 'things', (number) => ({
        singular: `thing${number}`,
        plural: `things${number}`,
        fields: [id, ...numbers(99)],
      })),
    }),
    isApart: true,
    refusal: / 5000 /,
  },
  {
    stated: 'indexes of a space',
    max: 128,
    farAbove: 1_000,
    declare: (size) => {
      return {
        spaces: { catalogs: { fields: [id, ...numbers(99)], indexes: times(size - 1, pairOfFields) } },
      };
    },
    request: add('Catalog'),
    refusal: /catalogs.* 128/,
  },
  {
    stated: 'values of an enum',
    max: 500,
    farAbove: 5_000,
    declare: (size) => {
      const values = times(size, (number) => `C${number}`);
      return { spaces: { paints: { fields: [id, { name: 'color', type: 'string', values }] } } };
    },
    request: add('Paint', '{ color: C500 }'),
    refusal: /paints.* 500 /,
  },
  {
    stated: '`checks` of a space',
    max: 100,
    farAbove: 1_000,
    declare: (size) => {
      const checks = named(size, 'check', (number) => ({ field1: { ne: number + 1 } }));
      return { spaces: { samples: { fields: [id, ...numbers(1)], checks } } };
    },
    request: add('Sample'),
    refusal: /samples.* 100 /,
  },
  {
    stated: 'characters in the name of a space or field',
    max: 60,
    farAbove: 1_000,
    declare: (size) => {
      const field = { name: 'f'.repeat(size), type: 'unsigned', unique: true };
      return { spaces: { ['s'.repeat(size)]: { singular: 'label', plural: 'labels', fields: [id, field] } } };
    },
    request: add('Label', `{ ${'f'.repeat(60)}: 1 }`),
    refusal: / 60 /,
  },
  {
    stated: 'depth of a rule as it is written',
    max: 10,
    farAbove: 200,
    declare: (size) => ({
      spaces: { drafts: { read: negate(size, isPositive), write: true, fields: [id], rows: [[1]] } },
    }),
    request: count('drafts'),
    refusal: /drafts.* 10 levels/,
  },
  {
    stated: 'depth of a rule as it is written',
    max: 3,
    farAbove: 200,
    declare: (size) => chainOfRules('branches', [(next) => viaParents(size, next)]),
    request: add('Branch', '{ parentId: 1 }'),
    refusal: /branches.* 3 relations/,
  },
  {
    stated: 'depth with the inherited rules',
    max: 32,
    farAbove: 400,
    declare: (size) =>
      chainOfRules(
        'layers',
        times(size / 8, () => (next) => negate(6, { or: [{ id: { eq: 0 } }, { parent: next }] })),
      ),
    request: add('Layer', '{ parentId: 1 }'),
    refusal: /layers.* 32 levels/,
  },
  {
    stated: 'depth with the inherited rules',
    max: 8,
    farAbove: 100,
    declare: (size) =>
      chainOfRules(
        'links',
        times(size, () => (next) => viaParents(1, next)),
      ),
    request: add('Link', '{ parentId: 1 }'),
    refusal: /links.* 8 relations/,
  },
  {
    stated: 'conditions, relations, `and`, `or` and `not`',
    max: 500,
    farAbove: 2_500,
    declare: (size) => {
      // Each named rule has an `or` with conditions, and so has `read`.
      const rules = named(Math.floor((size - 1) / 99), 'part', () => ({ or: conditions(98) }));
      const read = { or: [...Object.keys(rules), ...conditions((size - 1) % 99)] };
      return { spaces: { cases: { read, write: true, rules, fields: [id], rows: [[1]] } } };
    },
    request: count('cases'),
    refusal: /cases.* 500 /,
  },
  {
    stated: 'named rules of a space',
    max: 100,
    farAbove: 1_000,
    declare: (size) => {
      const rules = named(size, 'role', () => isPositive);
      return { spaces: { desks: { read: 'role100', write: true, rules, fields: [id], rows: [[1]] } } };
    },
    request: count('desks'),
    refusal: /desks.* 100 /,
  },
  {
    stated: '`timeoutMs` of a task',
    max: 1,
    farAbove: 1_000,
    declare: (hours) => ({
      operations: `export const slow = task({ as: 'task', timeoutMs: ${hours} * 3_600_000 }, () => {});`,
    }),
    refusal: /timeoutMs.* 3600000/,
  },
  {
    stated: '`concurrency` of a task',
    max: 1_000,
    farAbove: 1_000_000,
    declare: (size) => ({
      operations: `export const busy = task({ as: 'task', concurrency: ${size} }, () => {});`,
    }),
    refusal: /concurrency.* 1000/,
  },
  {
    stated: '`config.yaml`',
    max: 16 * mebibyte,
    farAbove: 100 * mebibyte,
    declare: (configBytes) => ({ configBytes }),
    isApart: true,
    refusal: /config\.yaml.*\s.*(16 MiB|16777216)/,
  },
  {
    stated: 'the manifest of trusted documents',
    max: 64 * mebibyte,
    farAbove: 200 * mebibyte,
    declare: (manifestBytes) => ({ manifestBytes }),
    isApart: true,
    refusal: /MANIFEST.*\s.*(64 MiB|67108864)/,
  },
];
