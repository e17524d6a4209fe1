import { permissionsWith } from '../auth/field-permissions.js';
import type { Identity } from '../auth/identity.js';
import type { Clock } from '../base/clock.js';
import { createLeadershipFeed } from '../leadership/feed.js';
import type { LeadershipContext } from '../leadership/leadership.resolver.js';
import type { OperationObserver, TraceContext } from '../observability/operation-observer.js';
import type { OwnOperationContext } from '../extensions/call.js';
import { createFormerPermissions, createRulePermissions } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';
import { IdempotencyKeys } from '../records/query/idempotency-keys.js';
import { GroupBudget } from '../records/store/group-budget.js';
import { createStores } from '../records/store/store.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { createBucketRouter } from '../shards/bucket-router.js';
import { firstShard, type Shards } from '../shards/shards.js';
import { DeniedFields, type FieldAuthContext } from './authorization/field-authorization.js';
import { OperationTracker } from './operation-tracker.js';
import type { TransportInfo } from './transport.js';

/** The context of resolvers: one per operation. */
export interface GatewayContext
  extends OwnOperationContext, LeadershipContext, FieldAuthContext, TransportInfo {
  readonly tracker: OperationTracker;
  readonly shards: Shards;
  /** The identity as the authenticator has made it. `identity` adds the permissions that this declaration implies. */
  readonly authenticated: Identity;
  /** True if the operation has begun before a release. */
  readonly isResumed: boolean;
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

/**
 * Makes the function that lets the permissions of an identity also answer for rules, and for the former names of spaces. It returns the
 * same object each time.
 */
export function createRuledIdentities(spaces: readonly Space[]): (identity: Identity) => Identity {
  if (spaces.every(({ rules, renamedFrom }) => rules.size === 0 && renamedFrom === null))
    return (identity) => identity;
  const [withRules, withFormer] = [createRulePermissions(spaces), createFormerPermissions(spaces)];
  const known = new WeakMap<Identity, Identity>();
  const permissionsOf = ({ claims, permissions }: Identity) =>
    claims === null ? withFormer(permissions) : withRules(withFormer(permissions));
  return (identity) => {
    const ruled = known.get(identity) ?? { ...identity, permissions: permissionsOf(identity) };
    known.set(identity, ruled);
    return ruled;
  };
}

/** `isReplaced`: see `LogSource`. */
export function createContextFactory(
  options: ContextOptions,
  isReplaced: () => Promise<boolean>,
): (source: OperationSource) => GatewayContext {
  const { spaces, shards, clock, requestTimeoutMs, observers = [] } = options;
  const router = createBucketRouter(shards, clock);
  const openStore = createStores(
    { spaces, router, clock, isPlain: shards.isPlain, home: router?.home ?? firstShard(shards).replicaSet },
    { permissions: permissionsWith(spaces), isReplaced },
  );
  const leadership = createLeadershipFeed(shards, clock);
  const withRules = createRuledIdentities(spaces);

  return ({
    requestId,
    idempotencyKey,
    signal,
    identity: given,
    transport,
    byGet,
    traceContext = null,
    tracker: begun,
  }) => {
    const identity = withRules(given);
    const { subject } = identity;
    // Without a spread, which V8 does not optimize: this runs for every operation.
    const tracker =
      begun ?? new OperationTracker({ requestId, transport, traceContext, subject, clock, observers });
    const isResumed = begun !== undefined;
    const deadlineAt = (isResumed ? clock.now() : tracker.startedAt) + requestTimeoutMs;
    return {
      tracker,
      identity,
      authenticated: given,
      isResumed,
      clock,
      deniedFields: new DeniedFields(),
      transport,
      byGet,
      deadlineAt,
      signal,
      shards,
      spaces,
      store: openStore(identity, { deadlineAt, signal, observer: tracker, groupBudget: new GroupBudget() }),
      readModes: new Map(),
      leadership,
      idempotencyKeys: new IdempotencyKeys(idempotencyKey),
      transaction: null,
    };
  };
}
