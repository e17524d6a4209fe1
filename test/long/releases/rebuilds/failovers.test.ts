import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { WallClocks } from '../../../../tools/testkit/wall-clocks.js';
import { needs } from '../../../support/needs.js';
import { patience } from '../project.js';
import { books, rowCount, useRebuiltProject } from './rebuilt-project.js';

/** Adds a value to the first row of the copy alone, which a new copy would lack. */
const markCopy = `box.space['records.rebuild']:update(1, {{'=', 'code', 'marked'}})`;
const isMarked = `return box.space.books:get(1).code == 'marked'`;

/** Rolls the first swap back, and then changes a row. */
const failFirstSwap = `
  local leadership = require('replicaset.leadership')
  local commit = leadership.commit
  function leadership.commit(...)
    if box.space.books.index.pages == nil or box.space.books:get(1).pages == 77777 then return commit(...) end
    box.rollback()
    box.space.books:update(1, {{'=', 'pages', 77777}})
    box.error(box.error.SYNC_QUORUM_TIMEOUT)
  end`;

describe('a rebuild on one node', needs('Tarantool 3'), () => {
  const { beginRelease, cluster, lua } = useRebuiltProject({ names: ['a1'] });

  test('starts over after a leader that has not mirrored its writes', async () => {
    const { complete } = await beginRelease(books({ pages: { index: true } }));
    await lua(markCopy);
    await lua(`box.space['records.rebuild_state']:update(1, {{'-', '[2].term', 2}})`);
    await complete();
    expect(await lua(isMarked)).toBe(false);
  });

  test('continues after a restart', async () => {
    const { complete } = await beginRelease(books({ title: { index: true } }));
    await lua(markCopy);
    await cluster().kill('a1');
    await cluster().restart('a1');
    await cluster().waitForLeader();
    await complete();
    expect(await lua(isMarked)).toBe(true);
  });
});

describe('a rebuild on three nodes', needs('Tarantool 3'), () => {
  const { beginRelease, cluster } = useRebuiltProject({});

  test('is repeated if its swap is rolled back', async () => {
    const { complete } = await beginRelease(books({ pages: { index: true } }));
    for (const name of cluster().names) await cluster().evaluate(name, failFirstSwap);
    await complete();
    for (const name of cluster().names) {
      const hasIndex = () => cluster().evaluate(name, 'return box.space.books.index.pages:count(77777) == 1');
      await waitFor(`${name} has the write that followed the rollback`, hasIndex, patience);
    }
  });
});

describe('a rebuild on nodes with wrong clocks', needs('Tarantool 3', 'faketime'), () => {
  const { beginRelease, cluster, lua, readRows, send } = useRebuiltProject({ hasOwnClocks: true });

  async function setLeaderClock(aheadSeconds: number): Promise<void> {
    new WallClocks(cluster().directory).set(await cluster().waitForLeader(), aheadSeconds);
    await waitFor('the clock has stepped', async () => {
      const leadSeconds = Number(await lua(`return require('clock').time()`)) - Date.now() / 1000;
      return Math.abs(leadSeconds - aheadSeconds) < 60;
    });
  }

  test.each([
    { field: 'title', aheadSeconds: 86_400 },
    { field: 'pages', aheadSeconds: -86_400 },
  ])('continues if the clock of the leader steps by $aheadSeconds s', async ({ field, aheadSeconds }) => {
    const { complete } = await beginRelease(books({ [field]: { index: true } }));
    await setLeaderClock(aheadSeconds);
    await send(`mutation { updateBook(input: { id: 1, code: "${field}" }) { bookmark } }`);
    const rows = await readRows();
    await complete();
    expect(await readRows()).toBe(rows);
    expect(await lua('return box.space.books.index[...]:len()', field)).toBe(rowCount);
  });
});
