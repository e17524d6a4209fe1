import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '../../testkit/random.js';
import { assertExamined } from '../harness/bench-targets.js';
import type { Audience } from './audience.js';
import { channelCount, channelIds, senderId } from './model.js';
import { type Usage, measureUsage, waitForQuiet } from './usage.js';

export const messagesPerSecond = 10;
const allChannelIds = Array.from({ length: channelCount }, (_, index) => index + 1);

export interface RateResults {
  readonly messageCount: number;
  /** For each message and each screen that it concerns: from the time when the message was due until the screen shows it. */
  readonly delaysMs: readonly number[];
  readonly usage: Usage;
}

interface RateOptions {
  readonly durationMs: number;
  readonly warmUpCount: number;
  readonly signal: AbortSignal;
}

/** Sends messages at a steady rate, whether or not earlier ones have arrived, to an audience that has opened its queries. */
export async function measureSteadyRate(
  audience: Audience,
  { durationMs, warmUpCount, signal }: RateOptions,
): Promise<RateResults> {
  const { side, model } = audience;
  for (let sent = 0; sent < warmUpCount; sent += 1) {
    audience.send(model.addNextMessage(channelIds.everybody, senderId), () => {});
    await audience.waitForScreens();
  }
  await waitForQuiet(side);

  const messageCount = Math.ceil((durationMs / 1_000) * messagesPerSecond);
  const delaysMs: number[] = [];
  async function sendAll(): Promise<void> {
    const random = new SeededRandom(1);
    const startedAt = performance.now();
    for (const [number, channelId] of drawChannels(random, messageCount).entries()) {
      const dueAt = startedAt + (1_000 * number) / messagesPerSecond;
      await delay(Math.max(0, dueAt - performance.now()), undefined, { signal });
      const [authorId = senderId] = random.sample(model.listMembers(channelId), 1);
      audience.send(model.addNextMessage(channelId, authorId), () =>
        delaysMs.push(performance.now() - dueAt),
      );
    }
    await audience.waitForScreens();
  }
  const usage = await side.profile('rate', () => measureUsage(side, sendAll));
  await waitForQuiet(side);
  audience.verifyLatestResults();
  assertExamined('screens that show a message of the steady rate', delaysMs.length);
  return { messageCount, delaysMs, usage };
}

/** Draws each channel once before any is repeated. The largest channel decides the p99, so a run must not miss it by chance. */
function drawChannels(random: SeededRandom, count: number): readonly number[] {
  const drawn: number[] = [];
  while (drawn.length < count) drawn.push(...random.sample(allChannelIds, count - drawn.length));
  return drawn;
}
