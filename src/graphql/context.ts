import type { Identity } from '../auth/identity.js';
import type { Clock } from '../clock.js';
import type { OwnOperationContext } from '../operations/resolver.js';
import { ChangeFeed } from '../records/store/changes/feed.js';
import type { ChangesContext } from '../records/api/changes.js';
import { ShardedFeed } from '../records/store/changes/sharded-feed.js';
import { privatePermissionsOf } from '../records/model/permissions.js';
import { RecordReader } from '../records/store/reader.js';
import { ShardedWrites } from '../records/store/sharded/sharded-writes.js';
import { ShardedReader } from '../records/store/sharded/sharded-reader.js';
import type { Space } from '../records/model/space.js';
import { RecordWriter } from '../records/store/writer.js';
import { IdempotencyKeys } from '../records/query/idempotency-keys.js';
import { createLeadershipFeed } from '../leadership/feed.js';
import type { LeadershipContext } from '../leadership/leadership.resolver.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { createBucketRouter } from '../shards/bucket-router.js';
import { firstShard, type Shards } from '../shards/shards.js';
import type { OperationObserver, TraceContext } from '../observability/operation-observer.js';
import { OperationTracker } from './operation-tracker.js';
import type { TransportInfo } from './transport.js';
import { DeniedFields, type FieldAuthContext } from './authorization/field-authorization.js';

/** The context of resolvers: one per operation. */
export interface GatewayContext
  extends OwnOperationContext, LeadershipContext, FieldAuthContext, TransportInfo {
  readonly tracker: OperationTracker;
  readonly shards: Shards;
  readonly changes: ChangesContext['changes'];
  readonly resumeAfter?: NonNullable<ChangesContext['resumeAfter']> | null;
}

/** What a transport knows of an operation before it is parsed. */
export interface OperationSource extends TransportInfo {
  readonly requestId: string;
  /** Headers that can name a trace; null on transports without headers. */
  readonly traceContext?: TraceContext | null;
  /** The value of the header `Idempotency-Key`. */
  readonly idempotencyKey: string | null;
  /** Aborted when the client disconnects. */
  readonly signal: CancelSignal;
  readonly identity: Identity;
  /** Of a subscription that has begun with an earlier declaration. */
  readonly tracker?: OperationTracker;
}

export interface ContextOptions {
  /** The declared spaces. */
  readonly spaces: readonly Space[];
  readonly shards: Shards;
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
  readonly observers?: readonly OperationObserver[];
}

/** `isReplaced`: see `LogSource`. */
export function createContextFactory(
  options: ContextOptions,
  isReplaced: () => Promise<boolean>,
): (source: OperationSource) => GatewayContext {
  const { spaces, shards, clock, requestTimeoutMs, observers = [] } = options;
  const { replicaSet } = firstShard(shards);

  const buckets = createBucketRouter(shards, clock);
  const reader =
    buckets === null ? new RecordReader(replicaSet, clock) : new ShardedReader(buckets, spaces, clock);

  const writer = new RecordWriter(
    replicaSet,
    clock,
    buckets && new ShardedWrites(buckets, { spaces, reader }),
  );

  const changes = {
    home: new ChangeFeed({ replicaSet: buckets?.home ?? replicaSet, clock, isReplaced }),
    sharded: buckets && new ShardedFeed(buckets, clock, isReplaced),
  };
  const privatePermissions = spaces.flatMap(({ fields }) => privatePermissionsOf(fields));
  const leadership = createLeadershipFeed(shards, clock);

  return ({
    requestId,
    idempotencyKey,
    signal,
    identity,
    transport,
    byGet,
    traceContext = null,
    tracker: begun,
  }) => {
    const { subject } = identity;
    // Without a spread, which V8 does not optimize: this runs for every operation.
    const tracker =
      begun ?? new OperationTracker({ requestId, transport, traceContext, subject, clock, observers });
    return {
      tracker,
      identity,
      clock,
      deniedFields: new DeniedFields(),
      transport,
      byGet,
      deadlineAt: tracker.startedAt + requestTimeoutMs,
      signal,
      shards,
      spaces,
      reader,
      writer,
      changes,
      readModes: new Map(),
      leadership,
      idempotencyKeys: new IdempotencyKeys(idempotencyKey),
      // A replay reveals whether its values equal the first ones, so only the owner can replay what it may not read.
      repeatableBy: privatePermissions.every((each) => identity.permissions.has(each)) ? null : subject,
    };
  };
}
