import { expect } from 'vitest';
import type { PrivateCluster } from '../../tools/testkit/private-cluster.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import type { Employee, Ledger } from './load/ledger.js';

/** What a rejoined node needs at worst: several rounds of the nodes' own retries. */
const timeoutMs = 30_000;

/** Resolves when all nodes replicate from each other. Clients may write meanwhile. */
export async function waitForLinks(cluster: PrivateCluster): Promise<void> {
  await waitFor('every link follows', () => isEveryLinkGood(cluster), { timeoutMs });
}

/** Resolves when all nodes replicate from each other and have identical rows. No client may write meanwhile. */
export async function waitForReplication(cluster: PrivateCluster): Promise<void> {
  await waitForLinks(cluster);
  await waitFor('all nodes hold the same rows', () => areAllEqual(cluster), { timeoutMs });
}

/** Has a node replicate from no other. Resolves to a function that has it replicate again. */
export async function stopReplication(
  cluster: PrivateCluster,
  name: string,
): Promise<() => Promise<unknown>> {
  // On Tarantool 2.6, a follower reconnects to the leader first, and some time later to all others.
  const isSettled = 'return box.info.election ~= nil or #box.cfg.replication == ...';
  await waitFor(`${name} replicates from all others`, () =>
    cluster.evaluate(name, isSettled, cluster.names.length - 1),
  );
  const sources = await cluster.evaluate(
    name,
    'local sources = box.cfg.replication box.cfg({replication = {}}) return sources',
  );
  return () => cluster.evaluate(name, 'box.cfg({replication = ...})', sources);
}

async function isEveryLinkGood(cluster: PrivateCluster): Promise<boolean> {
  const words = await Promise.all(cluster.names.map((name) => cluster.status(name)));
  const streams = words.flatMap(({ replication }) =>
    replication.flatMap(({ upstream, downstream }) => [upstream, downstream]),
  );
  return streams.every((stream) => stream?.status === 'follow');
}

async function areAllEqual(cluster: PrivateCluster): Promise<boolean> {
  const digests = await Promise.all(cluster.names.map((name) => cluster.evaluate(name, digestOfRows)));
  return new Set(digests).size === 1;
}

const digestOfRows = `
  local rows = {}
  for _, name in ipairs({'employees', 'requests'}) do
      for _, row in box.space[name]:pairs() do
          table.insert(rows, require('msgpack').encode(row))
      end
  end
  return require('digest').md5_hex(table.concat(rows))
`;

const employees = `
  local employees = {}
  for _, row in box.space.employees:pairs() do
      table.insert(employees, row:tomap({names_only = true}))
  end
  return employees
`;

/** What a node has, committed or not: asked of the space itself. */
export async function employeesOn(cluster: PrivateCluster, name: string): Promise<readonly Employee[]> {
  return Object(await cluster.evaluate(name, employees));
}

/** Every node is in its place, all hold the same, and that is what the clients were told. The load must have stopped. */
export async function expectNothingLost(cluster: PrivateCluster, ledger: Ledger): Promise<void> {
  await waitForReplication(cluster);
  for (const name of cluster.names) {
    const contradictions = ledger.contradictions(await employeesOn(cluster, name));
    expect({ name, contradictions }).toEqual({ name, contradictions: [] });
  }
}
