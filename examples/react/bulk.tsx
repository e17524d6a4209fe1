import { ApolloClient } from '@apollo/client';
import { ApolloProvider } from '@apollo/client/react';
import { createSocket } from 'employee-gateway/client';
import { createApolloOptions } from 'employee-gateway/client/apollo';
import { createClient } from 'graphql-ws';
import { createRoot } from 'react-dom/client';
import { BulkRemoval } from './bulk-removal.js';

const url = '/graphql';
const socket = createSocket(createClient, { url });
const client = new ApolloClient(createApolloOptions({ url, socket }));

createRoot(document.body).render(
  <ApolloProvider client={client}>
    <h1>Remove employees</h1>
    <BulkRemoval />
  </ApolloProvider>,
);
