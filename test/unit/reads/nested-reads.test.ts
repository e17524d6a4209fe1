import { assertObjectType, execute, getOperationAST, parse, type GraphQLSchema } from 'graphql';
import { describe, expect, test } from 'vitest';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { executePlan } from '../../../src/graphql/execution/execute-plan.js';
import { planOperation } from '../../../src/graphql/execution/plan.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';
import { recordOwnResolvers } from '../../../src/records/api/own-resolvers.js';
import { parseRows } from '../../../src/records/model/row.js';
import { everyRow } from '../../../src/records/query/filter.js';
import type { Read } from '../../../src/records/query/read.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

/* The reads that resolvers hand to the store. */

const spaces = declare({
  films: {
    fields: fieldsOf('id:unsigned title:string plot:string year:unsigned', {
      plot: { renamed_from: 'story' },
    }),
  },
  reviews: {
    fields: fieldsOf('id:unsigned film_id:unsigned stars:unsigned body:string', {
      film_id: { references: 'films' },
    }),
  },
});

function buildSchema(): GraphQLSchema {
  const customField = {
    typeDefs: 'extend type Film { teaser: String }',
    members: { 'Film.teaser': { resolve: () => '' } },
  };
  const built = runAtOnce(new SchemaDraft(buildGatewaySchema(spaces)).add([customField]).build());
  runAtOnce(recordOwnResolvers(built));
  return built;
}
const schema = buildSchema();

function answer({ kind, space }: Read): unknown {
  const rows = parseRows(
    space,
    [1, 2].map((id) => [id, 1, 1, 1]),
  );
  return { row: rows[0], page: { rows }, count: 0, groups: [] }[kind];
}

/** Returns a function that executes the query, and resolves to its reads. */
function prepare(query: string, { served = schema, executor = 'a plan' } = {}) {
  const document = parse(query);
  const operation = getOperationAST(document);
  const plan = executor === 'a plan' && operation && planOperation(served, document, operation);

  return async (variableValues = {}): Promise<readonly Read[]> => {
    const reads: Read[] = [];
    const read = async (requested: Read) => {
      reads.push(requested);
      return answer(requested);
    };
    const contextValue = {
      spaces,
      identity: { permissions: new Set() },
      readModes: new Map(),
      store: { read, ruleOf: () => everyRow, maskOrder: (_space: unknown, order: unknown) => order },
    };
    const input = { schema: served, document, contextValue, variableValues };
    const { errors } = await (plan ? executePlan(plan, input) : execute(input));
    expect(errors).toBeUndefined();
    return reads;
  };
}

const listFields = (read: Read | undefined) => read?.fields?.map(({ name }) => name).join(' ') ?? 'all';

describe('the fields of a read', () => {
  test.each([
    ['{ film(id: 1) { name: title __typename nodeId } }', 'id title'],
    ['{ film(id: 1) { story } }', 'id plot'],
    ['{ film(id: 1) { ...F } film(id: 1) { year } } fragment F on Film { title }', 'id title year'],
    ['{ film(id: 1) { ... on Node { ... on Review { body } ... on Film { year } } } }', 'id year'],
    ['{ films { nodes { year } edges { cursor node { title } } } }', 'id title year'],
    [
      '{ films(orderBy: { field: YEAR, thenBy: { field: TITLE } }) { pageInfo { endCursor } } }',
      'id title year',
    ],
    ['{ reviews { nodes { film { id } } } }', 'id film_id'],
    ['{ films { nodes { title plot } } }', 'all'],
    ['{ films { nodes { teaser } } }', 'all'],
  ])('%s needs %s', async (query, fields) => {
    const [read] = await prepare(query)();
    expect(listFields(read)).toBe(fields);
  });

  test('are one array for equal selections', async () => {
    const reads = await prepare('{ film(id: 1) { title } review(id: 1) { film { id title } } }')();
    expect(listFields(reads[2])).toBe('id title');
    expect(reads[2]?.fields).toBe(reads[0]?.fields);
  });

  test.each([
    ['Query', 'films'],
    ['FilmEdge', 'cursor'],
    ['Film', 'title'],
  ])('are all if a plugin has wrapped %s.%s', async (type, name) => {
    const wrapped = buildSchema();
    const field = assertObjectType(wrapped.getType(type)).getFields()[name];
    if (field === undefined) throw new Error('No such field');
    const { resolve = () => '' } = field;
    field.resolve = (...args) => resolve(...args);

    const [read] = await prepare('{ films { edges { cursor node { title } } } }', { served: wrapped })();
    expect(listFields(read)).toBe('all');
  });
});

test('a page has an extra row only for pageInfo', async () => {
  const run = prepare('{ films(first: 5) { nodes { id } } reviews(first: 5) { pageInfo { hasNextPage } } }');
  expect(await run()).toMatchObject([{ limit: 5 }, { limit: 6 }]);
});

test.each(['a plan', 'graphql-js'])(
  'parents share the parsed arguments of their own execution, with %s',
  async (executor) => {
    const query = `query ($min: Int) { films { nodes {
    reviews(filter: { stars: { gte: $min } }, orderBy: { field: STARS, thenBy: { field: BODY } }) {
      nodes { id } totalCount groups { sum { stars } } } } } }`;
    const run = prepare(query, { executor });
    const executions = await Promise.all([run({ min: 0 }), run({ min: 1 })]);

    for (const [min, [, ...nested]] of executions.entries()) {
      const collect = (pick: (read: Read) => unknown) => [...new Set(nested.map(pick).filter(Boolean))];
      expect(nested).toHaveLength(6);
      expect(nested.every(({ filter, parent }) => filter === parent?.filter)).toBe(true);
      expect(collect(({ parent }) => parent?.id)).toEqual([1, 2]);
      expect(collect(({ parent }) => parent?.sharedFilter)).toEqual([{ stars: { gte: min } }]);
      expect(collect((read) => read.kind === 'page' && read.order)).toHaveLength(1);
      expect(collect((read) => read.kind === 'groups' && read.grouping)).toHaveLength(1);
    }
  },
);

test('executions share arguments without variables', async () => {
  const run = prepare('{ reviews(filter: { stars: { gte: 3 } }) { totalCount } }');
  const [[first], [second]] = await Promise.all([run(), run()]);
  expect(first?.filter).toEqual({ stars: { gte: 3 } });
  expect(second?.filter).toBe(first?.filter);
});
