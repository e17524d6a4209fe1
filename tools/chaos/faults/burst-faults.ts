import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { startCommand, waitForSuccess } from '../../testkit/project-commands.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Check } from '../checks/check.js';

export interface BurstFault {
  readonly leader: string;
  readonly victim: string;
  /** For how long the followers are frozen once the burst is arriving. */
  readonly frozenMs: number;
}

/** A fault goes on after this time, even if the event that it wants to meet has not come. */
const meetingTimeoutMs = 5_000;

const readReceivedBytes = 'return box.stat.net().RECEIVED.total';
/** More than the other clients send while a gateway reads a burst. */
const firstBytesOfBurst = 2 ** 20;

/** Lua: sets the global `has_begun` when the next snapshot or join of this node opens its read view. */
const watchForCopy = `
  rawset(_G, 'has_begun', false)
  local fiber, newest = require('fiber'), require('clock').monotonic()
  fiber.create(function()
      repeat
          fiber.sleep(0.002)
          local views = box.read_view.list()
          has_begun = #views > 0 and views[#views].timestamp > newest
      until has_begun or fiber.clock() > newest + 60
  end)`;

/** The faults in which a burst of large writes waits for its quorum, and so fills the queues of the leader. */
export class BurstFaults {
  readonly #cluster: PrivateCluster;
  readonly #startBurst: () => Promise<void>;
  readonly #backupProblems: string[] = [];
  #backupCount = 0;

  constructor(cluster: PrivateCluster, startBurst: () => Promise<void>) {
    this.#cluster = cluster;
    this.#startBurst = startBurst;
  }

  /** The leader resigns with a full queue, and only it can be elected again. */
  async killOneAndFreezeOther(fault: BurstFault): Promise<void> {
    await this.#cluster.kill(fault.victim);
    await this.#holdBurst(fault);
  }

  /** A row that the snapshot has lost is still in the memory of the node, until that is killed. */
  async takeSnapshotAndKill(fault: BurstFault): Promise<void> {
    const { leader } = fault;
    await this.#holdBurst(fault, async () => {
      await this.#cluster.evaluate(leader, "require('fiber').create(pcall, box.snapshot)");
    });
    const hasEnded = () =>
      this.#cluster.evaluate(leader, 'return not box.info.gc().checkpoint_is_in_progress');
    await waitFor('the snapshot has ended', hasEnded, { timeoutMs: 30_000 });
    await this.#cluster.kill(leader);
  }

  /** A backup may fail because its leader has resigned. It is then repeated without a fault, as its message advises. */
  async takeBackup(fault: BurstFault): Promise<void> {
    this.#backupCount += 1;
    const disturb = async () => {
      await this.#meetCopy(fault.leader);
      await this.#holdBurst(fault);
    };
    let [problem] = await Promise.all([this.#runBackup(), disturb()]);
    if (problem?.includes('has failed or stopped leading') === true) {
      await this.#cluster.waitForLeader();
      problem = await this.#runBackup();
    }
    if (problem !== null) this.#backupProblems.push(`backup ${this.#backupCount}: ${problem}`);
  }

  /** Settles like `joining`, which has just started the victim. */
  async disturbJoin(fault: BurstFault, joining: Promise<void>): Promise<void> {
    await Promise.all([joining, this.#holdBurst(fault)]);
  }

  checkBackups(): Check {
    return {
      name: 'backups',
      examined: this.#backupCount,
      basis: `${this.#backupCount} verified backups during bursts`,
      problems: this.#backupProblems,
    };
  }

  /** Resolves to null if the command has written and verified a backup, and otherwise to its last output. */
  async #runBackup(): Promise<string | null> {
    const { definition, directory, tarantool } = this.#cluster;
    const folder = join(directory, 'backup');
    const project = { configPath: definition.path, signal: new AbortController().signal };
    try {
      const backup = await startCommand(project, ['backup', folder], {
        TARANTOOL: tarantool.path,
        TMPDIR: directory,
      });
      await waitForSuccess(backup, project.signal);
      return null;
    } catch (error) {
      return String(error);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  async #meetCopy(leader: string): Promise<void> {
    await this.#cluster.evaluate(leader, watchForCopy);
    const hasBegun = () => this.#cluster.evaluate(leader, 'return has_begun');
    await waitFor('a copy has begun', hasBegun, { timeoutMs: meetingTimeoutMs }).catch(() => {});
  }

  /** Starts a burst, and freezes the followers other than the victim when it arrives. Calls `beforeThaw` while they are still frozen. */
  async #holdBurst(
    { leader, victim, frozenMs }: BurstFault,
    beforeThaw?: () => Promise<void>,
  ): Promise<void> {
    const cluster = this.#cluster;
    const readBytes = async () => Number(await cluster.evaluate(leader, readReceivedBytes));
    await this.#startBurst();
    const formerBytes = await readBytes();
    const isArriving = async () => (await readBytes()) > formerBytes + firstBytesOfBurst;
    await waitFor('the burst is arriving', isArriving, { timeoutMs: meetingTimeoutMs }).catch(() => {});

    const followers = cluster.names.filter((name) => name !== leader && name !== victim);
    try {
      await Promise.all(followers.map((name) => cluster.freeze(name)));
      await delay(frozenMs * 0.8);
      await beforeThaw?.();
      await delay(frozenMs * 0.2);
    } finally {
      for (const name of followers) cluster.thaw(name);
    }
  }
}
