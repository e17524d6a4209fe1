import { execFile } from 'node:child_process';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { listGenerations } from '../../../../src/admin/backup/archive/layout.js';
import type { Moment } from '../../../../src/admin/backup/archive/moment.js';
import { evaluateInArchive } from '../../../../tools/testkit/archive/read-restored.js';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../../support/archives.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { TestCluster, useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';
import { needs } from '../../../support/needs.js';

/* docs/archive.md. The tests share one archive, and build on each other. */

const node = 'n1';
const cluster = useCluster({ names: [node] });
const folder = (name = 'archive') => join(cluster().directory, name);
const run = (...args: string[]) => commandFor(cluster(), args);
const lua = (chunk: string) => cluster().evaluate(node, chunk);
const evaluateAt = (moment: Moment, expression: string) =>
  evaluateInArchive(cluster(), { folder: relative('.', folder()), moment }, expression);
const readGenerations = (name?: string) => listGenerations({ folder: folder(name), shard: 'replicaset001' });

test('an archive of Tarantool 2 is refused', needs('Tarantool 2'), async () => {
  expect(await expectExit(run('archive', folder()), 1)).toContain('An archive needs Tarantool 3');
});

describe('an archive', needs('Tarantool 3'), () => {
  test('has what other programs write: new spaces of both engines, and all kinds of statements', async () => {
    const archive = startArchive(cluster(), folder());
    await archive.waitForOutput(/New base/, 60_000);
    expect(await expectExit(run('archive', folder()), 1)).toContain('is in use');

    await lua(`
      for name, engine in pairs({prices = 'memtx', events = 'vinyl'}) do
        local space = box.schema.space.create(name, {engine = engine, format = {{'id', 'unsigned'}, {'value', 'double'}}})
        space:create_index('primary', {sequence = true})
        local one = require('ffi').cast('double', 1)
        space:insert({box.NULL, one})
        space:truncate()
        for _ = 1, 3 do space:insert({box.NULL, one, 'text'}) end
        space:create_index('value', {parts = {'value'}, unique = false})
        space:update(2, {{'+', 2, one}, {':', 3, 2, 1, 'E'}})
        space:upsert({3, one}, {{'=', 3, 'upserted'}, {'=', 2, require('ffi').cast('double', 5)}})
        space:delete(4)
      end`);
    await waitUntilArchived(cluster());
    await stopArchive(archive);

    const state =
      '{box.space.prices:select(), box.space.events.index.value:select(), box.sequence.prices_seq:current()}';
    expect(await evaluateAt({ kind: 'newest' }, state)).toEqual(await lua(`return ${state}`));
  });

  test('restores the state before a transaction of history, and the printed position gives the same nodes', async () => {
    const archive = startArchive(cluster(), folder());
    const gateway = await startGateway(cluster());
    onTestFinished(() => gateway.stop());
    await gateway.ask('mutation { updateEmployee(input: { id: 2, position: "Lead" }) { __typename } }');
    await gateway.ask('mutation { removeEmployee(input: { id: 2 }) { __typename } }');
    await waitUntilArchived(cluster());
    const history = await expectExit(run('history', 'employees', '--kind', 'removed'), 0);
    const [, transaction = ''] = /transaction (\S+)/.exec(history) ?? [];

    const copy = await TestCluster.prepare({ names: ['c1', 'c2', 'c3'] });
    onTestFinished(() => copy.stop());
    const output = await expectExit(
      commandFor(copy, ['restore', folder(), 'c1', '--before', transaction]),
      0,
    );
    const [, position = ''] = /--position (\S+)/.exec(output) ?? [];
    await stopArchive(archive);
    await expectExit(commandFor(copy, ['restore', folder(), 'c2', 'c3', '--position', position]), 0);
    await copy.restart(...copy.names);
    await copy.waitForLeader();
    await waitFor('all nodes replicate', async () => {
      const statuses = await copy.truth();
      return statuses.every(({ replication }) =>
        replication.every(({ upstream }) => upstream?.status === 'follow'),
      );
    });
    for (const name of copy.names)
      expect(await copy.evaluate(name, 'return box.space.employees:get(2).position')).toBe('Lead');
    expect(await expectExit(run('backup', '--declaration', folder(), '--position', position), 0)).toContain(
      'salary',
    );
  });

  test('refuses a time outside of it, and a damaged or missing file, with the nearest time that works', async () => {
    const restore = (name: string, ...args: string[]) =>
      commandFor(cluster(), ['restore', folder(name), ...args], { DATA_DIR: folder('unused') });
    const [generation] = await readGenerations();
    const baseTime = new Date(generation?.bases[0]?.timeMs ?? 0).toISOString();
    expect(await expectExit(restore('archive', '--at', '1d'), 1)).toContain(
      `the nearest time that works is --at ${baseTime}`,
    );
    expect(await expectExit(restore('archive', '--at', '2999-01-01T00:00Z'), 1)).toContain(
      'the newest time that works is',
    );
    expect(await expectExit(restore('archive', '--at', 'noon'), 2)).toContain(
      '--at must be a time with its zone',
    );

    await cp(folder(), folder('copy'), { recursive: true, filter: (path) => !path.endsWith('.work') });
    expect(await expectExit(run('backup', '--verify', folder('copy')), 0)).toContain(`  ${baseTime} to `);

    const segments = (await readGenerations('copy'))[0]?.segments ?? [];
    const damaged = segments.at(-2)?.path ?? '';
    const lastGoodTime = new Date(segments.at(-3)?.untilMs ?? 0).toISOString();
    await writeFile(damaged, 'damage', { flag: 'a' });
    const refusal = await expectExit(restore('copy'), 1);
    expect(refusal).toContain(`${damaged} is damaged`);
    expect(refusal).toContain(`--at ${lastGoodTime}`);
    await rm(damaged);
    expect(await expectExit(run('backup', '--verify', folder('copy')), 1)).toContain('lacks segment');
    await expectExit(restore('copy', '--at', lastGoodTime), 0);
  });

  test(
    'that rclone has copied while it runs can be restored from the copy',
    needs('Tarantool 3', 'rclone'),
    async () => {
      const archive = startArchive(cluster(), folder());
      const [recipe = ''] = /^archive=[^`]+/m.exec(await readFile('docs/archive.md', 'utf8')) ?? [];
      function copy(source = folder()) {
        const script = recipe
          .replace('/var/backups/employees', source)
          .replace('remote:employees', folder('remote'));
        return promisify(execFile)('sh', ['-c', script]);
      }
      await copy();
      await lua(`box.space.employees:update(1, {{'=', 'position', 'Copied'}})`);
      await waitUntilArchived(cluster());
      await stopArchive(archive);
      await copy();

      // A new disk: first empty, and then with another archive of the same cluster.
      await mkdir(folder('new disk'));
      await expect(copy(`"${folder('new disk')}"`)).rejects.toThrow('archive.id');
      const next = startArchive(cluster(), folder('new disk'));
      await next.waitForOutput(/New base/, 60_000);
      await stopArchive(next);
      await copy(`"${folder('new disk')}"`);

      const copies = (await readdir(folder('remote'))).toSorted();
      expect(copies).toHaveLength(2);
      const firstCopy = folder(`remote/${copies[0]}`);
      expect(await readdir(firstCopy)).not.toContain('.work');
      const newest = { folder: firstCopy, moment: { kind: 'newest' } } as const;
      expect(await evaluateInArchive(cluster(), newest, 'box.space.employees:get(1).position')).toBe(
        'Copied',
      );
    },
  );

  test('refuses a restored cluster that has the UUID of the original', async () => {
    const uuid = await lua('return box.info.replicaset.uuid');
    const copy = await TestCluster.prepare({
      names: ['c1'],
      adjust: (config) => Object.assign((config['database'] ??= {}), { replicaset_uuid: uuid }),
    });
    onTestFinished(() => copy.stop());
    await expectExit(commandFor(copy, ['restore', folder()]), 0);
    await copy.restart('c1');
    expect(await copy.evaluate('c1', 'return box.info.replicaset.uuid')).toBe(uuid);
    expect(await expectExit(commandFor(copy, ['archive', folder()]), 1)).toContain('of another cluster');
  });

  test('begins a new base and reports the gap if the nodes have removed their logs', async () => {
    await lua(`box.cfg({replication_anon_ttl = 0.1, checkpoint_count = 1})`);
    await waitFor('the node has forgotten the archive', () => lua('return #box.info.gc().consumers == 0'));
    await lua(`for _ = 1, 2 do box.space.prices:insert({box.NULL, 0.5}) box.snapshot() end
      box.cfg({replication_anon_ttl = 3600})`);

    const archive = startArchive(cluster(), folder());
    const [, gapStart = ''] = await archive.waitForOutput(/Gap: no time between (\S+)/, 60_000);
    expect(await stopArchive(archive)).toContain('the nodes no longer have the next logs');

    const countPrices = 'box.space.prices:len()';
    expect(await evaluateAt({ kind: 'time', timeMs: Date.parse(gapStart) }, countPrices)).toBe(2);
    expect(await evaluateAt({ kind: 'newest' }, countPrices)).toBe(4);
    await expect(evaluateAt({ kind: 'time', timeMs: Date.parse(gapStart) + 1 }, countPrices)).rejects.toThrow(
      gapStart,
    );
  });

  test('with --keep removes what no moment of that time needs', async () => {
    const archive = startArchive(cluster(), folder(), '--keep', '1s');
    await archive.waitForOutput(/(New base[^]*){3}/, 60_000);
    await stopArchive(archive);

    expect(await readdir(join(folder(), 'replicaset001'))).toEqual(['generation-2']);
    expect((await readGenerations())[0]?.bases.length).toBeLessThan(4);
    expect(await evaluateAt({ kind: 'newest' }, 'box.space.events:count()')).toBe(2);
  });

  test('that ends during a release has the declaration that the leader served last', async () => {
    const archive = startArchive(cluster(), folder('release'));
    // The gateway keeps the former file, so the node stores both declarations.
    const gateway = await startGateway(cluster());
    onTestFinished(() => gateway.stop());
    await archive.waitForOutput(/New base/, 60_000);
    await waitUntilArchived(cluster());

    await cluster().reconfigure((config) => {
      const spaces = sectionOf(config, 'roles_cfg', 'roles.records', 'spaces');
      spaces['badges'] = { fields: [{ name: 'id', type: 'unsigned' }] };
    });
    await cluster().storeDeclaration();
    await waitFor('the space is created', () => lua('return box.space.badges ~= nil'));
    await waitUntilArchived(cluster());
    await stopArchive(archive);

    expect(await expectExit(run('backup', '--declaration', folder('release')), 0)).toContain('badges');
  });

  test('that is retired leaves no mark on the nodes', async () => {
    await expectExit(run('archive', '--retire'), 0);
    expect(await lua(`return require('records.storage.archive_mark').read() == nil`)).toBe(true);
  });
});
