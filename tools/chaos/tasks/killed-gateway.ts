import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type NodeProcess, startNode } from '../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { bundledProgram } from '../../testkit/bundled-program.js';
import type { SeededRandom } from '../../testkit/random.js';

const lifeMs = { min: 3_000, max: 15_000 };
/** Longer than a lease, so that the gateway returns with results that are too late. */
const freezeMs = 13_000;
const freezeShare = 0.3;

interface GatewaySite {
  /** The folder with config.yaml and the operations. */
  readonly project: string;
  readonly port: number;
  readonly receiverUrl: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** A gateway in a process of its own, which is killed or frozen now and then. */
export class KilledGateway {
  readonly url: string;
  kills = 0;
  freezes = 0;
  readonly #site: GatewaySite;
  #process: NodeProcess | undefined;

  constructor(site: GatewaySite) {
    this.url = `http://127.0.0.1:${site.port}`;
    this.#site = site;
  }

  async start(): Promise<void> {
    const { project, port, receiverUrl, environment } = this.#site;
    const command = {
      name: 'task gateway',
      program: process.execPath,
      args: [bundledProgram, 'serve'],
      cwd: project,
      environment: {
        ...environment,
        PORT: String(port),
        CLUSTER_CONFIG: join(project, 'config.yaml'),
        RATE_LIMIT: '0',
        RECEIVER_URL: receiverUrl,
      },
      logPath: join(project, `gateway-${port}.log`),
    };
    this.#process = await startNode(command, await findParentDeathWrapper());
  }

  /** Resolves after the signal, with the gateway running. */
  async disturbRepeatedly(random: SeededRandom, signal: AbortSignal): Promise<void> {
    // A delay rejects only at the signal.
    const pause = (ms: number) => delay(ms, undefined, { signal }).catch(() => {});
    for (;;) {
      await pause(random.between(lifeMs.min, lifeMs.max));
      if (signal.aborted) return;

      if (random.next() < freezeShare) {
        this.freezes += 1;
        this.#process?.signal('SIGSTOP');
        await pause(freezeMs);
        this.#process?.signal('SIGCONT');
      } else {
        this.kills += 1;
        await this.stop();
        await this.start();
      }
    }
  }

  /** Kills the process. Idempotent. */
  async stop(): Promise<void> {
    this.#process?.signal('SIGKILL');
    await this.#process?.exited;
  }
}
