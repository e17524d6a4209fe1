import type { History } from '../testkit/history.js';
import type { Action } from './checks/action.js';
import type { ShopStep } from './checks/check-shop.js';
import type { ClientPool } from './client-pool.js';

interface ClientRecords {
  readonly history: History<Action>;
  readonly clients: Pick<ClientPool, 'writers' | 'batches' | 'subscribers'>;
}

/** Counts what the clients have given each check to examine. A failed or rejected operation does not count. */
export function countClientWork({ history, clients }: ClientRecords) {
  const acknowledged = history.operations.filter(({ outcome }) => outcome.kind === 'ok');
  const count = (matches: (action: Action) => boolean) =>
    acknowledged.filter(({ action }) => matches(action)).length;
  const countWorkload = (name: Action['workload']) => count(({ workload }) => workload === name);
  const countShop = (kind: ShopStep['kind']) =>
    count((action) => action.workload === 'shop' && action.step.kind === kind);

  return {
    onAnyCluster: {
      additions: countWorkload('add'),
      employeeReads: clients.writers.reads,
      registerReads: count((action) => action.workload === 'register' && action.step.kind === 'read'),
      registerWrites: count((action) => action.workload === 'register' && action.step.kind !== 'read'),
      increments: countWorkload('counter'),
      batches: countWorkload('batch'),
      batchReads: clients.batches.reads.length,
      events: clients.subscribers.flatMap(({ subscriptions }) => subscriptions.flat()).length,
    },
    onPrivateCluster: {
      moves: count(
        (action) =>
          action.workload === 'department' && action.step.kind === 'move' && action.step.department !== null,
      ),
      transfers: countShop('transfer'),
      upserts: countShop('upsert'),
      orderRemovals: countShop('remove order'),
      payments: countShop('payment'),
      reviews: countShop('add review'),
    },
  };
}

/** True if each check of the clients has something to examine. */
export function haveAllClientsWorked(records: ClientRecords, { isPrivate }: { isPrivate: boolean }): boolean {
  const { onAnyCluster, onPrivateCluster } = countClientWork(records);
  const counts = isPrivate ? { ...onAnyCluster, ...onPrivateCluster } : onAnyCluster;
  return Object.values(counts).every((count) => count > 0);
}
