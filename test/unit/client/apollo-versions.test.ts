import { ApolloClient, gql, type TypePolicies } from '@apollo/client';
import { buildSchema, graphql } from 'graphql';
import { expect, test } from 'vitest';
import { createApolloOptions } from '../../../src/client/apollo/apollo.js';

/*
 * The types are those that the gateway generates. `PriceHistoryEntry` is the row of a space, `before` a relation, and
 * `staffHistory` a custom query.
 */

const schema = buildSchema(`
  type Team { id: ID!, name: String! }
  type Employee { id: ID!, salary: Int!, isPrevious: Boolean!, team: Team!, before: Employee }
  type EmployeeHistoryEntry { id: ID!, kind: String!, before: Employee, after: Employee }
  type EmployeeHistory { nodes: [EmployeeHistoryEntry!]! }
  type PriceHistoryEntry { id: ID!, before: PriceHistoryEntry }
  type PriceHistoryEntryConnection { nodes: [PriceHistoryEntry!]! }
  type StaffHistory { nodes: [Employee!]! }
  type Query {
    employee(id: ID!): Employee
    employeeHistory(id: ID): EmployeeHistory!
    employeeHistory_(id: ID): EmployeeHistory!
    priceHistoryEntries: PriceHistoryEntryConnection!
    priceHistory: PriceHistoryEntryConnection!
    staffHistory: StaffHistory!
  }`);

const version = (salary: number) => ({ id: 1, salary, isPrevious: false, team: { id: 3, name: 'Sales' } });
const history = {
  nodes: [
    { id: 1, kind: 'UPDATED', before: version(6000), after: version(7000) },
    { id: 1, kind: 'UPDATED', before: version(5000), after: version(6000) },
    { id: 1, kind: 'ADDED', before: null, after: version(5000) },
  ],
};
const rootValue = {
  employee: { ...version(7000), before: { ...version(100), id: 2 } },
  employeeHistory: history,
  employeeHistory_: history,
  priceHistoryEntries: { nodes: [{ id: 4 }] },
  priceHistory: { nodes: [{ id: 4, before: { id: 3 } }] },
  staffHistory: { nodes: [{ id: 1, before: { id: 2 } }] },
};

const current = gql('{ employee(id: 1) { id salary } }');

function createClient(typePolicies: TypePolicies = {}) {
  const sent: string[] = [];
  const fetch: typeof globalThis.fetch = async (input, init) => {
    const { query: source } = JSON.parse(await new Request(input, init).text());
    sent.push(source);
    return Response.json(await graphql({ schema, rootValue, source }));
  };
  const client = new ApolloClient(
    createApolloOptions({ url: 'http://127.0.0.1/graphql', typePolicies, fetch }),
  );
  return { client, sent };
}

const versions = 'before { id salary } after { id salary }';

test.each<[string, string, TypePolicies?]>([
  ['the ids of the versions', `{ log: employeeHistory(id: 1) { nodes { kind ${versions} } } }`],
  [
    'the ids of the entries',
    '{ log: employeeHistory { nodes { id kind before { salary } after { salary } } } }',
  ],
  ['a name that has given way', `{ log: employeeHistory_ { nodes { id kind ${versions} } } }`],
  [
    'fragments and aliases',
    `{ ... on Query { log: employeeHistory { ...Page } } }
    fragment Page on EmployeeHistory { nodes { ...Entry } }
    fragment Entry on EmployeeHistoryEntry { id kind before { ...Row } after { ...Row } old: before { ...Row } }
    fragment Row on Employee { id salary }`,
  ],
  [
    'own keyFields',
    `{ log: employeeHistory { nodes { kind ${versions} } } }`,
    { Employee: { keyFields: ['id'] } },
  ],
  [
    'keyFields that are a function',
    `{ log: employeeHistory { nodes { kind ${versions} } } }`,
    { Employee: { keyFields: () => ['id'] } },
  ],
])('a history with %s keeps its values, and leaves the current row alone', async (_, text, typePolicies) => {
  const { client } = createClient(typePolicies);
  await client.query({ query: current });
  const query = gql(text);
  const nodes = history.nodes.map(({ kind, before, after }) => ({
    kind,
    before: before && { salary: before.salary },
    after: { salary: after.salary },
  }));
  expect((await client.query({ query })).data).toMatchObject({ log: { nodes } });

  // As `fetchMore` does with `updateQuery`.
  client.writeQuery({ query, data: structuredClone(client.readQuery({ query })) });
  expect(client.readQuery({ query })).toMatchObject({ log: { nodes } });
  expect(client.readQuery({ query: current })).toMatchObject({ employee: { salary: 7000 } });
});

test('the text of a history query stays as a list of trusted documents has it', async () => {
  const { client, sent } = createClient();
  await client.query({ query: gql('{ employeeHistory { nodes { after { id } } } }') });
  expect(sent.join().replaceAll(/\s|__typename/g, '')).toBe('{employeeHistory{nodes{after{id}}}}');
});

test.each([
  ['{ employeeHistory { nodes { after { id team { id } } } } }', ['Team:3']],
  ['{ employee(id: 1) { id isPrevious before { id } } }', ['Employee:1', 'Employee:2']],
  ['{ priceHistoryEntries { nodes { id } } }', ['PriceHistoryEntry:4']],
  ['{ priceHistory { nodes { id before { id } } } }', ['PriceHistoryEntry:3', 'PriceHistoryEntry:4']],
  ['{ staffHistory { nodes { id before { id } } } }', ['Employee:1', 'Employee:2']],
])('the cache normalizes the current rows of %s', async (text, ids) => {
  const { client } = createClient();
  await client.query({ query: gql(text) });
  expect(Object.keys(Object(client.extract())).toSorted()).toEqual([...ids, 'ROOT_QUERY'].toSorted());
});

test.each<[string, TypePolicies, string]>([
  ['an entry', { EmployeeHistoryEntry: { keyFields: ['kind'] } }, 'EmployeeHistoryEntry:{"kind":"ADDED"}'],
  ['a version', { Employee: { keyFields: ['id', 'salary'] } }, 'Employee:{"id":"1","salary":5000}'],
])('%s is stored under keyFields that tell it apart', async (_, typePolicies, id) => {
  const { client } = createClient(typePolicies);
  await client.query({ query: gql(`{ employeeHistory { nodes { id kind ${versions} } } }`) });
  expect(client.extract()).toHaveProperty([id, 'id'], '1');
});

test('a history keeps its values if its first result was empty', () => {
  const { client } = createClient();
  const query = gql('{ employeeHistory { nodes { after { id salary } } } }');
  for (const salaries of [[], [6000, 5000]]) {
    const nodes = salaries.map((salary) => ({
      __typename: 'EmployeeHistoryEntry',
      after: { __typename: 'Employee', id: '1', salary },
    }));
    const data = { employeeHistory: { __typename: 'EmployeeHistory', nodes } };
    client.writeQuery({ query, data });
    expect(client.readQuery({ query })).toEqual(data);
  }
});
