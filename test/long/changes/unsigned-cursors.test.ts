// @module-tag tarantool-2: both versions must pass this test.
import { expect, onTestFinished, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { buildOlderVersion, startOlderGateway } from '../../support/processes/older-gateway.js';

const notes = { fields: [{ name: 'id', type: 'unsigned' }] };

async function connect(cluster: TestCluster): Promise<Caller> {
  const gateway = await startWithTokens(cluster);
  onTestFinished(() => gateway.stop());
  return gateway.as({ sub: 'bob' });
}

function readFirstEvent(caller: Caller, after: string): Promise<unknown> {
  const subscription = caller.subscribe(`subscription { noteChanged(after: "${after}") { id } }`);
  onTestFinished(() => subscription.stop());
  return waitFor('the first event', () => subscription.events[0] ?? null);
}

test(
  'a cursor of version 0.10.0 resumes in the days after the upgrade',
  needs('the Git history'),
  async () => {
    const cluster = await TestCluster.prepare({ names: ['a1'], adjust: withSettings({ spaces: { notes } }) });
    onTestFinished(() => cluster.stop());
    cluster.setApplication(extractOlderApplication('0.10.0', cluster.directory));
    await cluster.restart('a1');
    const older = await startOlderGateway(cluster, await buildOlderVersion('0.10.0'));
    onTestFinished(() => older.stop());
    const bobBefore = await older.as({ sub: 'bob' });
    const unsigned = await waitFor('changes are recorded', async () => {
      const { data } = await bobBefore.post<{ notes?: { changesCursor: string } }>(
        '{ notes { changesCursor } }',
      );
      return data?.notes?.changesCursor ?? null;
    });
    expect(await bobBefore.codesOf('mutation { addNote(input: { id: 1 }) { bookmark } }')).toEqual([]);

    await cluster.kill('a1', 'SIGTERM');
    cluster.setApplication(bundledApplicationDir);
    await cluster.restart('a1');
    const hasKey = "return require('records.changes.cursor_key').get() ~= nil";
    await waitFor('the leader has a key', async () => (await cluster.evaluate('a1', hasKey)) === true);
    expect(await readFirstEvent(await connect(cluster), unsigned)).toEqual({ id: '1' });

    await cluster.evaluate('a1', "box.space._schema:update('records_cursor_key', {{'-', 3, 8 * 86400}})");
    expect(await readFirstEvent(await connect(cluster), unsigned)).toBe('CURSOR_EXPIRED');
  },
);
