import { isDeepStrictEqual } from 'node:util';
import type { GraphQLClient } from '../../testkit/graphql-client.js';
import { Subscriber } from '../../testkit/subscriber.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { LiveQueryHistory, View } from '../checks/check-live-queries.js';

const reconnectIntervalMs = 300;
const timeoutMs = 10_000;

const money = `accounts { nodes { balance } }
  wallet(id: 1) { balance } otherWallets: wallets(filter: { id: { gt: 1 } }) { nodes { balance } }`;
/** The items of a new order are read in a later call than the page. */
const orders = `items { totalCount }
  orders(first: 3, orderBy: { field: ID, direction: DESC }) { totalCount nodes { id items { totalCount } } }`;

/** Keeps live queries open on the rows of the other clients. `urls` are those of two gateways. */
export function startLiveQueries(urls: readonly string[], counterId: number) {
  const rising = `counter: employee(id: ${counterId}) { salary } customers { totalCount }`;
  const open = (name: string, selection: string) => ({
    name,
    selection,
    subscriber: Subscriber.live<View>(urls, `query @live { ${selection} }`),
  });
  // On the first gateway it joins a shared query; on the second it begins a new one.
  const reconnecting = open('counts, which reconnects', rising);
  const queries = [open('counts', rising), reconnecting, open('money', money), open('orders', orders)];
  const timer = setInterval(() => reconnecting.subscriber.reconnect(), reconnectIntervalMs);
  return {
    /** For when no write can be applied any more. Never rejects. */
    finish(client: GraphQLClient): Promise<readonly LiveQueryHistory[]> {
      clearInterval(timer);
      const finishing = queries.map(async ({ name, selection, subscriber }) => {
        const response = await client.ask({ query: `{ ${selection} }` });
        const fresh = response.kind === 'data' ? response.data : response;
        const hasEnded = () =>
          subscriber.failure !== null || isDeepStrictEqual(subscriber.events.at(-1)?.data, fresh);
        await waitFor('the last result arrives', hasEnded, { timeoutMs }).catch(() => undefined);
        await subscriber.stop();
        const { events: results, failure, reconnects } = subscriber;
        return { name, results, failure, reconnects, fresh };
      });
      return Promise.all(finishing);
    },
    async stop(): Promise<void> {
      clearInterval(timer);
      await Promise.all(queries.map(({ subscriber }) => subscriber.stop()));
    },
  };
}
