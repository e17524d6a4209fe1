// @module-tag tarantool-2: both versions must pass this test.
import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import {
  readReleased,
  type RecordedChanges,
  releasedFile,
  withConfigOf,
} from '../../compatibility/releases.js';
import { node, startStage } from '../../compatibility/stage.js';
import { startWithTokens } from '../../support/callers.js';
import type { TestCluster } from '../../support/cluster.js';
import { findTestTarantool } from '../../support/tarantool.js';

/** The last release that did not sign its cursors. */
const version = '0.10.0';

/** Starts a gateway each time, because a gateway keeps the key for some seconds. */
async function readFirstEvent(cluster: TestCluster, after: string): Promise<unknown> {
  const gateway = await startWithTokens(cluster);
  onTestFinished(() => gateway.stop());
  const caller = await gateway.as({ sub: 'bob' });
  const subscription = caller.subscribe(`subscription { employeeChanged(after: "${after}") { id } }`);
  onTestFinished(() => subscription.stop());
  return waitFor('the first event', () => subscription.events[0] ?? null);
}

test('a cursor from before the log had a key resumes only in the days after the key was created', async () => {
  const { engine } = await findTestTarantool();
  const stage = await startStage(withConfigOf(version, engine), {
    data: releasedFile(version, engine, 'data'),
  });
  onTestFinished(() => stage.stop());
  const { cluster } = stage;
  const { list, changes }: RecordedChanges = JSON.parse(readReleased(version, engine, 'changes.json'));
  const hasKey = "return require('records.changes.cursor_key').get() ~= nil";
  await waitFor('the leader has a key', async () => (await cluster.evaluate(node, hasKey)) === true);
  expect(await readFirstEvent(cluster, list.cursor)).toEqual({ id: changes[0]?.id });

  await cluster.evaluate(node, "box.space._schema:update('records_cursor_key', {{'-', 3, 8 * 86400}})");
  expect(await readFirstEvent(cluster, list.cursor)).toBe('CURSOR_EXPIRED');
});
