import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { needs } from '../../support/needs.js';
import {
  declareBooks,
  editConfig,
  optionalText,
  spacesPath,
} from '../../support/processes/edited-project.js';
import { Place } from '../../support/processes/place.js';

test(
  'start shows a rebuild for a file that was saved while it was stopped',
  needs('Tarantool 3'),
  async () => {
    const place = await Place.create();
    onTestFinished(() => place.leave());
    await declareBooks(place);
    const firstRun = place.start();
    await firstRun.waitForOutput(/Ctrl-C stops everything/);
    await place.query('mutation { addBook(input: { title: "Ulysses" }) { bookmark } }');
    firstRun.signal('SIGINT');
    await firstRun.exit();
    expect(firstRun.output).not.toContain('Preparing the nodes');

    const directory = join(place.directory, 'rebuild');
    const latch = join(directory, 'latch');
    await mkdir(directory);
    await writeFile(latch, 'copying');
    await editConfig(place, (config) => {
      config.set('app', { file: join(packageRoot, 'tools/testkit/hold-rebuild.lua'), cfg: { directory } });
      config.setIn([...spacesPath.slice(0, -1), 'rebuild_min_rows'], 1);
      config.addIn([...spacesPath, 'books', 'fields'], optionalText('rack'));
    });
    const secondRun = place.start();
    await secondRun.waitForOutput(
      /unique key or reference wait\nPreparing the nodes: rebuilding books: 50 %/,
    );
    await place.run(['check']).waitForOutput(/ok +rebuild .* 50 %/);
    await place.run(['wait']).waitForOutput(/is still changing its spaces/);
    const release = place.run(['release']);
    await release.waitForOutput(/Preparing the nodes \.\.\. \d+ s, rebuilding books: 50 %/);

    await rm(latch);

    expect(await release.exit()).toBe(0);
    await secondRun.waitForOutput(/Preparing the nodes: done/);
    expect(await place.query('{ books(orderBy: { field: RACK }) { totalCount } }')).toEqual({
      books: { totalCount: 2 },
    });
  },
);
