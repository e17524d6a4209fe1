import { ApolloProvider } from '@apollo/client/react';
import { createRoot } from 'react-dom/client';
import { createApolloClient } from '../clients/apollo.js';
import { createSocketClient } from '../clients/socket.js';
import { InfiniteList } from './infinite-scroll.js';
import { QuickAdd } from './optimistic-add.js';
import { Search } from './search.js';

const url = `${location.origin}/graphql`;
const client = createApolloClient(url, createSocketClient(url.replace('http', 'ws')));

createRoot(document.body).render(
  <ApolloProvider client={client}>
    <QuickAdd />
    <Search results={InfiniteList} />
  </ApolloProvider>,
);
