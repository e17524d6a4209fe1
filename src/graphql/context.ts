import { AccessPolicy, type AccessSource } from '../auth/access-policy.js';
import type { Identity } from '../auth/identity.js';
import { listProjectPermissions } from '../auth/permission-names.js';
import type { Clock } from '../base/clock.js';
import { createLeadershipFeed } from '../leadership/feed.js';
import type { LeadershipContext } from '../leadership/leadership.resolver.js';
import type { OperationObserver, TraceContext } from '../observability/operation-observer.js';
import { createShiftKeeper } from '../replicaset/shift-keeper.js';
import { Contention } from '../extensions/contention/contention.js';
import { createFormerPermissions, createRulePermissions } from '../records/model/permissions.js';
import { IdempotencyKeys } from '../records/query/idempotency-keys.js';
import type { KeyRetention } from './client-retries.js';
import { GroupBudget } from '../records/store/group-budget.js';
import { createStores } from '../records/store/store.js';
import type { CancelSignal } from '../replicaset/replica-set.js';
import { createBucketRouter } from '../shards/bucket-router.js';
import { getCommonFailedKeys, getFirstShard, type Shards } from '../shards/shards.js';
import { TaskQueue } from '../tasks/queue.js';
import type { TrackedTaskContext } from '../tasks/tracked/schema.js';
import { TrackedTasks } from '../tasks/tracked/tracked-tasks.js';
import { DeniedFields, type FieldAuthContext } from './authorization/field-authorization.js';
import { OperationTracker } from './operation-tracker.js';
import type { TransportInfo } from './transport.js';

/** The context of resolvers: one per operation. */
export interface GatewayContext
  extends TrackedTaskContext, LeadershipContext, FieldAuthContext, TransportInfo {
  readonly tracker: OperationTracker;
  readonly shards: Shards;
  /** The identity as the authenticator has made it. `identity` also has the permissions that `createIdentityExtender` derives. */
  readonly authenticated: Identity;
  /** True for a subscription that began under an earlier schema, and continues under this schema. */
  readonly isResumed: boolean;
  readonly queuedMs: number;
}

/** What a transport knows of an operation before it is parsed. */
export interface OperationSource extends TransportInfo {
  readonly requestId: string;
  /** Headers that can name a trace; null on transports without headers. */
  readonly traceContext?: TraceContext | null;
  /** The value of the header `Idempotency-Key`. */
  readonly idempotencyKey: string | null;
  /** When the request has arrived, on the monotonic clock. The default is now. */
  readonly receivedAt?: number;
  /** Aborted when the client disconnects. */
  readonly signal: CancelSignal;
  readonly identity: Identity;
  /** The tracker of a subscription that began under an earlier schema. Absent for a new operation. */
  readonly tracker?: OperationTracker;
}

export interface ContextOptions extends AccessSource, KeyRetention {
  readonly shards: Shards;
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
  readonly observers?: readonly OperationObserver[];
}

/**
 * Creates a function that adds derived permissions to an identity. For the same identity, it returns the same object.
 * - `access` of config.yaml grants permissions to visitors, users and roles.
 * - A permission for a renamed space also counts under the other name of that space.
 * - An identity with token claims gets a pseudo-permission for each row-level rule that can match rows for it.
 */
export function createIdentityExtender({
  spaces,
  access = null,
}: AccessSource): (identity: Identity) => Identity {
  const areSpacesPlain = spaces.every(({ rules, renamedFrom }) => rules.size === 0 && renamedFrom === null);
  if (areSpacesPlain && access === null) return (identity) => identity;

  const policy = new AccessPolicy({ spaces, access });
  const addRulePermissions = createRulePermissions(spaces);
  const addFormerNamePermissions = createFormerPermissions(spaces);
  const cache = new WeakMap<Identity, Identity>();

  return (identity) => {
    const cached = cache.get(identity);
    if (cached !== undefined) return cached;

    const withAccess = policy.apply(identity);
    let permissions = addFormerNamePermissions(withAccess.permissions);
    if (withAccess.claims !== null) permissions = addRulePermissions(permissions);

    const extended = { ...withAccess, permissions };
    cache.set(identity, extended);
    return extended;
  };
}

/**
 * Creates the function that builds the context of each operation. `isReplaced` resolves to true once the gateway
 * serves a newer declaration of the spaces than `options.spaces`.
 */
export function createContextFactory(
  options: ContextOptions,
  isReplaced: () => Promise<boolean>,
): (source: OperationSource) => GatewayContext {
  const { spaces, shards, clock, requestTimeoutMs, observers = [] } = options;
  const router = createBucketRouter(shards, clock);
  // Without sharding, `router` is null, and the only shard is the home shard.
  const home = router?.home ?? getFirstShard(shards).replicaSet;
  const openStore = createStores(
    { spaces, router, clock, isSelectOnly: shards.isSelectOnly, home },
    { permissions: listProjectPermissions(options), isReplaced },
  );
  const leadership = createLeadershipFeed(shards, clock);
  const extendIdentity = createIdentityExtender(options);
  const shiftKeeper = createShiftKeeper(() => getFirstShard(shards).replicaSet, clock);
  const contention = new Contention(getCommonFailedKeys(shards), shiftKeeper);
  const trackedTasks = new TrackedTasks(new TaskQueue(shards, clock, router), clock);

  // This function runs for every operation, so it avoids object spreads, which V8 does not optimize.
  return (source) => {
    const { requestId, idempotencyKey, signal, transport, byGet, receivedAt, traceContext = null } = source;
    const identity = extendIdentity(source.identity);
    const { subject } = identity;
    const tracker =
      source.tracker ??
      new OperationTracker({ requestId, transport, traceContext, receivedAt, subject, clock, observers });

    const isResumed = source.tracker !== undefined;
    // A resumed subscription can have begun longer ago than the timeout, so its deadline counts from now.
    const timeoutStartsAt = isResumed ? clock.now() : tracker.startedAt;
    const deadlineAt = timeoutStartsAt + requestTimeoutMs;

    return {
      tracker,
      identity,
      authenticated: source.identity,
      isResumed,
      queuedMs: tracker.queuedMs,
      clock,
      contention,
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
      trackedTasks,
      idempotencyKeys: new IdempotencyKeys(idempotencyKey),
      transaction: null,
    };
  };
}
