import type { CancelSignal } from '../replicaset/replica-set.js';
import type { IdempotencyKeys } from './query/idempotency-keys.js';
import type { ReadMode } from './query/read-mode.js';
import type { Reader } from './store/reader.js';
import type { Space } from './model/space.js';
import type { RecordWriter } from './store/writer.js';

/** The part of an operation's context that the resolvers of declared spaces use. */
export interface RecordContext {
  readonly identity: { readonly permissions: Pick<ReadonlySet<string>, 'has'> };
  readonly deadlineAt: number;
  /** Aborted when the client has disconnected. */
  readonly signal: CancelSignal;
  /** All declared spaces. */
  readonly spaces: readonly Space[];
  readonly reader: Reader;
  readonly writer: RecordWriter;
  readonly idempotencyKeys: IdempotencyKeys;
  /** See `WriteCall`. */
  readonly repeatableBy: string | null;
  /** By the response key of each root field whose rows have relations. */
  readonly readModes: Map<string | number, ReadMode>;
}
