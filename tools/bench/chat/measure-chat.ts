import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { gatewayName } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { format } from '../harness/format-results.js';
import type { ChatPlan } from './arguments.js';
import { Audience } from './audience.js';
import { startGatewaySide } from './gateway.js';
import { ChatModel } from './model.js';
import { type SideCosts, renderCosts, renderGrowthRatios, renderPeerRatios, renderRate } from './report.js';
import { runScenarios } from './scenarios.js';
import type { Side } from './side.js';
import { measureSteadyRate } from './steady-rate.js';
import { prepareZero, startZeroSide, zeroName } from './zero.js';

const growthFactor = 10;

/** One start of a side, which no other side runs beside. */
interface Part {
  readonly name: string;
  readonly messageCount: number;
  readonly userCount: number;
  readonly start: (model: ChatModel, options: ClusterOptions) => Promise<Side>;
}

/** `npm run bench -- --chat`. Resolves to the report. Rejects with LoadError if a result differs from the model. */
export async function measureChat(plan: ChatPlan, options: ClusterOptions, output: Output): Promise<string> {
  const { parts, messageCount, userCount, profileFolder } = plan;
  const { terminal, signal } = output;
  const zeroPrograms = parts.includes('zero') ? await prepareZero(process.env, output) : null;

  function describeGateway(label: string): Part {
    const profilePrefix = profileFolder === null ? null : join(profileFolder, label);
    const start: Part['start'] = (model, own) => startGatewaySide(model, { ...own, signal, profilePrefix });
    return { name: gatewayName, messageCount, userCount, start };
  }
  async function measureCosts(part: Part): Promise<SideCosts> {
    const costs = await runPart(part, { ...options, ...output }, (users) =>
      runScenarios(users, plan, output),
    );
    return { name: part.name, costs };
  }

  const gateway = parts.includes('gateway') ? await measureCosts(describeGateway('gateway')) : null;
  const zero =
    zeroPrograms &&
    (await measureCosts({
      name: zeroName,
      messageCount,
      userCount,
      start: (model, own) => startZeroSide(model, zeroPrograms, own),
    }));
  const largePart = {
    ...describeGateway('growth'),
    name: `${gatewayName} with ${format(growthFactor * messageCount)} messages`,
    messageCount: growthFactor * messageCount,
  };
  const large = parts.includes('growth') ? await measureCosts(largePart) : null;

  const sides = [gateway, zero, large].filter((side) => side !== null);
  const report: string[] = [];
  if (sides.length > 0)
    report.push(`${userCount} users, ${format(messageCount)} messages`, renderCosts(sides));
  if (gateway !== null && zero !== null) report.push(renderPeerRatios(gateway, zero));
  if (gateway !== null && large !== null) report.push(renderGrowthRatios(large, gateway));

  if (parts.includes('rate')) {
    const part = { ...describeGateway('gateway'), userCount: plan.rateUserCount };
    const rateOptions = { durationMs: plan.rateMs, warmUpCount: plan.warmUpCount, signal };
    const results = await runPart(part, { ...options, ...output }, (users) =>
      terminal.showProgress('Sending messages at a steady rate', measureSteadyRate(users, rateOptions)),
    );
    report.push(renderRate(results, part.userCount));
  }
  return [...report, '', 'All compared results equal the model'].join('\n');
}

/** Starts a side, lets its users open their queries, and stops all of it after `measure`. */
async function runPart<T>(
  { name, messageCount, userCount, start }: Part,
  { tarantool, directory, terminal, signal }: ClusterOptions & Output,
  measure: (audience: Audience) => Promise<T>,
): Promise<T> {
  await using releases = new AsyncDisposableStack();
  const model = new ChatModel(messageCount);
  const own = { tarantool, releases, directory: await mkdtemp(join(directory, 'part-')) };
  const side = await terminal.showProgress(`Starting ${name}`, start(model, own));
  const audience = new Audience(model, side, signal);
  releases.defer(() => audience.close());
  await terminal.showProgress(`Opening the queries of ${userCount} users`, audience.open(userCount));
  return await measure(audience);
}
