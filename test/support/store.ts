import type { Clock } from '../../src/base/clock.js';
import type { StoreOperation } from '../../src/records/store/operation.js';
import type { StoreCluster } from '../../src/records/store/reader.js';
import { createStores, type Store } from '../../src/records/store/store.js';

/** Makes the function that opens a store with all permissions on a replica set without sharding. */
export function storesOn(home: StoreCluster['home'], clock: Clock): (operation: StoreOperation) => Store {
  const open = createStores({ spaces: [], home, router: null, clock }, { permissions: [] });
  return (operation) => open({ subject: 'test', claims: null, permissions: { has: () => true } }, operation);
}
