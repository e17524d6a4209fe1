import type { AccessSource } from '../auth/access-policy.js';
import { listProjectPermissions } from '../auth/permission-names.js';
import type { Clock } from '../base/clock.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { encodeQueueLimits, type KindsRequest } from '../records/protocol/task-calls.js';
import { taskSubject } from '../records/query/history.js';
import type { StoreCaller } from '../records/store/access.js';
import { createStores } from '../records/store/store.js';
import { getFirstShard } from '../shards/shards.js';
import type { TaskQueue } from './queue.js';
import type { AttemptScope } from './task-call.js';

export interface TaskProject extends AccessSource {
  readonly tasks: readonly TaskKind[];
}

/** No rule applies to a task without a caller. */
const taskCaller: StoreCaller = { subject: taskSubject, permissions: { has: () => true }, claims: null };

/** The tasks of one version of a project, with all that their attempts need. */
export class ServedTasks implements AttemptScope {
  readonly kinds: readonly TaskKind[];
  readonly queue: TaskQueue;
  readonly spaces: TaskProject['spaces'];
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
  readonly openStore: AttemptScope['openStore'];
  readonly #loadedAt: number;

  constructor(
    project: TaskProject,
    { queue, clock, requestTimeoutMs }: Omit<AttemptScope, 'spaces' | 'openStore'>,
  ) {
    const { spaces } = project;
    const { router, shards } = queue;
    const home = router?.home ?? getFirstShard(shards).replicaSet;
    const storeOptions = { permissions: listProjectPermissions(project), isReplaced: async () => false };
    const openStore = createStores({ spaces, router, clock, home }, storeOptions);

    this.kinds = project.tasks;
    this.queue = queue;
    this.spaces = spaces;
    this.clock = clock;
    this.requestTimeoutMs = requestTimeoutMs;
    this.openStore = (operation, caller = taskCaller) => openStore(caller, operation);
    this.#loadedAt = clock.now();
  }

  /** Describes the kinds to a node. */
  buildKindsRequest(): KindsRequest {
    const ageMs = this.clock.now() - this.#loadedAt;
    const encodeTrigger = ({ space, kinds }: NonNullable<TaskKind['on']>) => ({
      on: { space: space.name, kinds: Object.fromEntries(kinds.map((kind) => [kind, true])), age_ms: ageMs },
    });
    const encodeKind = (kind: TaskKind) => ({
      name: kind.name,
      concurrency: kind.concurrency,
      retry_for_ms: kind.retryForMs,
      ...encodeQueueLimits(kind),
      ...(kind.each && { has_each: true }),
      ...(kind.on && encodeTrigger(kind.on)),
    });
    return { hash: this.spaces[0]?.declarationHash ?? null, kinds: this.kinds.map(encodeKind) };
  }
}
