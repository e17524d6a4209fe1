import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache } from '@apollo/client';
import type { TypedDocumentNode } from '@apollo/client';
import { GraphQLWsLink } from '@apollo/client/link/subscriptions';
import { ApolloProvider, useQuery, useSubscription } from '@apollo/client/react';
import { isSubscriptionOperation } from '@apollo/client/utilities';
import { createClient } from 'graphql-ws';
import { createRoot } from 'react-dom/client';
import { EmployeeForm } from './form.js';
import { Search } from './search.js';

type Row = { id: string; name: string; position: string };
type Page = { nodes: Row[]; totalCount: number; changesCursor: string | null };

const list: TypedDocumentNode<{ page: Page }> = gql(`query ($filter: EmployeeFilter) {
  page: employees(first: 20, filter: $filter, orderBy: { field: NAME }) {
    nodes { id name position } totalCount changesCursor } }`);
const changes = gql(`subscription ($filter: EmployeeFilter, $after: String) {
  employeeChanged(filter: $filter, after: $after) { cursor } }`);

/** Loads the page again after a change or an expired cursor, so only the gateway sorts and counts. */
function LiveList({ filter }: { filter: object }) {
  const result = useQuery(list, { variables: { filter }, fetchPolicy: 'no-cache' });
  const after = result.data?.page.changesCursor;
  const reload = () => void result.refetch();
  const variables = { filter, after };
  const { error } = useSubscription(changes, { variables, skip: !after, onData: reload, onError: reload });

  const page = (result.data ?? result.previousData)?.page;
  if (result.error) return <button onClick={reload}>Retry: {result.error.message}</button>;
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
      <p role="alert">{error?.message}</p>
    </>
  );
}

const uri: string = import.meta.env.VITE_GRAPHQL_URL ?? `${location.origin}/graphql`;
const socket = createClient({
  url: uri.replace('http', 'ws'),
  lazyCloseTimeout: 10_000, // Stays open from one subscription to the next.
  retryAttempts: Infinity,
  shouldRetry: () => true,
});
const link = ApolloLink.split(
  ({ query }) => isSubscriptionOperation(query),
  new GraphQLWsLink(socket),
  new HttpLink({ uri }),
);

createRoot(document.body).render(
  <ApolloProvider client={new ApolloClient({ link, cache: new InMemoryCache() })}>
    <h1>Staff</h1>
    <Search results={LiveList} />
    <h2>New employee</h2>
    <EmployeeForm />
  </ApolloProvider>,
);
