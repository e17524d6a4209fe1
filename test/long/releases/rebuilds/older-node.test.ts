import { describe, expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../../src/node-setup/node-command.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { needs } from '../../../support/needs.js';
import { extractOlderApplication } from '../../../support/older-versions.js';
import { waitForLinks } from '../../../support/replication.js';
import { patience } from '../project.js';
import { books, useRebuiltProject } from './rebuilt-project.js';

/* Each test continues the one before. */

describe('a rebuild beside a node of version 0.7.0', needs('Tarantool 3', 'the Git history'), () => {
  const { beginRelease, cluster, command, lua, plan, readId, send } = useRebuiltProject({ isLarge: true });
  const indexed = books({ title: { index: true } });
  let older = '';

  async function restartWith(name: string, application: string): Promise<void> {
    await cluster().kill(name, 'SIGTERM');
    cluster().setApplication(application);
    await cluster().restart(name);
    await waitForLinks(cluster());
  }
  const downgrade = () => restartWith(older, extractOlderApplication('0.7.0', cluster().directory));
  const upgrade = () => restartWith(older, bundledApplicationDir);

  test('is not planned, and the plan says why', async () => {
    const leader = await cluster().waitForLeader();
    older = cluster().names.find((name) => name !== leader) ?? '';
    await downgrade();
    expect((await plan(indexed)).output).toContain('a node is older than version 0.8; upgrade it first');
  });

  test('loses no write if that node returns in the middle, and leads for a while', async () => {
    await plan(books());
    await upgrade();
    const { resume } = await beginRelease(indexed);
    const formerId = await readId();
    await downgrade();
    expect(await command(`transfer ${older}`)).toMatchObject({ code: 0 });
    await send('mutation { updateBook(input: { id: 1, title: "Not mirrored" }) { bookmark } }');
    expect(await readId()).toBe(formerId);
    await upgrade();

    await resume();
    expect(await command('release')).toMatchObject({ code: 0 });
    expect(await lua(`return box.space.books.index.title:count('Not mirrored')`)).toBe(1);
    const hasNoCopy = async () => (await readId('records.rebuild')) === false;
    await waitFor('no copy is left', hasNoCopy, patience);
  });
});
