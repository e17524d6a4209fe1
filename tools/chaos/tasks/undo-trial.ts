import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { bundledProgram } from '../../testkit/bundled-program.js';
import { SeededRandom } from '../../testkit/random.js';
import type { Check } from '../checks/check.js';
import type { TrialOptions } from './task-project.js';

/*
 * Runs `employee-gateway undo` during the faults. Each round makes a chain of transfers, from each till to the next, which is too long for
 * one commit of the undo. Another writer keeps moving money among the first tills. The total must be 0 at every moment.
 */

const tillCount = 1_101;
/** The other writer uses only these tills, so that most of a chain can be undone. */
const busyTillCount = 50;
const writePauseMs = 200;
/** An interrupted command is repeated, as the manual says. */
const maxRunsPerRound = 3;
/** For the first undo, if the faults end before it has written. */
const finishTimeoutMs = 60_000;

export const tillSpaces = {
  tills: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'balance', type: 'integer' },
    ],
  },
};

const defineTransfer = `local recorder = require('records.changes.recorder')
local function transfer(subject, from, to, amount)
  local transaction = recorder.begin({subject, 'transfer'}, {txn_isolation = 'read-committed'})
  box.space.tills:update(from, {{'-', 'balance', amount}})
  box.space.tills:update(to, {{'+', 'balance', amount}})
  recorder.commit(transaction)
end
`;

const addTills = `box.begin()
for id = 1, ${tillCount} do box.space.tills:insert({id, 0}) end
require('replicaset.leadership').commit()`;

/** The transfers wait for their quorum together. Neighbors often have the same amount, so that their changes of a till cancel out. */
const makeChain = `${defineTransfer}
local subject, fibers = ..., {}
for from = 1, ${tillCount - 1} do
  fibers[from] = require('fiber').new(transfer, subject, from, from + 1, math.random(2))
  fibers[from]:set_joinable(true)
  if from % 100 == 0 then
    for index = from - 99, from do fibers[index]:join() end
  end
end`;

const makeTransfer = `${defineTransfer} transfer('other', ...)`;

const readTills = `local log = require('records.changes.log')
return {
  total = box.space.tills:pairs():map(function(row) return row[2] end):sum(),
  is_undone = log.index():pairs('tills', {iterator = 'REQ'}):take(2000):any(function(entry) return entry[9] == 'undo' end),
}`;
const tillsSchema = z.object({ total: z.number(), is_undone: z.boolean() });

export class UndoTrial {
  readonly #options: TrialOptions;
  readonly #ended = new AbortController();
  readonly #undoSeen = Promise.withResolvers<void>();
  /** The totals that were read after an undo had written. */
  readonly #totals: number[] = [];
  #loops: Promise<unknown> = Promise.resolve();
  #runCount = 0;

  constructor(options: TrialOptions) {
    this.#options = options;
  }

  async start(): Promise<void> {
    await this.#evaluate(addTills);
    this.#loops = Promise.all([this.#runRounds(), this.#writeAndRead()]);
    this.#options.releases.defer(() => this.#stop());
  }

  /** The faults of the nodes disturb the command enough. */
  disturbDuring<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  /** For a cluster that has recovered. */
  async finish(): Promise<readonly Check[]> {
    await Promise.race([this.#undoSeen.promise, delay(finishTimeoutMs, undefined, { ref: false })]);
    await this.#stop();
    await this.#readTotal();
    const problems = Array.from(
      new Set(this.#totals).difference(new Set([0])),
      (total) => `the tills had the total ${total}, not 0`,
    );
    const basis = `${this.#totals.length} totals beside ${this.#runCount} runs of undo`;
    return [{ name: 'undo', examined: this.#totals.length, basis, problems }];
  }

  async #stop(): Promise<void> {
    this.#ended.abort();
    await this.#loops;
  }

  async #evaluate(chunk: string, ...args: readonly unknown[]): Promise<unknown> {
    const { cluster } = this.#options;
    const leader = await cluster.leader();
    if (leader === null) throw new Error('There is no leader');
    return cluster.evaluate(leader, chunk, ...args);
  }

  async #runRounds(): Promise<void> {
    const { signal } = this.#ended;
    for (let round = 0; !signal.aborted; round += 1) {
      const subject = `chain-${round}`;
      const since = new Date().toISOString();
      // A fault can cut the chain short.
      await this.#evaluate(makeChain, subject).catch(() => delay(writePauseMs));
      for (let runs = 0; runs < maxRunsPerRound && !signal.aborted; runs += 1) {
        if (await this.#undo(['--subject', subject, '--since', since])) break;
      }
    }
  }

  /** Resolves to false if the command was interrupted. */
  #undo(selection: readonly string[]): Promise<boolean> {
    this.#runCount += 1;
    const env = { PATH: process.env['PATH'], CLUSTER_CONFIG: this.#options.cluster.gatewayDefinition.path };
    const options = { env, signal: this.#ended.signal, killSignal: 'SIGKILL' } as const;
    const args = [bundledProgram, 'undo', 'tills', ...selection, '--apply'];
    return new Promise((resolve) => {
      execFile(process.execPath, args, options, (_error, output) =>
        resolve(/Put back|Nothing to put back/.test(output)),
      );
    });
  }

  /** A call fails while there is no leader. */
  async #writeAndRead(): Promise<void> {
    const random = new SeededRandom(this.#options.seed);
    const drawTill = () => 1 + Math.floor(random.next() * busyTillCount);
    while (!this.#ended.signal.aborted) {
      await Promise.allSettled([this.#evaluate(makeTransfer, drawTill(), drawTill(), 1), this.#readTotal()]);
      await delay(writePauseMs);
    }
  }

  async #readTotal(): Promise<void> {
    const { total, is_undone: isUndone } = tillsSchema.parse(await this.#evaluate(readTills));
    if (isUndone) this.#undoSeen.resolve();
    if (isUndone || this.#totals.length > 0) this.#totals.push(total);
  }
}
