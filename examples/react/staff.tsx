import { ApolloClient, gql, NetworkStatus, type TypedDocumentNode } from '@apollo/client';
import { ApolloProvider, useQuery } from '@apollo/client/react';
import { createSocket } from 'employee-gateway/client';
import { createApolloOptions } from 'employee-gateway/client/apollo';
import { createClient } from 'graphql-ws';
import { createRoot } from 'react-dom/client';
import { EmployeeForm } from './form.js';
import { LeaderBanner } from './leader-banner.js';
import { Search } from './search.js';

type Row = { id: string; name: string; position: string };
type Page = { nodes: Row[]; totalCount: number };

const list: TypedDocumentNode<{ page: Page }> = gql(`query ($filter: EmployeeFilter) @live {
  page: employees(first: 20, filter: $filter, orderBy: { field: NAME }) { nodes { id name position } totalCount } }`);

function LiveList({ filter }: { filter: object }) {
  const result = useQuery(list, { variables: { filter } });
  const isNewFilter = result.networkStatus === NetworkStatus.setVariables; // Not a new user.
  const page = (result.data ?? (isNewFilter ? result.previousData : null))?.page;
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

const url: string = import.meta.env.VITE_GRAPHQL_URL ?? '/graphql';
const socket = createSocket(createClient, { url });
const client = new ApolloClient(createApolloOptions({ url, socket }));

createRoot(document.body).render(
  <ApolloProvider client={client}>
    <LeaderBanner />
    <h1>Staff</h1>
    <Search results={LiveList} />
    <h2>New employee</h2>
    <EmployeeForm />
  </ApolloProvider>,
);
