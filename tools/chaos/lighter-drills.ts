import { BareCluster } from '../testkit/bare-cluster.js';
import { PrivateCluster } from '../testkit/private-cluster.js';
import type { Check } from './checks/check.js';
import { FaultSeries, type FaultSite, type TimedFaults } from './timed-faults.js';
import { addBallast, toMemoryBytes } from './drill/ballast.js';
import { type DrillPlan, runDrill } from './drill.js';
import { HalfLoad } from './drill/half-load.js';

export interface LighterDrills {
  readonly series: readonly TimedFaults[];
  /** The pauses of bare nodes; empty unless they were measured. */
  readonly limitsMs: readonly number[];
  readonly checks: readonly Check[];
  /** The size of the rows that each node got before the first fault. Bare nodes got them too. */
  readonly megabytes: number;
}

export const noLighterDrills: LighterDrills = { series: [], limitsMs: [], checks: [], megabytes: 0 };

/** Runs the kills that come before the clients of the checks start. */
export async function runLighterDrills(plan: DrillPlan, site: FaultSite): Promise<LighterDrills> {
  const { cluster } = site.target;
  const { megabytes } = plan;
  if (cluster instanceof PrivateCluster && megabytes > 0) {
    site.showProgress(() => `adding ${megabytes} MB of rows`);
    const leader = await cluster.waitForLeader();
    await addBallast(megabytes, (chunk) => cluster.evaluate(leader, chunk), site.signal);
  }

  const { light, limitsMs } = await drillWithLightWriter(plan, site);
  const goesOn = plan.measuresHalfLoad && light.problems.length === 0 && !site.signal.aborted;
  if (!goesOn) return { series: [light], limitsMs, checks: [], megabytes };

  site.showProgress(() => 'measuring the capacity of the gateway');
  const load = await HalfLoad.start(site.gateway.url, site.api, site.signal);
  site.releases.defer(() => load.stop());
  const series = await FaultSeries.start('half', site);
  // Otherwise the stored results of the load would grow with each restart, and the pause with them.
  const steps = { afterElection: () => load.pause(), afterRecovery: () => load.resume() };
  await series.inject((context) => runDrill(plan, context, steps));
  return { series: [light, await series.finish()], limitsMs, checks: [await load.finish()], megabytes };
}

/** The two clusters lose their leaders in turn, so that other load on the machine affects them alike. */
async function drillWithLightWriter(plan: DrillPlan, site: FaultSite) {
  const { cluster } = site.target;
  await using releases = new AsyncDisposableStack();
  const bare =
    plan.measuresLimit && cluster instanceof PrivateCluster
      ? await BareCluster.start({
          tarantool: cluster.tarantool,
          directory: cluster.directory,
          memoryBytes: toMemoryBytes(plan.megabytes),
          releases,
        })
      : null;
  if (bare !== null) await addBallast(plan.megabytes, (chunk) => bare.leader.run(chunk), site.signal);
  const series = await FaultSeries.start('light', site);
  await series.inject((context) => runDrill(plan, context, { afterRecovery: () => bare?.killLeader() }));
  return { light: await series.finish(), limitsMs: bare?.pausesMs ?? [] };
}
