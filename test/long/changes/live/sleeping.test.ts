import { expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';

/* A subscriber that has skipped a change sleeps. It must still end with the same error as one that reads every change. */

const notes = { fields: fieldsOf('id:unsigned text:string') };

test('a subscription with a filter ends when the nodes refuse its gateway', async () => {
  const cluster = await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces: { notes } }) });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);
  const gateway = await startWithTokens(cluster);
  onTestFinished(() => gateway.stop());
  const caller = await gateway.as({ sub: 'ann' });
  const { data } = await caller.post<{ notes: { changesCursor: string } }>('{ notes { changesCursor } }');

  function subscribe(filter: string): readonly unknown[] {
    const query = `subscription { noteChanged(after: "${data?.notes.changesCursor}", filter: ${filter}) { id } }`;
    const subscription = caller.subscribe(query);
    onTestFinished(() => subscription.stop());
    return subscription.events;
  }
  const [ofAll, filtered] = [subscribe('{}'), subscribe('{ text: { eq: "wanted" } }')];
  await cluster.evaluate('a1', `box.space.notes:insert({1, 'wanted'})`);
  await waitFor('the wanted note arrives', () => filtered.length === 1);
  await cluster.evaluate('a1', `box.space.notes:insert({2, 'skipped'})`);
  await waitFor('the skipped note arrives', () => ofAll.length === 2);

  // The gateway keeps its config.yaml, which has no rules.
  await cluster.reconfigure(
    withSettings({ spaces: { notes: { ...notes, read: { text: { claim: 'sub' } } } } }),
  );
  await cluster.storeDeclaration();
  const patience = { timeout: 30_000 };
  await expect.poll(() => ofAll.at(-1), patience).toBe('NODE_OUTDATED');
  await expect.poll(() => filtered, patience).toEqual([{ id: '1' }, 'NODE_OUTDATED']);
});
