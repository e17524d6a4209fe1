import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gql } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { request } from '../../../../examples/clients/fetch.js';
import { type LeadershipChange, watchLeadership } from '../../../../examples/clients/leadership.js';
import { hireAndFind } from '../../../../examples/clients/read-your-writes.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { createFetch } from '../../../../src/client/client.js';
import { LinkProxy } from '../../../../tools/testkit/network/link-proxy.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { createApolloClient, createSocketClient, toPost } from '../../../support/clients.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';
import { needs } from '../../../support/needs.js';
import { employeesOn, waitForLinks, waitForReplication } from '../../../support/replication.js';

const run = promisify(execFile);
const cluster = useCluster();
let gateway: TestGateway;
/** The proxy between the clients and the gateway. */
let link: LinkProxy;
let url: string;

beforeEach(async () => {
  await waitForReplication(cluster());
  // Shorter than the election after a leader freezes, so that clients receive errors and must retry.
  gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '300', POLL_INTERVAL_MS: '50' });
  const { hostname: host, port } = new URL(gateway.url);
  link = new LinkProxy({
    from: 'clients',
    to: 'gateway',
    port: 0,
    target: { host, port: Number(port) },
    carries: 'bytes',
  });
  await link.accept();
  url = `http://127.0.0.1:${link.port}/graphql`;
  const ready = async () => (await fetch(`${gateway.url}/readyz`, { headers: { connection: 'close' } })).ok;
  await waitFor('the gateway is ready', ready);
});
afterEach(async () => {
  link.stop();
  await gateway.stop();
});

const hireMutation = `mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id name } } }`;
const inputOf = (name: string, salary = 1) => ({ input: { name, position: 'Worker', salary } });

const openSocket = () => createSocketClient(url.replace('http', 'ws'));

/** Reads the names with this prefix from the leader, ordered by id. A read through the gateway could exceed its short timeout. */
async function namesOf(prefix: string): Promise<readonly string[]> {
  const employees = await employeesOn(cluster(), await cluster().waitForLeader());
  return employees.map(({ name }) => name).filter((name) => name.startsWith(prefix));
}

const numbered = (prefix: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${index}`);

/** Generates names until the signal aborts. */
function* endless(prefix: string, enough: AbortSignal): Generator<string> {
  for (let index = 0; !enough.aborted; index++) yield `${prefix}${index}`;
}

/** Adds employees one by one. Resolves when all are acknowledged; rejects if one is not. */
async function addAll(
  names: Iterable<string>,
  add: (name: string) => Promise<unknown>,
  acknowledged: string[],
): Promise<void> {
  for (const name of names) {
    await add(name);
    acknowledged.push(name);
  }
}

/** Breaks the client connections while the leader dies, so that clients receive neither responses nor errors. */
async function killLeaderBehindCut(): Promise<string> {
  const leader = await cluster().waitForLeader();
  link.refuse();
  await cluster().kill(leader);
  await cluster().waitForLeader({ not: leader });
  await link.accept();
  return leader;
}

/** Requests time out in the gateway until another leader is elected. */
async function freezeLeader(): Promise<string> {
  const leader = await cluster().waitForLeader();
  await cluster().freeze(leader);
  await cluster().waitForLeader({ not: leader });
  return leader;
}

describe('the clients of docs/clients.md', () => {
  test('add each employee once and miss no leadership change while the leader is killed, partitioned and frozen', async () => {
    const socket = openSocket();
    const requests = vi.fn(fetch);
    const apollo = createApolloClient(url, socket, requests);
    const changes: LeadershipChange[] = [];
    const listening = (async () => {
      for await (const change of watchLeadership(socket)) changes.push(change);
    })();
    await waitFor('the subscriber receives the current state', () => changes.length === 1);
    const acknowledged: string[] = [];
    const mutation = gql(hireMutation);
    const ways = {
      'fetch ': (name: string) => request(url, { query: hireMutation, variables: inputOf(name) }),
      'apollo ': (name: string) => apollo.mutate({ mutation, variables: inputOf(name) }),
      'reader ': async (name: string) => expect(await hireAndFind(url, name)).toMatchObject({ name }),
    };
    // They write until the last fault is over, so that requests are in flight at each fault.
    const faults = new AbortController();
    const work = Promise.all(
      Object.entries(ways).flatMap(([way, add]) =>
        ['left ', 'right '].map((user) => addAll(endless(way + user, faults.signal), add, acknowledged)),
      ),
    );
    // Awaited below; this prevents an unhandled rejection until then.
    work.catch(() => undefined);
    const progress = async (count: number) => {
      const enough = acknowledged.length + count;
      await waitFor(`${enough} are acknowledged`, () => acknowledged.length >= enough, { timeoutMs: 30_000 });
    };

    await progress(30);
    await cluster().kill(await cluster().waitForLeader());
    await progress(30);
    await cluster().restart(...cluster().names);
    await waitForLinks(cluster());
    await progress(30);
    const killed = await killLeaderBehindCut();
    await progress(30);
    await cluster().restart(killed);
    await waitForLinks(cluster());
    await progress(30);
    const frozen = await freezeLeader();
    await progress(30);
    await cluster().kill(frozen);
    await cluster().restart(frozen);

    faults.abort();
    await work;
    for (const way of Object.keys(ways)) {
      const names = acknowledged.filter((name) => name.startsWith(way));
      expect([...(await namesOf(way))].toSorted()).toEqual(names.toSorted());
    }
    const sent = acknowledged.filter((name) => name.startsWith('apollo ')).length;
    expect(requests.mock.calls.length, 'requests, of which some were repeated').toBeGreaterThan(sent);
    const { leadershipHistory } = Object(
      await gateway.ask('{ leadershipHistory(last: 1000) { sequence kind term leader { name } } }'),
    );
    const from = changes[0]?.sequence ?? 0;
    await waitFor(
      'the subscriber receives the last change',
      () => changes.length === 1 + leadershipHistory.length - from,
    );
    expect(changes.slice(1)).toEqual(leadershipHistory.slice(from));
    expect(new Set(changes.map(({ term }) => term)).size).toBeGreaterThanOrEqual(4);
    apollo.stop();
    await socket.dispose();
    await listening;
  });

  test('time out with the last error of the gateway, and can retry with the same idempotency key', async () => {
    const others = cluster().names.slice(1);
    for (const name of others) await cluster().kill(name);
    const extensions = { idempotencyKey: 'given-up-once' };
    const operation = { query: hireMutation, variables: inputOf('Given Up'), extensions };
    const response = await createFetch({ retryForMs: 1_000 })(url, toPost(operation));
    const code = expect.toBeOneOf(['CLUSTER_UNAVAILABLE', 'OUTCOME_UNKNOWN']);
    expect(await response.json()).toMatchObject({ errors: [{ extensions: { code, ...extensions } }] });
    await cluster().restart(...others);
    await request(url, operation);
    expect(await namesOf('Given Up')).toEqual(['Given Up']);
  });

  test('complete a partly applied operation by retrying it with the idempotency key from its errors', async () => {
    const patient = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '3000' });
    onTestFinished(() => patient.stop());
    const leader = await cluster().waitForLeader();
    const followers = cluster().names.filter((name) => name !== leader);
    const query = '{ employees(filter: {position: {eq: "Midway"}}) { totalCount } }';
    const count = async () => Object(await patient.ask(query)).employees.totalCount;
    expect(await count()).toBe(0);
    // Large enough that the fault occurs before the last mutation.
    const employees = numbered('Midway ', 100).map((name) => ({ name, position: 'Midway', salary: 1 }));
    const mutations = numbered('a', 50).map((alias) => `${alias}: addEmployees(input: $input) { bookmark }`);
    const operation = {
      query: `mutation ($input: AddEmployeesInput!) { ${mutations.join(' ')} }`,
      variables: { input: { employees } },
    };
    const sent = fetch(`${patient.url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify(operation),
    });
    await waitFor('some are applied', async () => (await count()) > 0);
    await Promise.all(followers.map((name) => cluster().kill(name)));
    const { data, errors } = JSON.parse(await (await sent).text());
    const applied = Object.values(data).filter((payload) => payload !== null);
    expect(applied.length).toBeGreaterThan(0);
    expect(errors).toHaveLength(mutations.length - applied.length);

    await cluster().restart(...followers);
    const { idempotencyKey } = errors[0].extensions;
    const completed = await request<object>(`${patient.url}/graphql`, {
      ...operation,
      extensions: { idempotencyKey },
    });
    expect(Object.values(completed).slice(0, applied.length)).toEqual(applied);
    expect(await count()).toBe(mutations.length * employees.length);
  });

  test('assign a validation error to its input field, without a retry', async () => {
    const socket = openSocket();
    const requests = vi.fn(fetch);
    const apollo = createApolloClient(url, socket, requests);
    const failure: unknown = await apollo
      .mutate({ mutation: gql(hireMutation), variables: inputOf('Ada', -1) })
      .catch((error: unknown) => error);
    expect(failure).toMatchObject({ errors: [{ extensions: { field: 'input.salary' } }] });
    expect(requests).toHaveBeenCalledOnce();
    apollo.stop();
    await socket.dispose();
  });

  test('receive the leader through an Apollo Client subscription', async () => {
    const socket = openSocket();
    const apollo = createApolloClient(url, socket);
    const received: unknown[] = [];
    const query = gql('subscription { leadershipChanged { kind leader { name } } }');
    const subscription = apollo.subscribe({ query }).subscribe(({ data }) => received.push(data));
    await waitFor('Apollo Client receives the leader', () => received.length > 0);
    expect(received[0]).toMatchObject({
      leadershipChanged: { kind: 'CURRENT', leader: { name: await cluster().waitForLeader() } },
    });
    subscription.unsubscribe();
    apollo.stop();
    await socket.dispose();
  });

  test('add employees with curl while the leader is killed', needs('curl'), async () => {
    const script = join(packageRoot, 'examples/clients/hire.sh');
    const names = numbered('curl ', 20);
    const acknowledged: string[] = [];
    const work = addAll(
      names,
      async (name) => {
        const { stdout } = await run('sh', [script, url, name]);
        expect(JSON.parse(stdout)).toMatchObject({ data: { employee: { name } } });
      },
      acknowledged,
    );
    work.catch(() => undefined);
    await waitFor('five are acknowledged', () => acknowledged.length >= 5);
    const killed = await killLeaderBehindCut();
    await work;
    expect(await namesOf('curl ')).toEqual(names);
    await cluster().restart(killed);
  });
});
