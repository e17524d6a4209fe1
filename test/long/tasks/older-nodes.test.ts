import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { TaskProbe } from '../../support/task-probe.js';
import { countPaidAccounts, eachOperations, operations, spaces } from './project.js';

test(
  'a leader of 0.5.0 refuses tasks, one of 0.6.0 refuses each, and both keep the stored ones for a newer leader',
  needs('the Git history'),
  async () => {
    const cluster = await TestCluster.start({ names: ['n1'], adjust: withSettings({ spaces }) });
    onTestFinished(() => cluster.stop());
    async function restartWith(application: string): Promise<void> {
      await cluster.kill('n1', 'SIGTERM');
      cluster.setApplication(application);
      await cluster.restart('n1');
      await cluster.waitForLeader();
    }

    await writeOperations(cluster.definition.path, operations + eachOperations);
    const gateway = await startGateway(cluster);
    onTestFinished(() => gateway.stop());
    const probe = TaskProbe.install();
    probe.behave = () => Promise.reject(new Error('Not yet'));
    await gateway.ask('mutation { askForDeposits(account: 1, count: 1) }');
    await cluster.evaluate('n1', `require('records.tasks.pause').begin()`);
    await gateway.ask('mutation { askToPayAll(reads: false) }');

    await restartWith(extractOlderApplication('0.6.0', cluster.directory));
    await expect(gateway.ask('mutation { askToPayAll(reads: false) }')).rejects.toMatchObject({
      codes: ['NODE_OUTDATED'],
    });
    await cluster.evaluate('n1', `require('records.tasks.pause').finish()`);
    const hasFailed = `return box.space['records.tasks'].index.queue:min('payAll').failure ~= nil`;
    await waitFor('the gateway has given the task back', () => cluster.evaluate('n1', hasFailed));
    expect(probe.listCalls('payAll')).toEqual([]);

    await restartWith(extractOlderApplication('0.5.0', cluster.directory));
    probe.behave = () => {};
    await expect(
      gateway.ask('mutation { askForDeposits(account: 1, count: 1, note: 1) }'),
    ).rejects.toMatchObject({
      codes: ['NODE_OUTDATED'],
    });
    await gateway.ask('mutation { addNote(input: { id: 1, text: "older" }) { bookmark } }');

    await restartWith(bundledApplicationDir);
    const isDeposited = () => cluster.evaluate('n1', 'return box.space.accounts:get(1).balance == 1001');
    await waitFor('the stored task has run', isDeposited, { timeoutMs: 60_000 });
    await probe.waitForCalls('onNote', 1);
    expect(await gateway.ask(countPaidAccounts(1))).toEqual({ accounts: { totalCount: 30 } });
  },
);
