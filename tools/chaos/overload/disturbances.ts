import { setTimeout as delay } from 'node:timers/promises';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { Subscriber } from '../../testkit/subscriber.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Site } from './site.js';
import type { Traffic } from '../../testkit/traffic.js';

/** The surge is last, because its retries and tasks would disturb the next case. */
export const disturbanceNames = ['conflict', 'freeze', 'reconnect', 'surge'] as const;
export type DisturbanceName = (typeof disturbanceNames)[number];

const freezeMs = 2_000;
const surge = { factor: 5, durationMs: 10_000 };
const liveQueryCount = 2_000;
/** All reconnect within half a second. In one batch, they would block this process until their handshakes time out. */
const reconnectBatch = { size: 40, pauseMs: 10 };
const openTimeoutMs = 60_000;

export interface Scene extends Site {
  readonly traffic: Traffic;
  /** The steady rate of the traffic. */
  readonly perSecond: number;
  readonly liveQueries: readonly Subscriber<unknown>[];
}

/** Each function resolves when the cause of the overload has ended. */
export const disturbances: Readonly<Record<DisturbanceName, (scene: Scene) => Promise<void>>> = {
  async conflict({ urls: [url = ''] }) {
    const query = 'mutation { updateShop(input: { id: 1, increment: { tax: 1 } }) { bookmark } }';
    const result = await new GraphQLClient(url).ask({ query });
    if (result.kind !== 'data') throw new Error(`The shop was not updated: ${JSON.stringify(result)}`);
  },
  async freeze({ cluster }) {
    const leader = await cluster.waitForLeader();
    await cluster.freeze(leader);
    await delay(freezeMs);
    cluster.thaw(leader);
  },
  async reconnect({ liveQueries }) {
    for (const [index, liveQuery] of liveQueries.entries()) {
      liveQuery.events.length = 0;
      liveQuery.reconnect();
      if (index % reconnectBatch.size === 0) await delay(reconnectBatch.pauseMs);
    }
  },
  async surge({ traffic, perSecond }) {
    traffic.setRate(surge.factor * perSecond);
    await delay(surge.durationMs);
    traffic.setRate(perSecond);
  },
};

export const haveResults = (liveQueries: Scene['liveQueries']): boolean =>
  liveQueries.every(({ events }) => events.length > 0);

/** Opens live queries, each on its own socket. Their filters differ, so that they share no run. */
export async function openLiveQueries(
  { urls }: Site,
  releases: AsyncDisposableStack,
): Promise<Scene['liveQueries']> {
  const query =
    'query ($min: Int!) @live { employees(filter: { salary: { gte: $min } }) { nodes { name } } }';
  const liveQueries = Array.from({ length: liveQueryCount }, (_, index) =>
    Subscriber.live(index % 2 === 0 ? urls : urls.toReversed(), query, { min: index }),
  );
  releases.defer(async () => {
    await Promise.all(liveQueries.map((liveQuery) => liveQuery.stop()));
  });
  await waitFor('all live queries have a result', () => haveResults(liveQueries), {
    timeoutMs: openTimeoutMs,
  });
  return liveQueries;
}
