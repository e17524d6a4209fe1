import { findBreakingChanges, parse, validate, validateSchema, type GraphQLSchema } from 'graphql';
import { expect, test } from 'vitest';
import { findTakenNames } from '../../../src/admin/release/taken-names.js';
import { listAllPermissions } from '../../../src/auth/field-permissions.js';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema, printGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { snakeCase, type SpaceNames } from '../../../src/records/model/names.js';
import { pluralize } from '../../../src/records/model/plurals.js';
import { buildListQuery, buildRowMutation, buildRowsQuery } from '../../../web/console/graphql/records.js';
import { Dice } from '../../support/dice.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const plain = { fields: [id, { name: 'title', type: 'string' }] };
const withEnum = (name: string) => ({ fields: [id, { name, type: 'string', values: ['a'] }] });
const customers = {
  fields: [
    id,
    { name: 'credit', type: 'integer', unique: true },
    { name: 'status', type: 'string', values: ['new', 'old'] },
    { name: 'parent_id', type: 'unsigned', is_nullable: true, references: 'customers' },
  ],
};

const buildSchema = (declaration: object) => buildGatewaySchema(declare(declaration), []);
const listTypeNames = (schema: GraphQLSchema) => Object.keys(schema.getTypeMap());
const findTaken = (before: object, after: object) =>
  runAtOnce(findTakenNames(declare(before), declare(after)));

const generatedTypes = listTypeNames(buildSchema({ customers })).filter(
  (name) => name.includes('Customer') && name !== 'Customer',
);
const toSpaceName = (type: string) => pluralize(snakeCase(type));
const typeCount = listTypeNames(buildSchema({ customers, others: plain })).length;

test.each(generatedTypes)('%s gives way to a row type, so that a release refuses that row type', (type) => {
  const name = toSpaceName(type);
  const declaration = { customers, [name]: { ...plain, singular: snakeCase(type) } };
  const schema = buildSchema(declaration);

  expect(validateSchema(schema)).toEqual([]);
  expect(validate(schema, parse(`{ node(nodeId: "") { ... on ${type} { title } } }`))).toEqual([]);
  // A type that had replaced another would be missing here.
  expect(listTypeNames(schema)).toHaveLength(typeCount);
  expect(findTaken({ customers }, declaration)).toEqual([
    expect.stringMatching(`^spaces.${name}: takes a name that clients use .*\\b${type}\\b.*singular: `),
  ]);
});

const enumFieldNames = generatedTypes
  .filter((type) => type.startsWith('Customer') && !/^Customer(Status|Credit)/.test(type))
  .map((type) => snakeCase(type.slice('Customer'.length)));

test.each(enumFieldNames)('the enum of a new field %s leaves each served name to its owner', (name) => {
  const add = (keys: object) => ({
    customers: {
      fields: [...customers.fields, { name, type: 'string', values: ['a'], is_nullable: true, ...keys }],
    },
  });
  const [obstacle, ...others] = findTaken({ customers }, add({}));
  expect(others).toEqual([]);
  const enumName = obstacle && /^spaces.customers.fields\[4\]: .*`enum_name: (\w+)`$/.exec(obstacle)?.[1];
  const accepted = add(enumName === undefined ? {} : { enum_name: enumName });

  expect(findTaken({ customers }, accepted)).toEqual([]);
  expect(findBreakingChanges(buildSchema({ customers }), buildSchema(accepted))).toEqual([]);
});

const withField = (field: object) => ({ customers: { fields: [...customers.fields, field] } });

test.each([
  [
    'Query.customerHistory',
    { customers, logs: { ...plain, plural: 'customer_history' } },
    'plural: log_rows',
  ],
  ['Query.node', { customers, nodes: plain }, 'singular: node_row'],
  ['Customer.nodeId', withField({ name: 'node_id', type: 'string' }), 'the new field'],
  ['UpdateCustomerInput.increment', withField({ name: 'increment', type: 'string' }), 'the new field'],
  ['CustomerFilter.or', withField({ name: 'or', type: 'string' }), 'the new field'],
  [
    'CustomerGroup',
    withField({ name: 'tier', type: 'string', values: ['a'], enum_name: 'CustomerGroup' }),
    'enum_name',
  ],
])('a release cannot take %s', (name, after, remedy) => {
  expect(findTaken({ customers }, after)).toEqual([expect.stringMatching(`\\b${name}\\b.*${remedy}`)]);
});

test('a release cannot make a space give way by another singular', () => {
  expect(findTaken({ movies: plain }, { movies: plain, movie_orders: plain })).toEqual([
    expect.stringMatching(/^spaces.movie_orders: .*MovieOrder/),
  ]);
});

test('a declared name of an enum stays through renames', () => {
  const tier = { name: 'tier', type: 'string', values: ['a'], enum_name: 'Tier' };
  const renamed = { renamed_from: 'users', fields: [id, { ...tier, name: 'level', renamed_from: 'tier' }] };
  const schema = buildSchema({ people: renamed });
  expect(validateSchema(schema)).toEqual([]);
  expect(listTypeNames(schema).filter((name) => name.startsWith('Tier'))).toEqual(['Tier', 'TierFilter']);
  expect(findTaken({ users: { fields: [id, tier] } }, { people: renamed })).toEqual([]);
});

test('the console uses the names of the types that have given way', () => {
  const rivals = ['Filter', 'Order'].map((suffix) => `Customer${suffix}`);
  rivals.push(...['Add', 'Update', 'Remove', 'Expected'].map((prefix) => `${prefix}CustomerInput`));
  const spaces = declare({
    customers,
    ...Object.fromEntries(rivals.map((type) => [toSpaceName(type), plain])),
  });
  const schema = buildGatewaySchema(spaces);
  const described = describeSpaces({ spaces, schema }, new Set(listAllPermissions(spaces)));

  const operations = described.flatMap((space) => [
    buildListQuery(space),
    buildRowsQuery(space, 10),
    ...(['add', 'update', 'remove'] as const).map((kind) => buildRowMutation(kind, space)),
  ]);
  expect(operations.flatMap(({ text }) => validate(schema, parse(text)))).toEqual([]);
  expect(described.find(({ many }) => many === 'customers')?.fields[1]).toMatchObject({
    can: { add: true, update: true, expect: true },
    operators: expect.arrayContaining(['eq']),
  });
});

test('the order of the spaces does not matter', () => {
  const entries = ['customers', 'customer_orders', 'customer_order_fields', 'customer_edges'].map(
    (name) => [name, plain] as const,
  );
  const text = printGatewaySchema(buildSchema(Object.fromEntries(entries)));
  expect(text).toContain('orderBy: CustomerOrder_');
  expect(printGatewaySchema(buildSchema(Object.fromEntries(entries.toReversed())))).toBe(text);
});

/** The names that version 0.9.0 gives a space. It refuses a project in which two spaces have one of them. */
const listNamesOfVersion0_9 = ({ type, types }: SpaceNames) => [
  type,
  ...['Connection', 'Edge', 'Filter', 'Order', 'OrderField'].map((suffix) => type + suffix),
  ...['New', 'Expected', 'Add', 'Update', 'Remove'].map((prefix) => `${prefix}${type}Input`),
  `Add${types}Input`,
  ...['Add', 'Update', 'Remove'].map((prefix) => `${prefix}${type}Payload`),
  `Add${types}Payload`,
];

test('a random project keeps the names of version 0.9.0, unless they conflict', () => {
  const dice = new Dice(105);
  const spaceNames = generatedTypes
    .flatMap((type) => [type, type.replace('Customer', 'CustomerOrder'), type.replace('Customer', 'Movie')])
    .map(toSpaceName);
  const counts = { served: 0, refused: 0 };
  for (let run = 0; run < 200; run++) {
    const stems = dice.someOf(['customers', 'customer_orders', 'movies'], 1, 2);
    const given = Object.fromEntries(
      [...stems, ...dice.someOf(spaceNames, 1, 5)].map((name) => [name, plain]),
    );
    const spaces = declare(given);
    const formerNames = spaces.flatMap(({ names }) => listNamesOfVersion0_9(names));
    const actualNames = spaces.flatMap(({ names }) => [names.type, ...Object.values(names.supportTypes)]);

    const wasServed = new Set(formerNames).size === formerNames.length;
    counts[wasServed ? 'served' : 'refused'] += 1;
    expect(new Set(actualNames).size).toBe(actualNames.length);
    expect(actualNames.join() === formerNames.join()).toBe(wasServed);
  }
  expect(Math.min(counts.served, counts.refused)).toBeGreaterThan(40);
});

test('a release refuses a new enum that takes the name of a served enum', () => {
  const before = { posts: withEnum('tag_kind') };
  expect(findTaken(before, { ...before, post_tags: withEnum('kind') })).toEqual([
    'spaces.post_tags.fields[1]: takes a name that clients use for something else (PostTagKind); ' +
      'give its enum another name, such as `enum_name: PostTagKindValue`',
  ]);
});

test.each([
  ['an unrelated space', { customers }, { customers, orders: plain }],
  ['a space whose own types give way', { customer_orders: plain }, { customers, customer_orders: plain }],
  [
    'the proposed singular',
    { customers },
    { customers, customer_orders: { ...plain, singular: 'customer_order_row' } },
  ],
  [
    'another singular',
    { staff: { ...plain, singular: 'member' } },
    { staff: { ...plain, singular: 'worker' } },
  ],
  ['a rename', { users: plain }, { people: { ...plain, renamed_from: 'users' } }],
  [
    'the removal of a space that a type had given way to',
    { customers, customer_orders: plain },
    { customers },
  ],
  ['a new enum that gives way', { customers }, withField({ name: 'order', type: 'string', values: ['a'] })],
  ['a first space', {}, { customers, customer_orders: plain }],
])('a release accepts %s', (_what, before, after) => {
  expect(runAtOnce(findTakenNames(parseDeclaration(before).spaces, declare(after)))).toEqual([]);
});

test.each([
  ['subscriptions', ['singular: subscription_row']],
  ['subscription', ['singular: subscription_row', 'plural: subscription_rows']],
  ['queries', ['singular: query_row']],
  ['bookmarks', ['singular: bookmark_row']],
  ['leadership_histories', ['singular: leadership_history_row']],
  ['users', ['singular: user_row', 'plural: user_rows']],
])('the space %s is refused with lines that make it valid: %j', (name, lines) => {
  const { problems } = parseDeclaration({ user: plain, [name]: plain });
  const quotedLines = lines.map((line) => `\`${line}\``).join(' and ');
  expect(problems).toEqual([expect.stringContaining(`such as ${quotedLines}`)]);

  const keys = Object.fromEntries(lines.map((line) => line.split(': ')));
  expect(validateSchema(buildSchema({ user: plain, [name]: { ...plain, ...keys } }))).toEqual([]);
});
