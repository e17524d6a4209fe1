import { assertExamined } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { median } from '../harness/results.js';
import type { Audience } from './audience.js';
import { channelIds, senderId } from './model.js';
import { type Usage, computeCostOfOne, measureIdle, measureUsage, waitForQuiet } from './usage.js';

export const scenarioNames = ['offline', 'team', 'everybody'] as const;
export type ScenarioName = (typeof scenarioNames)[number];

export const scenarioTitles: Readonly<Record<ScenarioName, string>> = {
  offline: 'between two offline users',
  team: 'in a channel that 10 watch',
  everybody: 'in a channel that all watch',
};

export interface ScenariosPlan {
  readonly scenarios: readonly ScenarioName[];
  readonly sendCount: number;
  readonly warmUpCount: number;
  readonly idleMs: number;
}

/** What one message of a scenario costs. */
export interface MessageCost {
  readonly scenario: ScenarioName;
  readonly usage: Usage;
  /** The median time from sending until the last screen shows the message. Null if no screen changes. */
  readonly lastScreenMs: number | null;
  /** What the servers use without messages. */
  readonly idle: Usage;
}

/** Measures each scenario of the plan, on an audience that has opened its queries. */
export async function runScenarios(
  audience: Audience,
  plan: ScenariosPlan,
  output: Output,
): Promise<readonly MessageCost[]> {
  const costs: MessageCost[] = [];
  for (const scenario of plan.scenarios) {
    const label = `Sending messages ${scenarioTitles[scenario]}`;
    const running = runScenario(audience, scenario, { ...plan, signal: output.signal });
    costs.push(await output.terminal.showProgress(label, running));
  }
  await audience.checkHiddenChannel();
  return costs;
}

async function runScenario(
  audience: Audience,
  scenario: ScenarioName,
  { sendCount, warmUpCount, idleMs, signal }: ScenariosPlan & { readonly signal: AbortSignal },
): Promise<MessageCost> {
  const { side } = audience;
  const channelId = channelIds[scenario];
  if (scenario === 'everybody') await audience.turnTo(channelId);
  await waitForQuiet(side);
  await sendInTurn(audience, channelId, warmUpCount);
  const idle = await measureIdle(side, idleMs, signal);

  const delaysMs: number[] = [];
  const send = async () => delaysMs.push(...(await sendInTurn(audience, channelId, sendCount)));
  const total = await side.profile(scenario, () => measureUsage(side, send));
  if (scenario !== 'offline')
    assertExamined(`screens that show a message ${scenarioTitles[scenario]}`, delaysMs.length);
  const lastScreenMs = delaysMs.length > 0 ? median(delaysMs) : null;
  return { scenario, usage: computeCostOfOne(total, idle, sendCount), lastScreenMs, idle };
}

/** Sends each message when the servers have finished with the last. Resolves to the times until the last screen, if any has changed. */
async function sendInTurn(audience: Audience, channelId: number, count: number): Promise<readonly number[]> {
  const delaysMs: number[] = [];
  for (let sent = 0; sent < count; sent += 1) {
    const message = audience.model.addNextMessage(channelId, senderId);
    const ofScreensMs: number[] = [];
    const sentAt = performance.now();
    audience.send(message, () => ofScreensMs.push(performance.now() - sentAt));
    await audience.waitForScreens();
    await waitForQuiet(audience.side);
    audience.verifyEachResult();
    delaysMs.push(...ofScreensMs.slice(-1));
  }
  return delaysMs;
}
