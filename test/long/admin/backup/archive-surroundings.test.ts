import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readGeneration } from '../../../../src/admin/backup/archive/layout.js';
import { type Moment, parsePosition } from '../../../../src/admin/backup/archive/moment.js';
import { getErrorMessage } from '../../../../src/base/errors.js';
import { evaluateInArchive } from '../../../../tools/testkit/archive/read-restored.js';
import { startArchive, stopArchive, waitUntilArchived } from '../../../support/archives.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

/* An archive beside a wrong clock, a module of the project, and a bad disk. The tests share the archive. */

describe('an archive', needs('Tarantool 3'), () => {
  const cluster = useCluster({ names: ['n1'] });
  const folder = () => join(cluster().directory, 'archive');
  const lua = (chunk: string, ...args: unknown[]) => cluster().evaluate('n1', chunk, ...args);
  const hire = (id: number) => lua(`box.space.employees:insert({..., 'Name-' .. ..., 'Worker', 1})`, id);
  const readLastId = (moment: Moment) =>
    evaluateInArchive(cluster(), { folder: folder(), moment }, 'box.space.employees.index[0]:max().id');
  const verify = () => commandFor(cluster(), ['backup', '--verify', folder()]);

  test('restores the writes after a step of the clock, and refuses the time of the step', async () => {
    const archive = startArchive(cluster(), folder());
    await archive.waitForOutput(/New base/, 60_000);
    await hire(10);
    // The node logs a wrong time, as version 0.6.0 does with a wrong clock.
    await lua(`local fiber, trusted_clock = require('fiber'), require('replicaset.trusted_clock')
      fiber.sleep(0.002)
      trusted_clock.confirm(3600, 3600)`);
    await hire(11);
    const duringStepMs = Date.now();
    await lua(`require('fiber').sleep(0.002) require('replicaset.trusted_clock').confirm(0, 0)`);
    await hire(12);
    const afterStepMs = Date.now();
    await waitUntilArchived(cluster());
    await hire(13);
    await stopArchive(archive);

    expect(await readLastId({ kind: 'time', timeMs: afterStepMs })).toBe(12);
    const refusal = String(await readLastId({ kind: 'time', timeMs: duringStepMs }).catch(getErrorMessage));
    expect(refusal).toContain('the clock of replicaset001 stepped back');
    const shards = parsePosition(refusal.split('--position ').at(-1) ?? '') ?? [];
    expect(await readLastId({ kind: 'position', shards })).toBe(11);
  });

  test('finds a module of the project that a constraint calls', async () => {
    await writeFile(
      join(cluster().directory, 'rules.lua'),
      'return {is_valid = function(id) return id > 0 end}',
    );
    const archive = startArchive(cluster(), folder());
    await lua(
      `package.path = ... .. '/?.lua;' .. package.path
      local body = "function(id) return require('rules').is_valid(id) end"
      box.schema.func.create('is_valid', {body = body, is_deterministic = true})
      box.schema.space.create('checked', {format = {{'id', 'unsigned', constraint = 'is_valid'}}}):create_index('id')
      box.space.checked:insert({1})`,
      cluster().directory,
    );
    await waitUntilArchived(cluster());
    expect(await stopArchive(archive)).not.toContain('new base');
    await expectExit(verify(), 0);
  });

  test('with a damaged block in its newest log restores the times before it, and continues with a new base', async () => {
    const archive = startArchive(cluster(), folder());
    await waitUntilArchived(cluster());
    await hire(21);
    await lua(`require('fiber').sleep(0.002)`);
    await hire(22);
    await hire(23);
    await waitUntilArchived(cluster());
    archive.signal('SIGKILL');
    await archive.exit();

    // The command closes a segment soon after its start, which can already have the rows.
    const { segments } = await readGeneration({ folder: folder(), shard: 'replicaset001' }, 1);
    for (const { path } of segments) if ((await readFile(path)).includes('Name-22')) await rm(path);

    const work = join(folder(), '.work/replicaset001/generation-1');
    for (const name of (await readdir(work)).filter((file) => file.endsWith('.xlog'))) {
      const log = await readFile(join(work, name), 'latin1');
      if (log.includes('Name-22'))
        await writeFile(join(work, name), log.replace('Name-22', 'name-22'), 'latin1');
    }
    const refusal = await expectExit(verify(), 1);
    expect(refusal).toMatch(/\.xlog is damaged/);
    const [, time = ''] = /--at (\S+)/.exec(refusal) ?? [];
    expect(await readLastId({ kind: 'time', timeMs: Date.parse(time) })).toBe(21);

    await startArchive(cluster(), folder()).waitForOutput(/Gap: /, 60_000);
    await waitUntilArchived(cluster());
    const check = commandFor(cluster(), ['check']);
    await check.exit();
    expect(check.output).toMatch(/warning +archive +no time between/);
  });
});
