/* Changes the user as docs/clients.md says, and prints the salaries that urql and Relay show. Only the first token may read them. */
import { createFetch, createSocket } from 'employee-gateway/client';
import { createClient } from 'graphql-ws';
import relay from 'relay-runtime';
import { WebSocket } from 'ws';
import { createUrqlClient } from './client.js';
import { createEnvironment } from './environment.js';
import liveQuery from './src/__generated__/fragmentsLiveSalaryQuery.graphql.js';
import query from './src/__generated__/fragmentsSalaryQuery.graphql.js';

const [url, annToken, bobToken] = process.argv.slice(2);
const connect = (options) => createClient({ ...options, webSocketImpl: WebSocket });
const toSalary = (data) => (data === undefined ? 'failed' : data.employee.salary);

function createUrql(socket, fetch) {
  const client = createUrqlClient(url, socket, fetch);
  return {
    read: async (requestPolicy) => (await client.query(query.params.text, {}, { requestPolicy })).data,
    watch: (show) => client.query(liveQuery.params.text, {}).subscribe(({ data }) => show(data)),
    cachePolicy: 'cache-first',
  };
}

function createRelay(socket, fetch) {
  const environment = createEnvironment(url, socket, fetch);
  return {
    read: (fetchPolicy) =>
      relay
        .fetchQuery(environment, query, {}, { fetchPolicy })
        .toPromise()
        .catch(() => undefined),
    watch: (next) => relay.fetchQuery(environment, liveQuery, {}).subscribe({ next }),
    cachePolicy: 'store-or-network',
  };
}

async function changeUser(createLibrary) {
  let token = annToken;
  const getToken = () => token;
  const socket = createSocket(connect, { url, getToken });
  let onResponse;
  const fetch = createFetch({
    getToken,
    fetch: (input, init) => globalThis.fetch(input, init).finally(() => onResponse?.()),
  });
  const live = [];
  let wake;
  const waitForResult = () => new Promise((resolve) => (wake = resolve));

  const ofAnn = createLibrary(socket, fetch);
  const ann = toSalary(await ofAnn.read(ofAnn.cachePolicy));
  const subscription = ofAnn.watch((data) => wake(live.push(toSalary(data))));
  await waitForResult();

  const resumed = waitForResult();
  onResponse = () => {
    onResponse = undefined;
    token = bobToken;
    socket.terminate();
  };
  const inFlight = toSalary(await ofAnn.read('network-only'));
  const ofBob = createLibrary(socket, fetch);
  const bob = toSalary(await ofBob.read(ofBob.cachePolicy));
  await resumed;
  subscription.unsubscribe();
  return { ann, inFlight, bob, live };
}

process.stdout.write(
  JSON.stringify({ urql: await changeUser(createUrql), relay: await changeUser(createRelay) }),
);
