import { gql } from '@apollo/client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { request } from '../../../examples/clients/fetch.js';
import { followEmployees } from '../../../examples/clients/live-list.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createApolloClient, createSocketClient } from '../../support/clients.js';
import { useCluster } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { waitForReplication } from '../../support/replication.js';

const cluster = useCluster();
const onLeader = async (chunk: string) => cluster().evaluate(await cluster().waitForLeader(), chunk);
const addThreePages = `box.atomic(function()
  for id = 1, 250 do box.space.employees:replace({id, 'Person', 'Worker', 1}) end
end)`;

type Rows = readonly { readonly id: string; readonly name: string }[];

/** A socket, the cursors of the events that it has received, and the copy of a recipe. */
function connect(url: string) {
  const socket = createSocketClient(url.replace('http', 'ws'));
  const cursors: string[] = [];
  socket.on('message', (message) => {
    const cursor = Object(message).payload?.data?.change?.cursor;
    if (cursor !== undefined) cursors.push(cursor);
  });
  const copy = new Set<string>();
  const show = (rows: Rows) => {
    copy.clear();
    for (const { id, name } of rows) copy.add(`${id} ${name}`);
    expect(copy.size).toBe(rows.length);
  };
  return { socket, cursors, copy, show };
}

const page =
  'employees(first: 20, orderBy: { field: ID, direction: DESC }) { totalCount edges { node { id name } } }';

/** The copy of live-list.ts, and what Apollo Client shows for `page` in both forms of a live query. */
function startRecipes(url: string) {
  const plain = connect(url);
  const following = followEmployees(url, plain.socket, plain.show);
  const clients = [createApolloClient(url, plain.socket), createApolloClient(url, plain.socket)] as const;
  const shown: unknown[] = [];
  const subscriptions = [
    clients[0]
      .watchQuery({ query: gql(`query @live { ${page} }`) })
      .subscribe(({ data }) => (shown[0] = data)),
    // The subscription updates an ordinary query.
    clients[1].watchQuery({ query: gql(`{ ${page} }`) }).subscribe(({ data }) => (shown[1] = data)),
    clients[1].subscribe({ query: gql(`subscription { live { ${page} } }`) }).subscribe(),
  ];
  onTestFinished(async () => {
    for (const subscription of subscriptions) subscription.unsubscribe();
    for (const client of clients) client.stop();
    await Promise.all([plain.socket.dispose(), following]);
  });
  return { ...plain, shown };
}

let step = 1_000;

/** Adds, changes and removes rows until the work is done. */
async function writeDuring(url: string, work: Promise<void>): Promise<void> {
  const done = new AbortController();
  async function write(): Promise<void> {
    while (!done.signal.aborted) {
      step += 1;
      const query = `mutation {
        addEmployee(input: {id: ${step}, name: "New", position: "Worker", salary: 1}) { bookmark }
        updateEmployee(input: {id: ${1 + ((step * 37) % 250)}, name: "Step ${step}"}) { bookmark }
        removeEmployee(input: {id: ${step}}) @skip(if: ${step % 3 === 0}) { bookmark }
      }`;
      await request(url, { query });
    }
  }
  await Promise.all([write(), work.finally(() => done.abort())]);
}

test('the live queries and the copy of docs/clients.md equal the database after failovers, a gateway restart and an expired cursor', async () => {
  const environment = { PORT: String((await findFreePorts(1))[0]) };
  let gateway = await startGateway(cluster(), environment);
  onTestFinished(() => gateway.stop());
  const url = `${gateway.url}/graphql`;
  await onLeader(addThreePages);
  const { copy, cursors, shown } = startRecipes(url);

  async function waitForEvents(): Promise<void> {
    const enough = cursors.length + 10;
    await waitFor('events arrive', () => cursors.length >= enough);
  }
  async function survive(fault: () => Promise<unknown>): Promise<void> {
    await writeDuring(url, fault().then(waitForEvents));
    const stored = await onLeader(
      `return box.space.employees:pairs():map(function(row) return row[1] .. ' ' .. row[2] end):totable()`,
    );
    await vi.waitFor(() => expect(copy).toEqual(new Set(Object(stored))), 20_000);
    expect(new Set(cursors).size, 'events without their repetitions').toBe(cursors.length);
    const fresh = await request(url, { query: `{ ${page} }` });
    await vi.waitFor(() => expect(shown).toMatchObject([fresh, fresh]), 20_000);
  }
  async function killLeader(): Promise<void> {
    await waitForReplication(cluster());
    const leader = await cluster().waitForLeader();
    await survive(() => cluster().kill(leader));
    await cluster().restart(leader);
  }

  // The pages are loaded while rows change.
  await survive(async () => {});
  await killLeader();
  await survive(async () => {
    await gateway.stop();
    await onLeader(`box.space.employees:insert({500, 'Without a gateway', 'Worker', 1})`);
    gateway = await startGateway(cluster(), environment);
  });
  // No event reports the rows that a truncation removes: it expires all cursors.
  await onLeader(`box.space.employees:truncate() ${addThreePages}`);
  await survive(async () => {});
  await killLeader();
});
