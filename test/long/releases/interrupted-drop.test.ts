import { join } from 'node:path';
import { expect, test } from 'vitest';
import { evaluateInArchive } from '../../../tools/testkit/archive/read-restored.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../support/archives.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { patience, useProject } from './project.js';

/* `removed_spaces` with a rollback, a failover and an archive. Each test continues the one before. */

const space = { fields: fieldsOf('id:unsigned text:string'), rows: [{ id: 1, text: 'First' }] };
const { cluster, lua, release, save } = useProject(
  { faxes: space, notes: space },
  { expectedErrors: /removed_spaces/ },
);

const saveRemoval = (...others: string[]) =>
  save({ faxes: undefined }, { removed_spaces: ['faxes', ...others] });
const isStored = 'return box.space.faxes ~= nil';

async function runEverywhere(chunk: string): Promise<void> {
  for (const name of cluster().running) await cluster().evaluate(name, chunk);
}

/** Resolves when the leader has erased the copies. It drops the space only when `is_held` is false. */
async function holdDrop(): Promise<void> {
  await runEverywhere(`local copies = require('records.schema.space_copies')
    local erase = copies.erase
    rawset(_G, 'latch', {is_held = true})
    copies.erase = function(space)
      erase(space)
      latch.is_reached = true
      while latch.is_held do require('fiber').sleep(0.01) end
    end`);
  await saveRemoval();
  await cluster().storeDeclaration();
  await lua(
    `require('records.releases.stored').announce({id = require('uuid').str(), hash = ...})`,
    cluster().definition.declaration.hash,
  );
  await waitFor('the copies are erased', () => lua('return latch.is_reached == true'), patience);
}

test('a leader that gets a refused entry without a plan reports it', async () => {
  await saveRemoval('requests');
  await cluster().storeDeclaration();
  const progress = `return require('json').encode(require('records.operator.release').progress().obstacles)`;
  await waitFor(
    'it is reported',
    async () => String(await lua(progress)).includes('requests belongs to'),
    patience,
  );
  await release({});
});

test('the former file keeps the rows of a space that is not dropped yet', async () => {
  await holdDrop();
  await lua(`box.space.faxes:insert({2, 'Second'})`);
  await save({});
  await cluster().storeDeclaration();
  await runEverywhere('latch.is_held = false');
  await release({});
  expect(await lua('return box.space.faxes:len()')).toBe(2);
});

test('the next leader completes the drop', async () => {
  await holdDrop();
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await runEverywhere('latch.is_held = false');
  await cluster().waitForLeader({ not: leader });
  await cluster().restart(leader);
  for (const name of cluster().names)
    await waitFor(
      `${name} has dropped it`,
      async () => (await cluster().evaluate(name, isStored)) === false,
      patience,
    );
});

test('an archive replays a drop, and a later space with the name', needs('Tarantool 3'), async () => {
  await release({});
  await lua(`box.space.faxes:insert({box.sequence.fax_ids:next() + 1, 'Dropped'})`);
  const folder = join(cluster().directory, 'archive');
  const archive = startArchive(cluster(), folder);
  await archive.waitForOutput(/New base/, 60_000);
  await release({ faxes: undefined }, { removed_spaces: ['faxes'] });
  await release({ faxes: space });
  await waitUntilArchived(cluster());
  await stopArchive(archive);
  const rows = await evaluateInArchive(
    cluster(),
    { folder, moment: { kind: 'newest' } },
    'box.space.faxes:select()',
  );
  expect(rows).toEqual([[1, 'First']]);
});
