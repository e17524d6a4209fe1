import { getErrorMessage } from '../../src/base/errors.js';
import { holdEachPhase, type RebuildPhase } from '../testkit/held-rebuild.js';
import type { PrivateCluster } from '../testkit/private-cluster.js';
import { waitFor } from '../testkit/wait-for.js';
import type { Check } from './checks/check.js';
import { compareRows } from './compare-rows.js';
import { spareField, type Target } from './open-cluster.js';
import type { ClientsContext } from './run-context.js';

/** Enough for four failovers and restarts on a busy machine. */
const rebuildTimeoutMs = 180_000;
/** Each leader must mirror some writes into the copy. */
const writesPerLeader = 20;

/** The leader then finds a declared index missing, as in a release. Unlike a release, this needs no new file for each proxied node. */
const dropIndex = `local space = box.space.employees
  if space.id == ... and space.index.${spareField} ~= nil then space.index.${spareField}:drop() end
  require('config'):reload()
  return true`;
const isRebuilt = `local space = box.space.employees
  return space.id ~= ... and space.index.${spareField} ~= nil and box.space['records.rebuild'] == nil`;

/** Rebuilds `employees` under the load of the clients, and kills the leader in each phase. The other checks compare the rows. */
export async function killInRebuild(target: Target<PrivateCluster>, context: ClientsContext): Promise<Check> {
  const { cluster, configuration } = target;
  const { injector, clients, signal } = context;
  const killedIn: RebuildPhase[] = [];
  const problems: string[] = [];
  const askLeader = async (chunk: string, ...args: readonly unknown[]) =>
    cluster.evaluate(await cluster.waitForLeader(), chunk, ...args);

  async function rebuild(): Promise<void> {
    const options = { timeoutMs: rebuildTimeoutMs };
    const formerId = await askLeader('return box.space.employees.id');
    await waitFor('the index is dropped', () => askLeader(dropIndex, formerId), options);
    for (const name of cluster.names) {
      const isOver = async () => problems.length > 0 || cluster.evaluate(name, isRebuilt, formerId);
      await waitFor(`${name} has the rebuilt space`, isOver, options);
    }
  }

  async function killLeader(phase: RebuildPhase, leader: string): Promise<void> {
    signal.throwIfAborted();
    // In that phase, the leader hangs.
    if (phase !== 'swapping') await expectSameRows(phase);
    context.setPhase(`killing the leader of a rebuild that is ${phase}`);
    const number = injector.injected.length + 1;
    const fault = {
      number,
      at: 0,
      kind: 'kill',
      durationMs: 0,
      victim: 'leader',
      link: null,
      amount: 0,
    } as const;
    // `waitForHealth` precedes each phase.
    await injector.inject(fault, { leader, wasHealthy: true }, async (injected) => {
      await cluster.waitForLeader({ not: leader });
      injected.replacedAt = await waitFor('the gateway has the new leader', () =>
        context.gateway.findReplacement(injected),
      );
    });
    killedIn.push(phase);
    if (!(await clients.waitForWrites(writesPerLeader)))
      throw new Error(`no writes after the kill in "${phase}"`);
    await waitForHealth();
  }

  async function expectSameRows(phase: RebuildPhase): Promise<void> {
    const errors = (await compareRows(configuration)).findings.filter(({ level }) => level === 'error');
    if (errors.length > 0) throw new Error(`in "${phase}": ${errors.map(({ text }) => text).join('; ')}`);
  }

  async function waitForHealth(): Promise<void> {
    if (!(await injector.waitForHealth())) throw new Error('the nodes have not recovered');
  }

  try {
    await waitForHealth();
    await holdEachPhase(cluster, { rebuild, during: killLeader });
  } catch (error) {
    problems.push(getErrorMessage(error));
  }
  signal.throwIfAborted();
  return {
    name: 'rebuild',
    examined: killedIn.length,
    basis: `leaders killed in the phases ${killedIn.join(', ')}`,
    problems,
  };
}
