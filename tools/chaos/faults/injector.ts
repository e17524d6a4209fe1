import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import {
  aTenthOfTheTime,
  type Cure,
  delayLogWrites,
  halfOfTheTime,
  hungDiskMs,
  throttle,
} from '../../testkit/sickness.js';
import { waitFor } from '../../testkit/wait-for.js';
import { checkReplication } from '../checks/check-view.js';
import type { BurstFaults } from './burst-faults.js';
import type { TargetCluster } from './running-cluster.js';
import type { End, PlannedFault, Role } from './schedule.js';

/** A fault as it was injected. Times are monotonic milliseconds. */
export interface InjectedFault {
  readonly planned: PlannedFault;
  /** Such as `instance002`, or `gateway - instance001`. */
  readonly target: string;
  readonly leader: string;
  readonly injectedAt: number;
  /** When another leader was writable, if that was awaited. */
  reelectedAt: number | null;
  recoveredAt: number | null;
  /** When the gateway first had another leader, if that was before the recovery. */
  replacedAt: number | null;
  /** True if all nodes were healthy and replicated when the fault began. */
  readonly wasHealthy: boolean;
}

/** Tarantool gives its triggers three seconds. */
const stopTimeoutMs = 8_000;
const leaderTimeoutMs = 3_000;
/** Several attempts to join, and the time for which a node counts as sick after its recovery. */
const healthTimeoutMs = 30_000;

/** Lua: blocks a node for 0.2 s. */
const stallChunk = `
  local clock = require('clock')
  local ends_at = clock.monotonic() + 0.2
  repeat until clock.monotonic() > ends_at`;

/** Injects faults into a cluster, one after another. */
export class Injector {
  readonly #cluster: TargetCluster;
  readonly #bursts: BurstFaults | null;
  readonly #injected: InjectedFault[] = [];
  #lastLeader = '';

  /** `bursts` is null if the run has no large writes. */
  constructor(cluster: TargetCluster, bursts: BurstFaults | null) {
    this.#cluster = cluster;
    this.#bursts = bursts;
  }

  get injected(): readonly InjectedFault[] {
    return this.#injected;
  }

  /** The leader, or the last one if none is elected in time. */
  async findLeader(): Promise<string> {
    const find = () => this.#cluster.leader();
    this.#lastLeader = await waitFor('a leader is elected', find, { timeoutMs: leaderTimeoutMs }).catch(
      () => this.#lastLeader,
    );
    return this.#lastLeader;
  }

  /** Resolves to false unless all nodes are healthy and replicate in time. */
  waitForHealth(): Promise<boolean> {
    const options = { timeoutMs: healthTimeoutMs };
    return waitFor('all nodes are healthy', () => this.checkHealth(), options).catch(() => false);
  }

  /** Resolves to true if all nodes are healthy and replicate. */
  async checkHealth(): Promise<boolean> {
    const statuses = await this.#cluster.truth();
    return (
      statuses.length === this.#cluster.names.length &&
      statuses.some(({ writable }) => writable) &&
      statuses.every((status) => checkReplication(status).length === 0 && !status.health?.sickness)
    );
  }

  /**
   * Applies a fault before it returns, and recovers from it when `during` has settled. Rejects if a process cannot be
   * controlled.
   */
  async inject(
    planned: PlannedFault,
    { leader, wasHealthy }: Pick<InjectedFault, 'leader' | 'wasHealthy'>,
    during: (fault: InjectedFault) => Promise<unknown>,
  ): Promise<InjectedFault> {
    const { target, apply, recover } = this.#prepare(planned, leader);
    const injectedAt = performance.now();
    const fault: InjectedFault = {
      planned,
      target,
      leader,
      injectedAt,
      reelectedAt: null,
      recoveredAt: null,
      replacedAt: null,
      wasHealthy,
    };
    this.#injected.push(fault);
    const applied = apply();
    try {
      await Promise.all([applied, during(fault)]);
    } finally {
      // A process can be started again only after the old one has exited.
      await applied.catch(() => undefined);
      await recover();
      fault.recoveredAt = performance.now();
    }
    return fault;
  }

  #prepare(fault: PlannedFault, leader: string): Plan {
    const cluster = this.#cluster;
    const node = fault.victim === null ? '' : this.#nodeOf(fault.victim, leader);
    const pairs = fault.link === null ? [] : this.#pairsOf(fault.link, leader);
    const target = fault.link === null ? node : pairs.map(([from, to]) => `${from} - ${to}`).join(', ');
    const each = (act: (from: string, to: string) => Promise<void> | void) => async () => {
      await Promise.all(pairs.map(async ([from, to]) => act(from, to)));
    };
    const heal = each((from, to) => cluster.links.heal(from, to));
    const burst = { leader, victim: node, frozenMs: fault.amount };
    switch (fault.kind) {
      case 'kill':
        return { target, apply: () => cluster.kill(node), recover: () => cluster.restart(node) };
      case 'stop':
        return { target, apply: () => this.#stop(node), recover: () => cluster.restart(node) };
      case 'freeze':
        return { target, apply: () => cluster.freeze(node), recover: async () => cluster.thaw(node) };
      case 'partition':
      case 'hide':
        return { target, apply: each((from, to) => cluster.links.partition(from, to)), recover: heal };
      case 'partition-oneway':
        return {
          target: target.replaceAll(' - ', ' -> '),
          apply: each((from, to) => cluster.links.partitionOneWay(from, to)),
          recover: heal,
        };
      case 'reset': {
        const drop = { containing: 'records.write', afterBytes: fault.amount };
        return {
          target,
          apply: each((from, to) => cluster.links.get(from, to).dropNextReply(drop)),
          recover: heal,
        };
      }
      case 'delay':
        return {
          target,
          apply: each((from, to) => cluster.links.delay(from, to, fault.amount)),
          recover: heal,
        };
      case 'killall':
        return {
          target: 'all',
          apply: async () => void (await Promise.all(cluster.names.map((name) => cluster.kill(name)))),
          recover: () => cluster.restart(...cluster.names),
        };
      case 'snapshot':
        return {
          target,
          apply: () => this.#snapshotInStall(node, fault.amount),
          recover: () => cluster.restart(node),
        };
      case 'hang-disk':
        return planSickness(target, () => delayLogWrites(cluster.process(node).pid, hungDiskMs));
      case 'slow-disk':
        return planSickness(target, () => delayLogWrites(cluster.process(node).pid, fault.amount));
      case 'throttle':
        return planSickness(target, () => throttle([cluster.process(node).pid], aTenthOfTheTime));
      case 'throttle-all': {
        const pids = cluster.names.map((name) => cluster.process(name).pid);
        return planSickness('all', () => throttle(pids, halfOfTheTime));
      }
      case 'join':
        return { target, apply: () => cluster.kill(node), recover: () => this.#join(node) };
      case 'reload':
        return { target, apply: () => this.#reload(node), recover: async () => {} };
      case 'down-frozen':
        return {
          target,
          apply: () => this.#getBursts().killOneAndFreezeOther(burst),
          recover: () => cluster.restart(node),
        };
      case 'burst-snapshot':
        return {
          target,
          apply: () => this.#getBursts().takeSnapshotAndKill(burst),
          recover: () => cluster.restart(node),
        };
      case 'burst-backup':
        return { target, apply: () => this.#getBursts().takeBackup(burst), recover: async () => {} };
      case 'burst-join':
        return {
          target,
          apply: () => cluster.kill(node),
          recover: () => this.#getBursts().disturbJoin(burst, this.#join(node)),
        };
      default:
        return fault.kind satisfies never;
    }
  }

  #getBursts(): BurstFaults {
    if (this.#bursts === null) throw new Error('This fault needs the large writes');
    return this.#bursts;
  }

  /** SIGTERM, and SIGKILL for a node that does not exit in time. */
  async #stop(node: string): Promise<void> {
    const overdue = setTimeout(() => void this.#cluster.kill(node), stopTimeoutMs);
    await this.#cluster.kill(node, 'SIGTERM').finally(() => clearTimeout(overdue));
  }

  /**
   * The node gets the request for the snapshot between writes, and starts them all at once. A row that the snapshot has lost is still
   * in the memory of the node, until that is killed.
   */
  async #snapshotInStall(node: string, requestAfterMs: number): Promise<void> {
    const stall = this.#cluster.evaluate(node, stallChunk);
    const snapshot = delay(requestAfterMs).then(() => this.#cluster.evaluate(node, 'box.snapshot()'));
    // After an earlier fault, the node can still be starting, or lack the quorum that a snapshot needs.
    await Promise.allSettled([stall, snapshot]);
    await this.#cluster.kill(node);
  }

  async #reload(node: string): Promise<void> {
    await this.#cluster.evaluate(node, "require('config'):reload()");
  }

  /** The next fault must wait for the copy: a node without data has forgotten the writes that it has acknowledged. */
  async #join(node: string): Promise<void> {
    const { logPath } = this.#cluster.process(node);
    const log = await readFile(logPath);
    await this.#cluster.wipe(node);
    // The checks read it at the end.
    await writeFile(logPath, log);
    await this.#cluster.restart(node);

    const hasJoined = async () => {
      await this.#cluster.repeatInterruptedJoin?.(node);
      return this.checkHealth();
    };
    await waitFor(`${node} has joined`, hasJoined, { timeoutMs: healthTimeoutMs });
  }

  #pairsOf([one, other]: readonly [End, End], leader: string): readonly (readonly [string, string])[] {
    const others = this.#namesOf(other, leader);
    const pairs = this.#namesOf(one, leader).flatMap((from) =>
      others.map((to): readonly [string, string] => [from, to]),
    );
    // `peers` are all nodes except the other end.
    return pairs.filter(([from, to]) => from !== to);
  }

  #namesOf(end: End, leader: string): readonly string[] {
    if (end === 'gateway') return [end];
    if (end === 'peers') return this.#cluster.names;
    if (end === 'followers') return this.#cluster.names.filter((name) => name !== leader);
    return [this.#nodeOf(end, leader)];
  }

  #nodeOf(role: Role, leader: string): string {
    const followers = this.#cluster.names.filter((name) => name !== leader).toSorted();
    return { leader, 'follower 1': followers[0], 'follower 2': followers[1] }[role] ?? leader;
  }
}

interface Plan {
  readonly target: string;
  readonly apply: () => Promise<void>;
  readonly recover: () => Promise<void>;
}

function planSickness(target: string, infect: () => Promise<Cure>): Plan {
  let cure: Cure | null = null;
  return {
    target,
    apply: async () => {
      cure = await infect();
    },
    recover: async () => cure?.(),
  };
}
