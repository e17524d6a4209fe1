import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join, basename } from 'node:path';
import { expect, test } from 'vitest';

import { buildGatewaySchema, printGatewaySchema } from '../../src/graphql/build-schema.js';
import { startArchive, stopArchive, waitUntilArchived } from '../support/archives.js';
import { type RecordedType, employees, record } from './record.js';
import { employees as followed, follow, waitForList } from '../support/changes.js';
import { commandFor, expectExit } from '../support/backups.js';
import { findTestTarantool } from '../support/tarantool.js';
import { TaskProbe } from '../support/task-probe.js';
import { releasedFile, withConfigOf } from './releases.js';
import { node, startStage } from './stage.js';
import { taskOperations, waitForFirstCalls } from './task-project.js';

/* Describes this version for later ones: README.md. */

const version = process.env['RELEASE'] ?? '';

const nullable = { is_nullable: true };
const fields = [
  { name: 'id', type: 'unsigned', description: 'The id.' },
  { name: 'text', type: 'string', default: 'none', min: 0, max: 5000 },
  { name: 'small', type: 'unsigned', default: 7, index: true },
  { name: 'large', type: 'unsigned', ...nullable, index: true, max: 18_446_744_073_709_551_615n },
  { name: 'whole', type: 'integer', ...nullable, min: -10, max: 10 },
  { name: 'any_number', type: 'number', ...nullable, index: true, permission: 'numbers:read' },
  { name: 'precise', type: 'double', ...nullable },
  { name: 'flag', type: 'boolean', ...nullable, index: true },
  { name: 'key', type: 'uuid', ...nullable, unique: true },
  { name: 'amount', type: 'decimal', ...nullable, index: true },
  { name: 'employee_id', type: 'unsigned', ...nullable, references: 'employees' },
  { name: 'title', type: 'string', ...nullable, index: true, collation: 'unicode_ci' },
  { name: 'state', type: 'string', values: ['OPEN', 'DONE'], default: 'OPEN', index: true },
  { name: 'details', type: 'map', ...nullable },
  { name: 'image', type: 'varbinary', ...nullable },
];
const moment = { name: 'moment', type: 'datetime', ...nullable, index: true };

const samples: RecordedType = {
  name: 'Sample',
  fields: 'id text small large whole anyNumber precise flag key amount employeeId title state details image',
  rows: [
    {},
    { text: '', small: 0, large: '0', whole: 0, anyNumber: 0, precise: 0, flag: false, amount: '0' },
    { text: 'ß'.repeat(300), large: '18446744073709551615', whole: -10, anyNumber: -1.5, precise: 5e-324 },
    {
      key: '00000000-0000-0000-0000-000000000000',
      amount: '-12345678901234567890.123456789',
      employeeId: '2',
    },
    { title: 'Ærø’s Straße', state: 'DONE', details: { sizes: [1, 2.5], note: null }, image: 'AP8=' },
  ],
  last: { text: 'Last', small: 2_147_483_647, flag: true, employeeId: '1' },
};

/** The newest snapshot, the log after it, and the term of Tarantool 2.6. */
async function copyData(from: string, to: string): Promise<void> {
  const names = await readdir(from);
  const snapshot =
    names
      .filter((name) => name.endsWith('.snap'))
      .toSorted()
      .at(-1) ?? '';
  const position = snapshot.replace('.snap', '');
  const isNeeded = (name: string) =>
    name === snapshot || name === 'election.json' || (name.endsWith('.xlog') && name >= position);
  await mkdir(to, { recursive: true });
  for (const name of names.filter(isNeeded)) await cp(join(from, name), join(to, name));
}

const isVisible = (path: string): boolean => !basename(path).startsWith('.');

test('this version is recorded', async () => {
  const { engine } = await findTestTarantool();
  const directory = releasedFile(version, engine);
  await mkdir(directory, { recursive: true });
  const isCurrent = engine === 'tarantool3';
  const stage = await startStage((config) => {
    const settings = Object(config['roles_cfg'])['roles.records'];
    const { spaces } = settings;
    // A hundred years.
    settings.changes = { ttl: 3_153_600_000 };
    const declared = isCurrent ? [...fields, moment] : fields;
    spaces.samples = {
      singular: 'sample',
      description: 'All types.',
      fields: declared,
      rows: [[1, 'First']],
    };
  });
  const { cluster, gateway } = stage;
  const types = isCurrent ? { ...samples, fields: `${samples.fields} moment` } : samples;
  const list = await waitForList(gateway.url, followed);
  const recorded = await record(
    (query, variables) => gateway.ask(query, variables),
    [employees, types],
    () => cluster.evaluate(node, 'box.snapshot()'),
  );
  expect(recorded.length).toBeGreaterThan(10);
  const changes = await (await follow([gateway], followed, list)).expectComplete();
  await writeFile(join(directory, 'changes.json'), `${JSON.stringify({ list, changes }, null, 1)}\n`);
  const schema = printGatewaySchema(buildGatewaySchema(cluster.definition.spaces));
  await writeFile(releasedFile(version, 'schema.graphql'), schema);
  await writeFile(releasedFile(version, 'surface.txt'), `${(await stage.readSurface()).join('\n')}\n`);
  await writeFile(join(directory, 'operations.json'), `${JSON.stringify(recorded, null, 1)}\n`);
  await cp(cluster.definition.path, join(directory, 'config.yaml'));
  // Before the backup, whose snapshot would leave no log to read.
  await cluster.kill(node, 'SIGTERM');
  await copyData(cluster.dataDirectory(node), join(directory, 'data'));
  await cluster.restart(node);
  await cluster.waitForLeader();
  await expectExit(commandFor(cluster, ['backup', join(directory, 'backup')]), 0);
  await rm(join(directory, 'backup/.gitignore'), { force: true });
  await stage.stop();
});

test('unfinished tasks and an archive of this version are recorded', async () => {
  const { engine } = await findTestTarantool();
  const directory = releasedFile(version, engine);
  const probe = TaskProbe.install();
  probe.behave = () => Promise.reject(new Error('Left for a later version'));
  const { cluster, gateway } = await startStage(withConfigOf(version, engine), {
    operations: taskOperations,
  });
  await gateway.ask('{ employee(id: 1) { id } }');
  const archiveFolder = join(cluster.directory, 'archive');
  const archive = engine === 'tarantool3' ? startArchive(cluster, archiveFolder) : null;
  await archive?.waitForOutput(/New base/);

  await gateway.ask('mutation { promote(id: 1) }');
  const calls = await waitForFirstCalls(probe);
  await gateway.stop();
  if (archive !== null) {
    await waitUntilArchived(cluster);
    await stopArchive(archive);
    await cp(archiveFolder, join(directory, 'archive'), { recursive: true, filter: isVisible });
  }
  await cluster.kill(node, 'SIGTERM');
  await copyData(cluster.dataDirectory(node), join(directory, 'tasks/data'));
  await writeFile(join(directory, 'tasks/calls.json'), `${JSON.stringify(calls, null, 1)}\n`);
  await cluster.stop();
});
