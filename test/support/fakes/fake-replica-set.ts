import type { Clock } from '../../../src/base/clock.js';
import { UnknownNodeError } from '../../../src/replicaset/errors.js';
import type {
  CancelSignal,
  ReplicaSetReadOptions,
  ReadTarget,
  ReplicaSet,
  ReplicaSetObserver,
  ReplicaSetAdmin,
  ReplicaSetRequestOptions,
} from '../../../src/replicaset/replica-set.js';
import type { LeadershipEvent, NodeView, ReplicaSetView } from '../../../src/replicaset/view.js';
import type { Shards } from '../../../src/shards/shards.js';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import type { NodeRequest } from '../../../src/tarantool/operations.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import { protocolVersion } from '../../../src/tarantool/protocol-version.js';
import { spaces } from '../spaces.js';
import type { BatchRead } from './fake-batches.js';
import { createFailedKeys } from './fake-failed-keys.js';
import { FakeRecords, type Row } from './fake-records.js';

export interface RecordedCall {
  readonly kind: 'read' | 'write';
  readonly request: NodeRequest;
  /** Empty unless the request is a batch. */
  readonly reads: readonly BatchRead[];
  readonly target: ReadTarget;
  readonly deadlineAt: number;
  readonly signal: CancelSignal | null;
}

const names = ['instance001', 'instance002', 'instance003'];

/** A replica set in memory: three nodes that hold the same rows, and a leader that tests elect and depose. */
export class FakeReplicaSet implements ReplicaSet, ReplicaSetObserver, ReplicaSetAdmin {
  records: FakeRecords;
  readonly calls: RecordedCall[] = [];
  readonly history: LeadershipEvent[] = [];
  readonly pendingRequests = 0;
  readonly failedKeys = createFailedKeys();
  view: ReplicaSetView;
  cutOffSince: number | null = null;
  /** Awaited before a call is carried out; what it throws is thrown to the caller. */
  beforeCall: (call: RecordedCall) => Promise<void> | void = () => undefined;
  /** Awaited before leadership is handed over; what it throws is thrown to the caller. */
  beforeTransfer: (to: string) => Promise<void> | void = () => undefined;
  readonly #clock: Clock;
  readonly #viewListeners = new Set<(view: ReplicaSetView) => void>();
  readonly #leadershipListeners = new Set<(event: LeadershipEvent) => void>();

  /** Holds these employees, or any other records. */
  constructor(clock: Clock, records: readonly Row[] | FakeRecords = []) {
    this.#clock = clock;
    this.records = records instanceof FakeRecords ? records : new FakeRecords(spaces, { employees: records });
    this.view = {
      state: 'led',
      term: 1,
      leader: 'instance001',
      previousLeader: null,
      quorum: 2,
      nodes: names.map((name, index) => this.#node(name, index, 'instance001')),
      observedAt: clock.date(),
    };
  }

  get employees(): { readonly rows: Map<number | string, Row> } {
    return this.records.space('employees');
  }

  get listenerCount(): number {
    return this.#viewListeners.size + this.#leadershipListeners.size;
  }

  get writes(): readonly RecordedCall[] {
    return this.calls.filter(({ kind }) => kind === 'write');
  }

  async read(
    request: NodeRequest,
    { target, deadlineAt, signal = null, onAnsweredBy = () => {} }: ReplicaSetReadOptions,
  ): Promise<Reply> {
    if (target.kind === 'node' && !names.includes(target.name)) {
      throw new UnknownNodeError(target.name, names);
    }
    const call = {
      kind: 'read',
      request,
      reads: Object(request).reads ?? [],
      target,
      deadlineAt,
      signal,
    } as const;
    const reply = await this.#call(call);
    onAnsweredBy(this.#answering(target));
    return reply;
  }

  #answering(target: ReadTarget): string {
    if (target.kind === 'node') return target.name;
    const isWanted = (name: string) => (name === this.view.leader) === (target.kind === 'leader');
    return names.find(isWanted) ?? '';
  }

  async write(request: NodeRequest, { deadlineAt, signal = null }: ReplicaSetRequestOptions): Promise<Reply> {
    const call: RecordedCall = {
      kind: 'write',
      request,
      reads: [],
      target: { kind: 'leader' },
      deadlineAt,
      signal,
    };
    return this.#call(call);
  }

  async transferLeadership(to: string): Promise<void> {
    await this.beforeTransfer(to);
    this.elect(to, { cause: 'transferred' });
  }

  onView(listener: (view: ReplicaSetView) => void): () => void {
    this.#viewListeners.add(listener);
    return () => this.#viewListeners.delete(listener);
  }

  onLeadership(listener: (event: LeadershipEvent) => void): () => void {
    this.#leadershipListeners.add(listener);
    return () => this.#leadershipListeners.delete(listener);
  }

  /** Replaces parts of the view, as a poll would. */
  observe(changes: Partial<ReplicaSetView>): void {
    this.view = { ...this.view, observedAt: this.#clock.date(), ...changes };
    for (const listener of this.#viewListeners) listener(this.view);
  }

  /** Replaces parts of what one node said last. */
  observeNode(
    name: string,
    changes: Partial<Omit<NodeView, 'status'>>,
    status: Partial<NodeStatus> = {},
  ): void {
    const nodes = this.view.nodes.map((node) =>
      node.name === name
        ? { ...node, ...changes, status: node.status === null ? null : { ...node.status, ...status } }
        : node,
    );
    this.observe({ nodes });
  }

  loseLeader(event: Pick<LeadershipEvent, 'cause' | 'unnoticedMs'> = {}): void {
    const { leader } = this.view;
    this.observe({ state: 'electing', leader: null, previousLeader: leader });
    this.#announce({ kind: 'LOST', leader: null, leaderlessMs: null, cause: 'died', ...event });
  }

  elect(name: string, event: Partial<Pick<LeadershipEvent, 'leaderlessMs' | 'cause' | 'reason'>> = {}): void {
    const { leaderlessMs = 10, reason } = event;
    const cause = event.cause ?? (reason === undefined ? 'died' : 'resigned');
    const previousLeader = this.view.leader ?? this.view.previousLeader;
    this.observe({ state: 'led', term: this.view.term + 1, leader: name, previousLeader });
    this.#announce({ kind: 'ELECTED', leader: name, leaderlessMs, cause, ...(reason && { reason }) });
  }

  /** Begins a detour to the leader through `via`, or ends it. */
  reachLeader(via?: string): void {
    const { leader } = this.view;
    this.observeNode(leader ?? '', { via });
    this.#announce({ kind: 'ELECTED', leader, leaderlessMs: 0, via });
  }

  #announce(event: Omit<LeadershipEvent, 'sequence' | 'term' | 'previousLeader' | 'at'>): void {
    const { term, previousLeader } = this.view;
    const complete: LeadershipEvent = {
      ...event,
      sequence: this.history.length + 1,
      term,
      previousLeader,
      at: this.#clock.date(),
    };
    this.history.push(complete);
    for (const listener of this.#leadershipListeners) listener(complete);
  }

  async #call(call: RecordedCall): Promise<Reply> {
    this.calls.push(call);
    await this.beforeCall(call);
    const request = Object(call.request);
    if (request.op === 'read_changes') return this.records.space(request.space).log.read(request);
    const reply = this.records.call(request, this.#clock.date().getTime());
    const logs: readonly string[] | undefined = request.logs;
    const ends = logs?.map((name) => this.records.space(name).log.position[0]);
    return ends === undefined ? reply : { ...reply, stamp: { first: ends, last: ends } };
  }

  #node(name: string, index: number, leader: string): NodeView {
    const isLeader = name === leader;
    return {
      name,
      uri: `127.0.0.1:${3301 + index}`,
      reach: 'reachable',
      problem: null,
      lastSeenAt: this.#clock.date(),
      clocksAhead: null,
      status: {
        name,
        instanceUuid: `uuid-${index}`,
        protocol: protocolVersion,
        bootId: `boot-${index}`,
        version: '3.3.0',
        uptimeSeconds: 60,
        pid: null,
        role: isLeader ? 'leader' : 'follower',
        term: 1,
        leader,
        writable: isLeader,
        readOnlyReason: isLeader ? null : 'election',
        lsn: 100,
        schemaVersion: 1,
        clocks: null,
        memory: null,
        replication: names
          .filter((peer) => peer !== name)
          .map((peer) => {
            const stream = { status: 'follow', lagSeconds: 0.001, idleSeconds: 0.2, message: null };
            return { peer, upstream: stream, downstream: stream };
          }),
      },
    };
  }
}

/** A replica set as the only shard of a config.yaml without `sharding`. */
export const unsharded = <R>(replicaSet: R): Shards<R> => ({
  bucketCount: null,
  all: [{ name: 'employees', replicaSet }],
  onChange: () => () => {},
});
