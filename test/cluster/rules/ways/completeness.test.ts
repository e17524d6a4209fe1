import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { FastifyInstance } from 'fastify';
import {
  buildClientSchema,
  getIntrospectionQuery,
  getNamedType,
  isAbstractType,
  isObjectType,
  parse,
  TypeInfo,
  visit,
  visitWithTypeInfo,
  type GraphQLSchema,
  type IntrospectionQuery,
} from 'graphql';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as publicModule from '../../../../src/extensions/api.js';
import { operations, row } from './project.js';
import { useProject } from './users.js';
import { readingCalls, readingWays, writingCalls, writingWays } from './ways.js';

const servedPaths = new Set<string>();
function recordPaths(message: unknown): void {
  const { fastify }: { fastify: FastifyInstance } = Object(message);
  fastify.addHook('onRoute', ({ url }) => void servedPaths.add(url));
}
beforeAll(() => subscribe('fastify.initialization', recordPaths));
afterAll(() => unsubscribe('fastify.initialization', recordPaths));

const getProject = useProject();

async function readSchema(): Promise<GraphQLSchema> {
  const { data } = await getProject().ann.caller.post<IntrospectionQuery>(getIntrospectionQuery());
  if (data == null) throw new Error('The introspection has failed');
  return buildClientSchema(data);
}

/** test/long/rules/ways.test.ts tests the cells. Each list here has what the gateway offers, and the table does not use. A new entry needs a column, or a reason here. */
describe('the table lacks no way', () => {
  const requests = [...readingWays, ...writingWays].map(({ request }) => request(row));

  test('of the schema', async () => {
    const schema = await readSchema();
    const used = new Set(['Subscription.live', '@live', 'Query.listMethods']);
    const typeInfo = new TypeInfo(schema);
    const visitor = visitWithTypeInfo(typeInfo, {
      Field: ({ name }) => void used.add(`${typeInfo.getParentType()?.name}.${name.value}`),
      Directive: ({ name }) => void used.add(`@${name.value}`),
    });
    for (const request of requests) if (request.kind !== 'http') visit(parse(request.text), visitor);

    const offered = schema
      .getDirectives()
      .filter(({ locations }) =>
        locations.some((each) => ['QUERY', 'MUTATION', 'SUBSCRIPTION'].includes(each)),
      )
      .map(({ name }) => `@${name}`);
    // The type of a past version has the relations of its row type, with the same resolvers.
    const types = Object.values(schema.getTypeMap()).filter(({ name }) => !name.endsWith('Version'));
    for (const type of types.filter(isObjectType)) {
      const isRoot = ['Query', 'Mutation', 'Subscription'].includes(type.name);
      for (const field of Object.values(type.getFields())) {
        const result = getNamedType(field.type);
        const leadsToNotes = isAbstractType(result) || (isObjectType(result) && result.name.includes('Note'));
        // The fields of the other spaces are made by the same code as those of the notes.
        const isOfOtherSpace = /^[a-z]*(link|team)/i.test(field.name);
        if (leadsToNotes || (isRoot && !isOfOtherSpace)) offered.push(`${type.name}.${field.name}`);
      }
    }
    expect(offered.filter((name) => !used.has(name)).toSorted()).toEqual([
      // None of these has a row, or a value of a row.
      'Mutation.cancelBackgroundTask',
      'Mutation.transferLeadership',
      'Query._service',
      'Query.backgroundTask',
      'Query.leadershipHistory',
      'Query.topologies',
      'Query.topology',
      'Subscription.leadershipChanged',
      'Subscription.topologyChanged',
      'Subscription.topologySnapshots',
    ]);
  });

  test('of HTTP', () => {
    const usedPaths = requests.flatMap((request) => (request.kind === 'http' ? request.path : []));
    const isUsed = (path: string) =>
      path.startsWith('/graphql') || usedPaths.some((used) => used.split('/')[1] === path.split('/')[1]);
    expect([...servedPaths].filter((path) => !isUsed(path)).toSorted()).toEqual([
      // Pages, the schema and the state of the cluster.
      '/',
      '/livez',
      // Needs cluster:manage, and has no values of variables.
      '/operations.json',
      '/pages/*',
      '/readyz',
      '/readyz/accepting',
      '/schema.graphql',
      '/spaces.json',
      '/startupz',
      // Needs cluster:manage.
      '/tasks.json',
      '/write-status.json',
    ]);
  });

  test('of custom code', async () => {
    // A schedule has no caller.
    expect(
      Object.keys(publicModule).filter((name) => !new RegExp(`\\b${name}[(.]`).test(operations)),
    ).toEqual(['OperationError', 'schedule']);

    const { data } = await getProject().ann.caller.post<{ listMethods: string[] }>('{ listMethods }');
    const usedMethods = new Set([...readingCalls, ...writingCalls].map(({ call }) => call(row).method));
    expect(data?.listMethods.filter((name) => !usedMethods.has(name))).toEqual(['newId']);
  });
});
