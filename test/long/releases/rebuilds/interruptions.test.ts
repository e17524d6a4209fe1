import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { needs } from '../../../support/needs.js';
import { waitForLinks } from '../../../support/replication.js';
import { defineTime, past } from '../../expiry/project.js';
import { patience } from '../project.js';
import { books, resumeCopiers, rowCount, useRebuiltProject } from './rebuilt-project.js';

/** Leaves the node writable without a quorum, and notes the first transaction of the rebuild that fails. */
const loseQuorum = `
  local copier = require('records.rebuild.copier')
  local attempt = copier.attempt
  local former = {}
  for _, name in ipairs({'election_fencing_mode', 'replication_synchro_quorum', 'replication_synchro_timeout'}) do
    former[name] = box.cfg[name]
  end
  function copier.attempt(space_name, transaction)
    copier.attempt = attempt
    box.cfg({election_fencing_mode = 'off', replication_synchro_quorum = 2, replication_synchro_timeout = 0.05})
    return attempt(space_name, function()
      local _, err = pcall(transaction)
      box.cfg(former)
      rawset(_G, 'commit_error', err.name)
      error(err, 0)
    end)
  end`;

/** Holds the expiry after a turn of the scan that follows the clock, until the space has been swapped. The full scan is then due. */
const holdExpiry = `
  local scans = require('records.expiry.scans')
  local advance = scans.advance
  function scans.advance(scan, ...)
    local result = advance(scan, ...)
    if scan.from == nil then return result end
    scans.advance = advance
    local id = box.space.books.id
    local due_at = require('fiber').clock() + 1
    rawset(_G, 'is_expiry_held', true)
    while box.space.books.id == id or require('fiber').clock() < due_at do require('fiber').sleep(0.01) end
    return result
  end`;

const rename = (id: number, title: string) =>
  `mutation { updateBook(input: { id: ${id}, title: "${title}" }) { bookmark } }`;
const expiring = (keys = {}) => ({ books: { ...books(keys, 'until:datetime?').books, expires: 'until' } });

describe('a rebuild on three nodes', needs('Tarantool 3'), () => {
  const { beginRelease, cluster, lua, readId, readRows, send } = useRebuiltProject({});

  test('ends after a change of the leader, with the writes of both leaders on all nodes', async () => {
    const formerId = await readId();
    const { complete } = await beginRelease(books({ title: { index: true } }));
    await send(rename(1, 'Before the kill'));
    const killed = await cluster().waitForLeader();
    await cluster().kill(killed);
    await send(rename(2, 'After the kill'));
    await cluster().restart(killed);
    await waitForLinks(cluster());
    const rows = await readRows();

    await complete();

    expect(await readId()).not.toBe(formerId);
    expect(await readRows()).toBe(rows);
    const countTitles = `local index = box.space.books.index.title
      return index and {index:count('Before the kill'), index:count('After the kill'), index:len()} or false`;
    for (const name of cluster().names) {
      const counts = await waitFor(
        `${name} has the index`,
        () => cluster().evaluate(name, countTitles),
        patience,
      );
      expect(counts).toEqual([1, 1, rowCount]);
    }
    expect(await lua(`return box.space['records.rebuild'] == nil`)).toBe(true);
  });
});

describe('a rebuild on one node', needs('Tarantool 3'), () => {
  const { beginRelease, cluster, command, lua, readId, release } = useRebuiltProject({ names: ['a1'] });

  test('keeps its copy if a commit misses its quorum while the leader stays writable', async () => {
    const { complete } = await beginRelease(books({ title: { index: true } }));
    const copyId = await readId('records.rebuild');
    await lua(loseQuorum);
    await resumeCopiers(cluster());
    const error = await waitFor(
      'a commit has failed',
      () => lua(`return rawget(_G, 'commit_error')`),
      patience,
    );
    expect(error).toMatch(/^SYNC_(QUORUM_)?TIMEOUT$/);

    await complete();

    expect(await readId()).toBe(copyId);
  });

  test('does not fail the fiber that is removing expired rows at the swap', async () => {
    await release(expiring());
    const { complete } = await beginRelease(expiring({ code: { index: true } }));
    await lua(holdExpiry);
    await waitFor('the expiry is held', () => lua(`return rawget(_G, 'is_expiry_held')`), patience);

    await complete();

    await lua(`${defineTime} box.space.books:replace({2, 'Expired', 'E', 1, time(...)})`, past);
    await waitFor('the expiry goes on', () => lua('return box.space.books:get(2) == nil'), patience);
    expect((await command('check')).output).not.toMatch(/fiber expiry/i);
  });
});
