import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import type { TypedDocumentNode } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { ApolloProvider, useQuery } from '@apollo/client/react';
import { getMainDefinition } from '@apollo/client/utilities';
import { createClient } from 'graphql-ws';
import { createRoot } from 'react-dom/client';
import { EmployeeForm } from './form.js';
import { Search } from './search.js';

declare module '@apollo/client' {
  namespace ApolloClient.DeclareDefaultOptions {
    interface WatchQuery {
      errorPolicy?: 'all';
    }
  }
}

type Row = { id: string; name: string; position: string };
type Page = { nodes: Row[]; totalCount: number };

const list: TypedDocumentNode<{ page: Page }> = gql(`query ($filter: EmployeeFilter) @live {
  page: employees(first: 20, filter: $filter, orderBy: { field: NAME }) { nodes { id name position } totalCount } }`);

function LiveList({ filter }: { filter: object }) {
  const result = useQuery(list, { variables: { filter } });
  const page = (result.data ?? result.previousData)?.page;
  if (result.error) return <p role="alert">{result.error.message}</p>;
  return (
    <>
      <ul>
        {page?.nodes.map(({ id, name, position }) => (
          <li key={id}>
            <b>{name}</b>, {position}
          </li>
        ))}
      </ul>
      <output>{page ? `${page.nodes.length} of ${page.totalCount}` : 'Loading…'}</output>
    </>
  );
}

const uri: string = import.meta.env.VITE_GRAPHQL_URL ?? `${location.origin}/graphql`;
const socket = createClient({
  url: uri.replace('http', 'ws'),
  lazyCloseTimeout: 10_000, // Stays open from one filter to the next.
  retryAttempts: Infinity,
  shouldRetry: () => true,
});
const link = ApolloLink.split(
  ({ query }) => getMainDefinition(query).directives?.some(({ name }) => name.value === 'live') === true,
  new GraphQLWsLink(socket),
  new HttpLink({ uri }),
);
// A live query must reach the gateway although the cache has an answer, and go on after an error.
const defaultOptions = { watchQuery: { fetchPolicy: 'cache-and-network', errorPolicy: 'all' } } as const;

createRoot(document.body).render(
  <ApolloProvider client={new ApolloClient({ link, cache: new InMemoryCache(), defaultOptions })}>
    <h1>Staff</h1>
    <Search results={LiveList} />
    <h2>New employee</h2>
    <EmployeeForm />
  </ApolloProvider>,
);
