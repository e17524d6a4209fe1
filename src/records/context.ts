import type { Clock } from '../base/clock.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import type { Space } from './model/space.js';
import type { IdempotencyKeys } from './query/idempotency-keys.js';
import type { ProgressListener } from './query/position.js';
import type { ReadMode } from './query/read-mode.js';
import type { Store } from './store/store.js';

/** The part of a GraphQL operation's context that the resolvers of spaces use. */
export interface RecordContext {
  readonly identity: { readonly permissions: Pick<ReadonlySet<string>, 'has'> };
  /** When the operation times out, in milliseconds on the monotonic clock. */
  readonly deadlineAt: number;
  readonly clock: Clock;
  /** Aborted when the client has disconnected. */
  readonly signal: CancelSignal;
  /** All declared spaces. */
  readonly spaces: readonly Space[];
  /** Reads and writes rows under the access rules of this caller. */
  readonly store: Store;
  readonly idempotencyKeys: IdempotencyKeys;
  /**
   * The shared write of a `mutation @transaction`, set before execution; null for other operations. `payloadOf` resolves
   * to the result of one mutation field.
   */
  transaction: { payloadOf(responseKey: string, context: RecordContext): Promise<object> } | null;
  /**
   * The read mode of each root field, by response key. A field without an entry reads from the leader, which is the
   * default.
   */
  readonly readModes: Map<string | number, ReadMode>;
  /**
   * Where a subscription continues when it is restarted because the declaration of the spaces has changed, or because its
   * client has reconnected. This cursor overrides the argument `after`.
   */
  readonly resumeAfter?: string | null;
  /** Set if the client of a subscription asks for its position in the change log. */
  readonly progress?: ProgressListener | undefined;
}
