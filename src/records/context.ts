import type { CancelSignal } from '../replicaset/replica-set.js';
import type { Space } from './model/space.js';
import type { IdempotencyKeys } from './query/idempotency-keys.js';
import type { Position, Positions } from './query/position.js';
import type { ReadMode } from './query/read-mode.js';
import type { Store } from './store/store.js';

/** The part of an operation's context that the resolvers of declared spaces use. */
export interface RecordContext {
  readonly identity: { readonly permissions: Pick<ReadonlySet<string>, 'has'> };
  readonly deadlineAt: number;
  /** Aborted when the client has disconnected. */
  readonly signal: CancelSignal;
  /** All declared spaces. */
  readonly spaces: readonly Space[];
  readonly store: Store;
  readonly idempotencyKeys: IdempotencyKeys;
  /** Set before the execution of a `mutation @transaction`. */
  transaction: { payloadOf(responseKey: string, context: RecordContext): Promise<object> } | null;
  /** By the response key of each root field that does not read from the leader in the default mode. */
  readonly readModes: Map<string | number, ReadMode>;
  /** Replaces `after` for a subscription that has begun with an earlier declaration. A string is a cursor. */
  readonly resumeAfter?: Position | Positions | string | null;
}
