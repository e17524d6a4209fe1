import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { NodeProcess } from '../../../src/local/node-process.js';
import { type ArchiveSite, startArchive } from '../../testkit/archive/commands.js';
import type { SeededRandom } from '../../testkit/random.js';
import { waitFor } from '../../testkit/wait-for.js';

/** Short enough for a kill in a run of ten seconds. The longer lives see a fault from its beginning to its end. */
const lifeMs = { min: 2_000, max: 9_000, maxAfterFirst: 25_000 };
const maxDowntimeMs = 3_000;
/** Several attempts of the command to reach the nodes. */
const refusalTimeoutMs = 30_000;

/** The command `archive`, which is killed with SIGKILL and started again now and then. */
export class KilledArchive {
  readonly #site: ArchiveSite;
  readonly #exits: string[] = [];
  #process: NodeProcess;
  #kills = 0;

  constructor(site: ArchiveSite, process: NodeProcess) {
    this.#site = site;
    this.#process = process;
  }

  get kills(): number {
    return this.#kills;
  }

  /** Exits that were not requested, in words. */
  get exits(): readonly string[] {
    return this.#exits;
  }

  /** Resolves after the signal, when the command has been started for the last time. Even the shortest run gets one kill. */
  async killRepeatedly(random: SeededRandom, signal: AbortSignal): Promise<void> {
    // A delay rejects only at the signal.
    const pause = (ms: number) => delay(ms, undefined, { signal }).catch(() => {});
    for (let maxLifeMs = lifeMs.max; !signal.aborted; maxLifeMs = lifeMs.maxAfterFirst) {
      await Promise.race([pause(random.between(lifeMs.min, maxLifeMs)), this.#process.exited]);
      if (this.#process.hasExited()) {
        this.#exits.push(await this.#describeExit());
      } else {
        if (signal.aborted && this.#kills > 0) return;
        await this.stop();
        this.#kills += 1;
      }
      await pause(random.between(0, maxDowntimeMs));
      this.#process = await startArchive(this.#site);
    }
  }

  /** Resolves to null if the command exits with 1 because the nodes are another cluster. Otherwise resolves to the problem. */
  async waitForRefusal(): Promise<string | null> {
    const { hasExited, exited, lastLogLines } = this.#process;
    await waitFor('the archive exits', hasExited, { timeoutMs: refusalTimeoutMs }).catch(() => {});
    if (!hasExited()) return `the archive keeps running beside the restored cluster: ${await lastLogLines()}`;

    const { code } = await exited;
    const isRefusal = code === 1 && (await lastLogLines()).includes('is the archive of another cluster');
    return isRefusal ? null : this.#describeExit();
  }

  /** Resolves to the lines that report a gap, from all starts of the command. */
  async readGaps(): Promise<readonly string[]> {
    const output = await readFile(this.#process.logPath, 'utf8');
    return output.split('\n').filter((line) => line.includes('Gap:'));
  }

  /** Kills the command. Idempotent. */
  async stop(): Promise<void> {
    this.#process.signal('SIGKILL');
    await this.#process.exited;
  }

  async #describeExit(): Promise<string> {
    const { code, signal } = await this.#process.exited;
    return `the archive has ended with ${signal ?? code}: ${await this.#process.lastLogLines()}`;
  }
}
