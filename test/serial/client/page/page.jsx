/* Adds employees over HTTP and over the socket until "Stop" is clicked, and shows what it learns of them. */
import { ApolloClient, gql } from '@apollo/client';
import { ApolloProvider, useQuery, useSubscription } from '@apollo/client/react';
import { createSocketOptions } from 'employee-gateway/client';
import { createApolloOptions } from 'employee-gateway/client/apollo';
import { createClient } from 'graphql-ws';
import { useState } from 'react';
import { createRoot } from 'react-dom/client';

// As on a page without HTTPS.
delete Crypto.prototype.randomUUID;

const url = new URLSearchParams(location.search).get('gateway');
const socket = createClient(createSocketOptions({ url }));
const client = new ApolloClient(createApolloOptions({ url, socket }));

const { data: start } = await client.query({ query: gql('{ employees { changesCursor } }') });
const changes = gql(
  `subscription { change: employeeChanged(after: "${start.employees.changesCursor}") { cursor employee { name } } }`,
);
const count = gql('query @live { employees(filter: { position: { eq: "Page" } }) { totalCount } }');
const add =
  'mutation ($name: String!) { addEmployee(input: { name: $name, position: "Page", salary: 1 }) { bookmark } }';

const addOverHttp = (name) => client.mutate({ mutation: gql(add), variables: { name } });

async function addOverSocket(name) {
  for await (const { errors } of socket.iterate({ query: add, variables: { name } })) {
    if (errors !== undefined) throw new Error(errors[0].message);
  }
}

const stopping = new AbortController();
let lastNumber = 0;

function Page() {
  const [acknowledged, setAcknowledged] = useState([]);
  const [announced, setAnnounced] = useState([]);
  const [isDone, setDone] = useState(false);
  const live = useQuery(count);
  useSubscription(changes, {
    ignoreResults: true,
    onData: ({ data }) => setAnnounced((names) => [...names, data.data.change.employee.name]),
    onError: (error) => reportError(error),
  });

  async function write(send) {
    while (!stopping.signal.aborted) {
      const name = `n${++lastNumber}`;
      await send(name);
      setAcknowledged((names) => [...names, name]);
    }
  }

  async function run() {
    await Promise.all([addOverHttp, addOverHttp, addOverHttp, addOverSocket, addOverSocket].map(write));
    setDone(true);
  }

  return (
    <>
      <button onClick={() => void run()}>Start</button>
      <button onClick={() => stopping.abort()}>{isDone ? 'Done' : 'Stop'}</button>
      <p id="count">{live.data?.employees?.totalCount}</p>
      <p id="acknowledged" hidden>
        {acknowledged.join()}
      </p>
      <p id="announced" hidden>
        {announced.join()}
      </p>
    </>
  );
}

createRoot(document.body).render(
  <ApolloProvider client={client}>
    <Page />
  </ApolloProvider>,
);
