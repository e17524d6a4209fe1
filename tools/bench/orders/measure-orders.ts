import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import type { ComparePlan, Output } from '../harness/compare.js';
import { format } from '../harness/format-results.js';
import {
  type Ledger,
  type TableReader,
  assertMutations,
  createLedger,
  findBrokenConditions,
} from './conditions.js';
import { createNodeReader, startLoadedCluster, startOrderGateway } from './gateway.js';
import { startPeers } from './postgres.js';
import { formatFailures, renderRounds } from './report.js';
import { generateRequests } from './requests.js';
import { addServer, type OrderSystem, type Round, measureRound, runClients } from './rounds.js';

/*
 * `npm run bench -- --orders`: custom code under contention. The workload is derived from TPC Benchmark C of the Transaction Processing
 * Performance Council. It has fewer rows and no think time, so its figures are no TPC results, and cannot be compared with any.
 */

const clientCounts = [1, 16, 64];
const warmUpClientCount = 4;
const clientsPerGateway = 8;
const killCount = 2;
/** The time under load before and after each kill. */
const killPauseMs = 3_000;
const catchUpTimeoutMs = 60_000;

/** Resolves to the report. Rejects with LoadError if a request to a gateway fails, or a consistency condition does not hold. */
export async function measureOrders(
  plan: ComparePlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const releases = new AsyncDisposableStack();
  options.releases.defer(() => releases.disposeAsync());
  const comparison = await compareWithPeers(plan, { ...options, releases }, output);
  await releases.disposeAsync();

  const checking = checkFailovers(
    { ...options, directory: join(options.directory, 'failovers') },
    output.signal,
  );
  const failovers = await output.terminal.showProgress('Killing leaders of three nodes under load', checking);
  return [
    comparison,
    failovers,
    'The workload is derived from TPC-C. These figures are no TPC results.',
  ].join('\n');
}

async function compareWithPeers(plan: ComparePlan, options: ClusterOptions, output: Output): Promise<string> {
  const { terminal, signal } = output;
  const peers = await terminal.showProgress('Loading PostgreSQL', startPeers(options));
  const cluster = await terminal.showProgress('Loading one node', startLoadedCluster(1, options));
  const traffic = { requests: generateRequests(), ledger: createLedger() };
  const gateway = await startOrderGateway({ ...options, cluster }, traffic);
  const twoGateways = addServer(gateway, await startOrderGateway({ ...options, cluster }, traffic));

  async function run(system: OrderSystem, load: { clientCount: number; durationMs: number }): Promise<Round> {
    const ending = new AbortController();
    const pause = delay(load.durationMs, null, { signal }).finally(() => ending.abort());
    const [round] = await Promise.all([measureRound(system, { ...load, until: ending.signal }), pause]);
    if (system.ledger === traffic.ledger) assertNoFailure(round.failures);
    return round;
  }

  async function warmUp(): Promise<void> {
    // The peers share their processes, which get the same time as the gateways.
    const load = { clientCount: 2 * warmUpClientCount, durationMs: plan.warmUpMs };
    await run(twoGateways, load);
    for (const peer of peers.systems)
      await run(peer, { ...load, durationMs: plan.warmUpMs / peers.systems.length });
  }

  const rounds: Round[] = [];
  async function runEach(systems: readonly OrderSystem[]): Promise<void> {
    for (const clientCount of clientCounts) {
      for (const system of systems)
        rounds.push(await run(system, { clientCount, durationMs: plan.measureMs }));
    }
  }

  await terminal.showProgress('Warming up', warmUp());
  const systems = [gateway, twoGateways, ...peers.systems];
  for (let round = 1; round <= plan.rounds; round += 1) {
    const ordered = round % 2 === 1 ? systems : systems.toReversed();
    await terminal.showProgress(`Round ${round} of ${plan.rounds}`, runEach(ordered));
  }

  await assertConsistent('PostgreSQL', peers);
  await assertNodesConsistent(cluster.nodes, gateway.ledger);
  return `${renderRounds(rounds)}\nThe consistency conditions hold in both databases.`;
}

async function checkFailovers(options: ClusterOptions, signal: AbortSignal): Promise<string> {
  const cluster = await startLoadedCluster(3, options);
  const traffic = { requests: generateRequests(), ledger: createLedger() };
  const start = () => startOrderGateway({ ...options, cluster }, traffic);
  const gateways = [await start(), await start()];

  const ending = new AbortController();
  const load = { clientCount: clientsPerGateway, until: ending.signal };
  const [responses] = await Promise.all([
    Promise.all(gateways.map((gateway) => runClients(gateway, load))),
    killLeaders(cluster.nodes, signal).finally(() => ending.abort()),
  ]);
  const failures = responses.flatMap((ofGateway) => ofGateway.failures);
  assertNoFailure(failures);
  await assertNodesConsistent(cluster.nodes, traffic.ledger);

  const count = responses.flatMap(({ latenciesMs }) => latenciesMs).length;
  return `They hold on each of three nodes after ${format(count)} requests to two gateways and ${killCount} killed leaders. No request has failed.`;
}

async function killLeaders(nodes: PrivateCluster, signal: AbortSignal): Promise<void> {
  for (let kill = 0; kill < killCount; kill += 1) {
    await delay(killPauseMs, null, { signal });
    const leader = await nodes.waitForLeader();
    await nodes.kill(leader);
    await nodes.waitForLeader({ not: leader });
    await nodes.restart(leader);
    await waitForCatchUp(nodes, leader);
  }
  await delay(killPauseMs, null, { signal });
}

/** Resolves when a node has all that the leader has written so far. */
async function waitForCatchUp(nodes: PrivateCluster, name: string): Promise<void> {
  const position = await nodes.evaluate(
    await nodes.waitForLeader(),
    'return {id = box.info.id, lsn = box.info.lsn}',
  );
  const hasPosition = 'local position = ... return (box.info.vclock[position.id] or 0) >= position.lsn';
  await waitFor(`${name} has caught up`, () => nodes.evaluate(name, hasPosition, position), {
    timeoutMs: catchUpTimeoutMs,
  });
}

function assertNoFailure(failures: readonly string[]): void {
  if (failures.length > 0)
    throw new LoadError(`requests to the gateway have failed: ${formatFailures(failures)}`);
}

async function assertNodesConsistent(nodes: PrivateCluster, ledger: Ledger): Promise<void> {
  for (const name of nodes.names) {
    await waitForCatchUp(nodes, name);
    await assertConsistent(name, { readTable: createNodeReader(nodes, name), ledger });
  }
}

async function assertConsistent(
  name: string,
  { readTable, ledger }: { readonly readTable: TableReader; readonly ledger: Ledger },
): Promise<void> {
  assertMutations(ledger);
  const broken = await findBrokenConditions(readTable, ledger);
  if (broken.length > 0) throw new LoadError(`${name} breaks these conditions: ${broken.join('; ')}`);
}
