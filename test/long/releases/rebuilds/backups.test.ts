import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { evaluateInArchive } from '../../../../tools/testkit/archive/read-restored.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../../support/archives.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { onLeader } from '../../../support/changes.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { patience } from '../project.js';
import { books, demandSnapshot, rowCount, useRebuiltProject } from './rebuilt-project.js';

describe('around a rebuild', needs('Tarantool 3'), () => {
  const { beginRelease, cluster, lua, send } = useRebuiltProject({ names: ['a1'] });
  const findFolder = (name: string) => join(cluster().directory, name);

  /** Resolves to a time at which the first book has this title. */
  async function archiveTitle(title: string): Promise<number> {
    await send(`mutation { updateBook(input: { id: 1, title: "${title}" }) { bookmark } }`);
    await waitUntilArchived(cluster());
    const timeMs = Date.now();
    await waitUntilArchived(cluster());
    return timeMs;
  }

  test('the archive restores each moment, and a backup from the middle gets the index', async () => {
    const spaces = books({ title: { index: true } });
    const archive = startArchive(cluster(), findFolder('archive'));
    await archive.waitForOutput(/New base/, 60_000);
    const before = await archiveTitle('before');
    const { complete } = await beginRelease(spaces);
    const during = await archiveTitle('during');
    await expectExit(commandFor(cluster(), ['backup', findFolder('backup')]), 0);
    await waitFor('a snapshot is due', () => lua(demandSnapshot), patience);
    await complete();
    const after = await archiveTitle('after');
    await stopArchive(archive);

    const state = '{box.space.books:get(1).title, box.space.books:len(), box.space.books.index.title ~= nil}';
    for (const [title, timeMs] of Object.entries({ before, during, after })) {
      const place = { folder: findFolder('archive'), moment: { kind: 'time', timeMs } } as const;
      expect(await evaluateInArchive(cluster(), place, state)).toEqual([title, rowCount, title === 'after']);
    }

    const adjust = withSettings({ spaces, rebuild_min_rows: 1 });
    const restored = await TestCluster.prepare({ names: ['c1'], adjust });
    onTestFinished(() => restored.stop());
    await expectExit(commandFor(restored, ['restore', findFolder('backup'), 'c1']), 0);
    await restored.restart('c1');
    await waitFor(
      'the index exists',
      () => onLeader(restored, 'return box.space.books.index.title ~= nil'),
      patience,
    );
    expect(await onLeader(restored, `return ${state}`)).toEqual(['during', rowCount, true]);
  });
});
