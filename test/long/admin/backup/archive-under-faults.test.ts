import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { evaluateInArchive, startArchive, waitUntilArchived } from '../../../support/archives.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { waitForLinks } from '../../../support/replication.js';
import { findTestTarantool } from '../../../support/tarantool.js';

/* docs/archive.md: each moment of a run with faults is restored exactly, and the loss of all nodes loses next to nothing. */

const isTarantool2 = (await findTestTarantool()).engine === 'tarantool2';
const id = { name: 'id', type: 'unsigned' };
const spaces = {
  accounts: {
    fields: [id, { name: 'balance', type: 'integer' }],
    rows: [
      [1, 0],
      [2, 0],
    ],
  },
  transfers: { fields: [id, { name: 'number', type: 'unsigned' }] },
};
const transferMutation = (number: number) => `mutation @transaction {
  from: updateAccount(input: { id: 1, increment: { balance: -1 } }) { __typename }
  to: updateAccount(input: { id: 2, increment: { balance: 1 } }) { __typename }
  addTransfer(input: { number: ${number} }) { __typename }
}`;
const readState = `{
  balances = {box.space.accounts:get(1)[2], box.space.accounts:get(2)[2]},
  numbers = box.space.transfers:pairs():map(function(row) return row[2] end):totable(),
}`;
const stateSchema = z.object({ balances: z.array(z.number()), numbers: z.array(z.number()) });

interface Transfer {
  readonly number: number;
  readonly beganAt: number;
  acknowledgedAt: number;
}

/** Sends transfers from four clients. A client ends at its first error. */
function startTransfers(gateway: TestGateway) {
  const transfers: Transfer[] = [];
  async function runClient(): Promise<never> {
    for (;;) {
      const transfer = { number: transfers.length, beganAt: Date.now(), acknowledgedAt: Infinity };
      transfers.push(transfer);
      await gateway.ask(transferMutation(transfer.number));
      transfer.acknowledgedAt = Date.now();
    }
  }
  const ended = Promise.allSettled(Array.from({ length: 4 }, runClient));

  async function waitForMore(): Promise<void> {
    const wanted = transfers.length + 100;
    await waitFor('transfers go on', () => transfers.length >= wanted, { timeoutMs: 30_000 });
  }
  return { transfers, ended, waitForMore };
}

/** Lists the transfers that a state of `timeMs` lacks, and those that it must not have. */
function findWrongTransfers(transfers: readonly Transfer[], numbers: readonly number[], timeMs: number) {
  const restored = new Set(numbers);
  return {
    missing: transfers.filter(
      ({ number, acknowledgedAt }) => acknowledgedAt <= timeMs && !restored.has(number),
    ),
    tooNew: transfers.filter(({ number, beganAt }) => beganAt > timeMs && restored.has(number)),
  };
}

test.skipIf(isTarantool2)(
  'an archive restores 20 random moments of a run with faults, and then the destroyed cluster',
  async ({ annotate }) => {
    const cluster = await TestCluster.start({ adjust: withSettings({ spaces }) });
    onTestFinished(() => cluster.stop());
    const gateway = await startGateway(cluster, { RATE_LIMIT: '0' });
    onTestFinished(() => gateway.stop());
    const folder = join(cluster.directory, 'archive');
    const load = startTransfers(gateway);

    const firstRun = startArchive(cluster, folder);
    const [, baseTime = ''] = await firstRun.waitForOutput(/New base of (\S+)/, 60_000);

    const killedLeader = await cluster.waitForLeader();
    await cluster.kill(killedLeader);
    await load.waitForMore();
    await cluster.restart(killedLeader);
    await waitForLinks(cluster);

    firstRun.signal('SIGKILL');
    await firstRun.exit();
    await load.waitForMore();
    const secondRun = startArchive(cluster, folder);
    await secondRun.waitForOutput(/Continuing the log/);
    await waitUntilArchived(cluster);

    const frozenLeader = await cluster.waitForLeader();
    await cluster.freeze(frozenLeader);
    await load.waitForMore();
    cluster.thaw(frozenLeader);
    await load.waitForMore();
    const endOfFaults = Date.now();
    await waitUntilArchived(cluster);

    await cluster.killAll();
    for (const name of cluster.names) await cluster.wipe(name);
    await load.ended;

    for (const timeMs of fc.sample(
      fc.noBias(fc.integer({ min: Date.parse(baseTime), max: endOfFaults })),
      20,
    )) {
      const state = await evaluateInArchive(cluster, { folder, moment: { kind: 'time', timeMs } }, readState);
      const { balances, numbers } = stateSchema.parse(state);
      expect(findWrongTransfers(load.transfers, numbers, timeMs)).toEqual({ missing: [], tooNew: [] });
      expect(balances.map(Math.abs)).toEqual([numbers.length, numbers.length]);
    }

    await expectExit(commandFor(cluster, ['restore', folder]), 0);
    await cluster.restart(...cluster.names);
    await waitForLinks(cluster);
    const { numbers } = stateSchema.parse(
      await cluster.evaluate(await cluster.waitForLeader(), `return ${readState}`),
    );
    const { missing } = findWrongTransfers(load.transfers, numbers, Date.now());
    await annotate(
      `All nodes destroyed: ${missing.length} of ${load.transfers.length} transfers are missing`,
    );
    expect(missing.filter(({ acknowledgedAt }) => acknowledgedAt < endOfFaults)).toEqual([]);
    await gateway.ask(transferMutation(load.transfers.length));

    expect(await expectExit(secondRun, 1)).toContain('is the archive of another cluster');
    expect(secondRun.output).not.toContain('Gap');
  },
);
