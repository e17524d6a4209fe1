import { getErrorMessage } from '../../../src/base/errors.js';
import {
  type ArchiveSite,
  getArchiveFolder,
  startArchive,
  waitForBase,
  waitUntilArchived,
} from '../../testkit/archive/commands.js';
import { evaluateInArchive } from '../../testkit/archive/read-restored.js';
import type { GraphQLClient } from '../../testkit/graphql-client.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { SeededRandom } from '../../testkit/random.js';
import {
  type LedgerHistory,
  type Transfer,
  checkMoment,
  checkWholeTransfers,
  findMissing,
} from '../checks/check-restores.js';
import { LedgerClients, ledgerExpression, storedLedgerSchema } from '../clients/ledger.js';
import type { Check } from '../checks/check.js';
import { type ClusterData, destroyNodes, readClusterData, restoreNodes } from './destruction.js';
import { KilledArchive } from './killed-archive.js';

const momentCount = 20;
/** The archive may be this far behind, so the loss of all nodes may lose the writes of this time. */
const maxLagMs = 1_000;
/** So many acknowledged transfers show that the cluster is under load. */
const transfersOfLoad = 20;

interface TrialOptions {
  readonly cluster: PrivateCluster;
  /** The client of a gateway whose requests the other checks do not count. */
  readonly client: GraphQLClient;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly releases: AsyncDisposableStack;
}

export interface ArchiveOutcome {
  readonly checks: readonly Check[];
  readonly transfers: readonly Transfer[];
  /** The acknowledged transfers that were lost with all nodes; null if the cluster was not restored. */
  readonly missingWrites: number | null;
}

interface TrialDeps extends Pick<TrialOptions, 'cluster' | 'seed'> {
  readonly site: ArchiveSite;
  readonly archive: KilledArchive;
  readonly clients: LedgerClients;
  readonly baseTimeMs: number;
}

/** What `--archive` adds to a run: an archive and transfers during the faults, and restores after them. */
export class ArchiveTrial {
  readonly #deps: TrialDeps;
  #faultsEndedAt = 0;

  private constructor(deps: TrialDeps) {
    this.#deps = deps;
  }

  /** Starts the transfers and the archive. Resolves when the archive has its first base. */
  static async start({ cluster, client, seed, signal, releases }: TrialOptions): Promise<ArchiveTrial> {
    const clients = new LedgerClients(client);
    clients.start();
    releases.defer(() => clients.stop());

    const site = {
      configPath: cluster.definition.path,
      directory: cluster.directory,
      tarantool: cluster.tarantool,
    };
    const process = await startArchive(site);
    const archive = new KilledArchive(site, process);
    releases.defer(() => archive.stop());
    const baseTimeMs = await waitForBase(process, signal);
    return new ArchiveTrial({ cluster, seed, site, archive, clients, baseTimeMs });
  }

  /** Kills the archive now and then, until `faults` settles. Settles as `faults` does. */
  async disturbDuring<T>(faults: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const killing = this.#deps.archive.killRepeatedly(new SeededRandom(this.#deps.seed), ended.signal);
    const [result] = await Promise.all([faults.finally(() => ended.abort()), killing]);
    this.#faultsEndedAt = Date.now();
    return result;
  }

  /** Destroys the nodes, restores them, and restores the random moments. All other clients must have stopped. */
  async finish(setPhase: (phase: string) => void): Promise<ArchiveOutcome> {
    const { cluster, archive } = this.#deps;
    const exits = [...archive.exits];
    setPhase('destroying and restoring all nodes');
    await waitUntilArchived(async (...call) =>
      cluster.evaluate(await cluster.waitForLeader(), ...call),
    ).catch((error: unknown) => exits.push(getErrorMessage(error)));
    const original = await readClusterData(cluster);
    const { check: restoreCheck, missingWrites } = await this.#destroyAndRestore(original);

    const wrongEnd = missingWrites === null ? null : await archive.waitForRefusal();
    const archiveCheck = {
      name: 'archive',
      examined: archive.kills,
      basis: `no gap and no exit across ${archive.kills} SIGKILLs; refuses the restored cluster`,
      problems: [...exits, ...(await archive.readGaps()), ...(wrongEnd === null ? [] : [wrongEnd])],
    };
    const history = { transfers: this.#deps.clients.transfers, committed: new Set(original.ledger.numbers) };
    const momentsCheck = await this.#checkMoments(history, setPhase);
    return {
      checks: [archiveCheck, momentsCheck, restoreCheck],
      transfers: history.transfers,
      missingWrites,
    };
  }

  async #destroyAndRestore(original: ClusterData): Promise<{ check: Check; missingWrites: number | null }> {
    const { cluster, site, clients } = this.#deps;
    const name = 'all nodes lost';
    try {
      await clients.waitForTransfers(transfersOfLoad);
      const destroyedAt = Date.now();
      await destroyNodes(cluster);
      const transfers = [...clients.transfers];
      await restoreNodes(cluster, site);
      await clients.waitForTransfers(transfersOfLoad);
      await clients.stop();

      const { ledger, digests } = await readClusterData(cluster);
      const missingWrites = findMissing(transfers, ledger, Infinity).length;
      const acknowledged = transfers.filter(({ acknowledgedAt }) => acknowledgedAt !== null).length;
      const problems = [
        ...findMissing(transfers, ledger, destroyedAt - maxLagMs).map(
          ({ number }) =>
            `transfer ${number} is missing, but was acknowledged over ${maxLagMs} ms before the loss`,
        ),
        ...checkWholeTransfers(ledger),
        ...Object.entries(original.digests)
          .filter(([space, digest]) => digests[space] !== digest)
          .map(([space, digest]) => `${space} had ${digest}, but is restored as ${digests[space]}`),
      ];
      const basis = `${missingWrites} of ${acknowledged} acknowledged transfers are missing after the restore; rows of ${Object.keys(digests).length} other spaces`;
      return { check: { name, examined: acknowledged, basis, problems }, missingWrites };
    } catch (error) {
      const check = {
        name,
        examined: 0,
        basis: 'restore and start of all nodes',
        problems: [getErrorMessage(error)],
      };
      return { check, missingWrites: null };
    }
  }

  async #checkMoments(history: LedgerHistory, setPhase: (phase: string) => void): Promise<Check> {
    const { site, seed, baseTimeMs } = this.#deps;
    const random = new SeededRandom(seed);
    const problems: string[] = [];
    let restoredTransfers = 0;
    for (let number = 1; number <= momentCount; number += 1) {
      setPhase(`restoring moment ${number} of ${momentCount}`);
      const timeMs = random.between(baseTimeMs, this.#faultsEndedAt);
      const wanted = { folder: getArchiveFolder(site), moment: { kind: 'time', timeMs } } as const;
      const found = await evaluateInArchive(site, wanted, ledgerExpression).then(
        (value) => {
          const ledger = storedLedgerSchema.parse(value);
          restoredTransfers += ledger.numbers.length;
          return checkMoment(history, ledger, timeMs);
        },
        (error: unknown) => [getErrorMessage(error)],
      );
      for (const problem of found) problems.push(`--at ${new Date(timeMs).toISOString()}: ${problem}`);
    }
    const seconds = Math.round((this.#faultsEndedAt - baseTimeMs) / 1_000);
    const basis = `${momentCount} restores to random moments of ${seconds} s, ${history.committed.size} transfers`;
    return { name: 'moments', examined: restoredTransfers, basis, problems };
  }
}
