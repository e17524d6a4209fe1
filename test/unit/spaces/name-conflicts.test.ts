import { parse, validate, validateSchema, type GraphQLSchema } from 'graphql';
import { expect, test } from 'vitest';
import { warnOfTakenNames } from '../../../src/admin/release/taken-names.js';
import { listAllPermissions } from '../../../src/auth/field-permissions.js';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema, printGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { snakeCase, type SpaceNames } from '../../../src/records/model/names.js';
import { pluralize } from '../../../src/records/model/plurals.js';
import {
  buildListQuery,
  buildRowMutation,
  buildSuggestionsQuery,
} from '../../../web/console/graphql/records.js';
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
const warnOfChange = (before: object, after: object) =>
  runAtOnce(warnOfTakenNames(declare(before), declare(after)));

const generatedTypes = listTypeNames(buildSchema({ customers })).filter(
  (name) => name.includes('Customer') && name !== 'Customer',
);
const toSpaceName = (type: string) => pluralize(snakeCase(type));
const typeCount = listTypeNames(buildSchema({ customers, others: plain })).length;

test.each(generatedTypes)('%s gives way to a row type, and a release warns of that', (type) => {
  const name = toSpaceName(type);
  const declaration = { customers, [name]: { ...plain, singular: snakeCase(type) } };
  const schema = buildSchema(declaration);

  expect(validateSchema(schema)).toEqual([]);
  expect(validate(schema, parse(`{ node(nodeId: "") { ... on ${type} { title } } }`))).toEqual([]);
  // A type that had replaced another would be missing here.
  expect(listTypeNames(schema)).toHaveLength(typeCount);
  expect(warnOfChange({ customers }, declaration)).toEqual([
    expect.stringMatching(`^spaces.${name}: takes the name of a served type \\(${type}\\b`),
  ]);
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
    buildSuggestionsQuery(space),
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

test('a release warns of a new enum that takes the name of a served enum', () => {
  const before = { posts: withEnum('tag_kind') };
  expect(warnOfChange(before, { ...before, post_tags: withEnum('kind') })).toEqual([
    'spaces.post_tags: takes the name of a served type (PostTagKind, PostTagKindFilter), which breaks requests that name this type; ' +
      'to avoid that, give post_tags another name, such as `singular: post_tag_row`',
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
  ['a first space', {}, { customers, customer_orders: plain }],
])('a release does not warn of %s', (_what, before, after) => {
  expect(runAtOnce(warnOfTakenNames(parseDeclaration(before).spaces, declare(after)))).toEqual([]);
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
