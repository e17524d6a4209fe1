// @module-tag tarantool-2: there, our own code elects leaders and confirms writes.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';
import { employeesOn, waitForReplication } from '../../../support/replication.js';

const names = ['alpha', 'beta', 'gamma', 'delta', 'epsilon'];
const cluster = useCluster({ names });
let gateway: TestGateway;

beforeAll(async () => {
  // A short timeout, because the test waits for the error after it.
  gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '3000' });
});
afterAll(() => gateway?.stop());

interface Topology {
  readonly quorum: number;
  readonly writable: boolean;
  readonly leader: { readonly name: string } | null;
  readonly nodes: readonly { readonly name: string; readonly reachable: boolean }[];
}

async function topology(): Promise<Topology> {
  return Object(
    await gateway.ask('{ topology { quorum writable leader { name } nodes { name reachable } } }'),
  ).topology;
}

async function hire(name: string): Promise<void> {
  const input = { name, position: 'Worker', salary: 1 };
  await gateway.ask(
    'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }',
    {
      input,
    },
  );
}

async function employees(read: string): Promise<readonly string[]> {
  const { nodes } = Object(await gateway.ask(`{ employees(read: ${read}) { nodes { name } } }`)).employees;
  return nodes.map(({ name }: { name: string }) => name);
}

const leaderNow = () =>
  waitFor('there is a leader', async () => (await topology()).leader?.name, { timeoutMs: 30_000 });

/** Tarantool's numeric id of a node, and the id of the node that it treats as the leader. */
const ownId = 'return box.info.id';
const leaderId = `
  local election = box.info.election
  return election ~= nil and election.leader or nil
`;

test('S31: the leader is reported by its name, whatever numeric ids the nodes have', async () => {
  const leader = await cluster().waitForLeader();
  await waitForReplication(cluster());
  const ids = await Promise.all(names.map((name) => cluster().evaluate(name, ownId)));
  expect(new Set(ids).size).toBe(names.length);
  for (const name of names) {
    expect((await cluster().status(name)).leader).toBe(leader);
    if (cluster().tarantool.engine === 'tarantool3') {
      expect(await cluster().evaluate(name, leaderId)).toBe(ids[names.indexOf(leader)]);
    }
  }
});

describe('five nodes with other names and ports', () => {
  let dead: string[] = [];
  const alive = () => names.filter((name) => !dead.includes(name));

  async function kill(...victims: readonly string[]): Promise<void> {
    dead = [...dead, ...victims];
    await Promise.all(victims.map((name) => cluster().kill(name)));
  }

  test('are read from the configuration; the quorum is three', async () => {
    await waitForReplication(cluster());
    const seen = await waitFor('all are seen', async () => {
      const now = await topology();
      return now.nodes.every(({ reachable }) => reachable) ? now : null;
    });
    expect(seen.nodes.map(({ name }) => name)).toEqual(names);
    expect(seen).toMatchObject({ quorum: 3, writable: true, leader: { name: expect.toBeOneOf(names) } });
    await hire('While five live');
  });

  test('accept writes when two are dead, including the leader', async () => {
    const leader = await leaderNow();
    const [other = ''] = alive().filter((name) => name !== leader);
    await kill(leader, other);
    await hire('While three live');
    expect(await leaderNow()).toBeOneOf(alive());
    expect(await employees('{}')).toEqual(['John Doe', 'Jane Smith', 'While five live', 'While three live']);
  });

  test('reject writes when a third is dead, and still serve reads that name a node', async () => {
    const leader = await leaderNow();
    const [other = ''] = alive().filter((name) => name !== leader);
    await kill(other);
    await waitFor('no node is writable', async () => !(await topology()).writable);
    await expect(hire('While two live')).rejects.toMatchObject({ codes: ['CLUSTER_UNAVAILABLE'] });
    for (const name of alive()) {
      expect(await employees(`{ node: "${name}" }`)).toEqual([
        'John Doe',
        'Jane Smith',
        'While five live',
        'While three live',
      ]);
    }
  });

  test('accept writes after the dead nodes restart, and have lost nothing', async () => {
    await cluster().restart(...dead);
    await leaderNow();
    await hire('While all live again');
    await waitForReplication(cluster());
    for (const name of names) {
      expect((await employeesOn(cluster(), name)).map((employee) => employee.name)).toEqual([
        'John Doe',
        'Jane Smith',
        'While five live',
        'While three live',
        'While all live again',
      ]);
    }
  });

  test('a node that has lost its data rejoins while another is dead', async () => {
    const leader = await leaderNow();
    const [emptied = '', other = ''] = names.filter((name) => name !== leader);
    const expected = await employeesOn(cluster(), leader);
    await Promise.all([emptied, other].map((name) => cluster().kill(name)));
    await cluster().wipe(emptied);
    await cluster().restart(emptied);
    const hasJoined = async () => (await cluster().status(emptied)).leader === leader;
    await waitFor(`${emptied} has joined`, hasJoined, { timeoutMs: 30_000 });
    expect(await employeesOn(cluster(), emptied)).toEqual(expected);
    await cluster().restart(other);
    await waitForReplication(cluster());
  });
});
