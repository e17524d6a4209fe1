import { ApolloClient } from '@apollo/client';
import { ApolloProvider } from '@apollo/client/react';
import { createApolloOptions, listPolicy } from 'employee-gateway/client/apollo';
import { createRoot } from 'react-dom/client';
import { InfiniteList } from './infinite-scroll.js';
import { QuickAdd } from './optimistic-add.js';
import { Search } from './search.js';

const typePolicies = { Query: { fields: { employees: listPolicy } } };
const client = new ApolloClient(createApolloOptions({ url: '/graphql', typePolicies }));

createRoot(document.body).render(
  <ApolloProvider client={client}>
    <QuickAdd />
    <Search results={InfiniteList} />
  </ApolloProvider>,
);
