import type { GraphQLClient } from '../testkit/graphql-client.js';
import { waitFor } from '../testkit/wait-for.js';
import { Batches } from './clients/batches.js';
import type { ClientContext } from './clients/client-context.js';
import { createCounter, runCounter, runIncrements } from './clients/counters.js';
import { Departments } from './clients/departments.js';
import { Registers } from './clients/registers.js';
import { runShop } from './clients/shop.js';
import { SubscriptionRecorder } from './clients/subscription-recorder.js';
import { Writers } from './clients/writers.js';

/** All clients of a run, with what they have recorded in addition to the history. */
export interface ClientPool {
  readonly writers: Writers;
  readonly registers: Registers;
  readonly batches: Batches;
  /** Of an employee that stays until the end. */
  readonly counterId: number;
  readonly subscribers: readonly SubscriptionRecorder[];
  /** Resolves when each client has ended, after the signal. */
  readonly finished: Promise<void>;
  /** Resolves to false if `count` more writes are not acknowledged in time, or at the signal. */
  waitForWrites(count: number, signal?: AbortSignal): Promise<boolean>;
  /** Ends the subscriptions once all have received the leader, or after a time limit. */
  unsubscribe(leader: string | null): Promise<void>;
}

const resubscribeMs = 3_000;
const writesTimeoutMs = 15_000;
const lastEventTimeoutMs = 3_000;

/** Starts every client; those that need more than employees only on a private cluster. Rejects if the first rows cannot be created. */
export async function startClients(
  context: ClientContext,
  client: GraphQLClient,
  { isPrivate }: { readonly isPrivate: boolean },
): Promise<ClientPool> {
  const { api } = context;
  const counter = { id: await createCounter('counter', context), name: 'counter' };
  const writers = new Writers(context);
  const registers = new Registers(context);
  const batches = new Batches(context);
  const departments = new Departments(context);
  const privateClients = isPrivate ? ['A', 'B'] : [];
  const subscriptionsEnd = new AbortController();
  const subscribers = ['subscriber A', 'subscriber B', 'subscriber C, which reconnects'].map(
    (name) => new SubscriptionRecorder(name, client),
  );
  const subscribed = subscribers.map((subscriber, index) =>
    subscriber.run(subscriptionsEnd.signal, index === 2 ? resubscribeMs : null),
  );
  const working = [
    writers.runWriter('writer A', 'never'),
    writers.runWriter('writer B', 'until-known'),
    writers.runWriter('writer C', 'twice'),
    writers.runReader(),
    ...['register client A', 'register client B', 'register client C'].map((name) =>
      registers.runClient(name),
    ),
    ...['counter client A', 'counter client B'].map((name) => runCounter(name, counter, context)),
    batches.runWriter('batch writer'),
    batches.runReader(),
    ...privateClients.map((name) => departments.runClient(`department client ${name}`)),
    ...privateClients.map((name) => runIncrements(`increment client ${name}`, counter, context)),
    ...(isPrivate ? [runShop(context)] : []),
  ];
  return {
    writers,
    registers,
    batches,
    counterId: counter.id,
    subscribers,
    finished: Promise.all(working).then(() => undefined),
    waitForWrites: async (count, signal) => {
      const wanted = api.acknowledgedAt.length + count;
      const isOver = () => signal?.aborted === true || api.acknowledgedAt.length >= wanted;
      await waitFor('writes are acknowledged', isOver, { timeoutMs: writesTimeoutMs }).catch(() => undefined);
      return api.acknowledgedAt.length >= wanted;
    },
    unsubscribe: async (leader) => {
      const haveReceived = () =>
        subscribers.every(({ subscriptions }) => subscriptions.at(-1)?.at(-1)?.leader === leader);
      await waitFor('all subscribers know the leader', haveReceived, {
        timeoutMs: lastEventTimeoutMs,
      }).catch(() => undefined);
      subscriptionsEnd.abort();
      await Promise.all(subscribed);
    },
  };
}
