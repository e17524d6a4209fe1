import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { readManifest, writeManifest } from '../../../../src/admin/backup/manifest.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { TestCluster, useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* docs/backup.md: a backup under a config.yaml that has changed since, and the ids after a restore. */

const id = { name: 'id', type: 'unsigned' };
const credit = { name: 'credit', type: 'integer', default: 0 };
const fax = { name: 'fax', type: 'string', is_nullable: true };
const unused = { name: 'unused', type: 'string', is_nullable: true };
const balance = { ...credit, name: 'balance' };
const text = { name: 'text', type: 'string' };
const tickets = { existing: true, fields: [id, text] };
const original = { accounts: { fields: [id, credit, fax, unused] }, tickets };

const source = useCluster({
  names: ['n1'],
  adjust: withSettings({ spaces: original }),
  expectedErrors: /tickets/,
});
const folder = () => join(source().directory, 'backup');

beforeAll(async () => {
  const createTickets = `
    local format = {{'id', 'unsigned'}, {'text', 'string'}}
    local space = require('records.storage.internal_spaces').create('tickets', {format = format})
    space:create_index('id', {sequence = true})
    space:insert({box.NULL, 'First'})`;
  await source().evaluate(await source().waitForLeader(), createTickets);
  const gateway = await startGateway(source());
  await gateway.ask('mutation { addAccount(input: { credit: 700, fax: "555" }) { __typename } }');
  await gateway.ask('mutation { addAccount(input: { credit: -5 }) { __typename } }');
  await gateway.stop();
  await expectExit(commandFor(source(), ['backup', folder()]), 0);
});

async function prepare(spaces: object, names = ['n1']): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({
    names,
    adjust: withSettings({ spaces: { tickets, ...spaces } }),
  });
  onTestFinished(() => cluster.stop());
  return cluster;
}

const restore = (cluster: TestCluster, ...args: string[]) =>
  commandFor(cluster, ['restore', folder(), ...args]);

async function serve(cluster: TestCluster): Promise<TestGateway> {
  await cluster.restart(...cluster.names);
  await cluster.waitForLeader();
  const gateway = await startGateway(cluster);
  onTestFinished(() => gateway.stop());
  return gateway;
}

test('a field that was renamed since the backup is not hidden: the refusal has the line that brings its values back', async () => {
  const cluster = await prepare({ accounts: { fields: [id, balance, fax] } });
  const refusal = await expectExit(restore(cluster), 1);
  expect(refusal).toMatch(/Plan from the backup to .*\n +accounts\.balance +add the field/);
  expect(refusal).toContain(
    'accounts.credit would be hidden in 2 rows. If it is now balance, write `renamed_from: credit` in that field. ' +
      'To show it as before, add `- { name: credit, type: integer, default: 0 }` to the fields. To hide it, give --hide accounts.credit',
  );
  expect(refusal).not.toContain('--hide accounts.unused');
  expect(await readdir(cluster.dataDirectory('n1'))).toEqual([]);

  const accounts = {
    fields: [id, { ...balance, renamed_from: 'credit', type: 'decimal', default: '9' }, fax],
  };
  await cluster.reconfigure(withSettings({ spaces: { accounts, tickets } }));
  expect(await expectExit(restore(cluster), 0)).toMatch(/accounts\.balance +rename credit to balance/);
  const gateway = await serve(cluster);
  expect(await gateway.ask('{ account(id: 1) { balance } }')).toEqual({ account: { balance: '700' } });
});

test('start --from, a bare snapshot and a backup without the hash of its declaration are refused alike', async () => {
  const funds = { ...credit, name: 'funds', renamed_from: 'balance' };
  const cluster = await prepare({ accounts: { fields: [id, funds, fax] } });
  const manifest = await readManifest(folder());
  const snapshot = join(folder(), 'replicaset001', manifest.shards[0]?.files[0]?.name ?? '');
  const older = `${folder()}-older`;
  await cp(folder(), older, { recursive: true });
  const shards = manifest.shards.map((shard) => ({ ...shard, declaration: undefined }));
  await writeManifest(older, { ...manifest, shards });
  for (const args of [
    ['restore', snapshot],
    ['restore', older],
    ['start', '--from', folder()],
  ])
    expect(await expectExit(commandFor(cluster, args), 1)).toContain(
      'If it is now funds, write `renamed_from: credit`',
    );
});

test('a renamed space, and the last field of an existing space, are not hidden either', async () => {
  const cluster = await prepare({ wallets: original.accounts, tickets: { existing: true, fields: [id] } });
  const refusal = await expectExit(restore(cluster, '--hide', 'tickets.other'), 1);
  expect(refusal).toContain('If it is now wallets, write `renamed_from: accounts` in that space');
  expect(refusal).toContain('give --hide tickets.text');
  const output = await expectExit(restore(cluster, '--hide', 'accounts', '--hide', 'tickets.text'), 0);
  expect(output).toMatch(/Hides\n +accounts +2 rows\n +tickets\.text +1 row\n/);
});

test('a field in `removed` is erased only with --erase', async () => {
  const cluster = await prepare({ accounts: { removed: ['fax'], fields: [id, credit] } });
  const refusal = await expectExit(restore(cluster, '--hide', 'accounts.fax'), 1);
  expect(refusal).toContain(
    'accounts.fax would be erased in 1 row. To keep the values, take it out of `removed`, and add ' +
      '`- { name: fax, type: string, is_nullable: true }` to the fields. To erase them, give --erase accounts.fax',
  );
  expect(await expectExit(restore(cluster, '--erase', 'accounts.fax'), 0)).toMatch(
    /ERASES\n +accounts\.fax +1 row/,
  );
  await serve(cluster);
  await waitFor(
    'the value is erased',
    async () => (await cluster.evaluate('n1', 'return box.space.accounts:get(1)[3] == nil')) === true,
    { timeoutMs: 30_000 },
  );
});

test('a space in `removed_spaces` is dropped only with --erase', async () => {
  const cluster = await prepare({});
  await cluster.reconfigure(withSettings({ spaces: { tickets }, removed_spaces: ['accounts'] }));
  expect(await expectExit(restore(cluster, '--hide', 'accounts'), 1)).toContain(
    'accounts would be erased in 2 rows. To keep the values, take it out of `removed_spaces`',
  );
  expect(await expectExit(restore(cluster, '--erase', 'accounts'), 0)).toMatch(/ERASES\n +accounts +2 rows/);
});

test('rows that do not fit a new type stop the restore, unless it is told to ignore them', async () => {
  const cluster = await prepare({ accounts: { fields: [id, { ...credit, type: 'unsigned' }, fax] } });
  const refusal = await expectExit(restore(cluster), 1);
  expect(refusal).toMatch(/In the way\n.*credit of .*2 cannot become unsigned[^]*give --ignore-obstacles/);
  await expectExit(restore(cluster, '--ignore-obstacles'), 0);
});

test('a name that has passed to another field does not show the former values in silence', async () => {
  const cluster = await prepare({ accounts: { fields: [id, { ...credit, name: 'fax' }] } });
  const refusal = await expectExit(restore(cluster), 1);
  expect(refusal).toContain('accounts.credit would be hidden');
  expect(refusal).toContain('declared as integer, but it is stored as string');
});

test('a backup prints its declaration', async () => {
  const output = await expectExit(commandFor(source(), ['backup', '--declaration', folder()]), 0);
  expect(output).toContain('      - { name: credit, type: integer, default: 0 }\n');
  expect(parse(output)).toEqual({ spaces: original });
});

test('generated ids go on after the same gap on each host, also in existing spaces and in those that the backup lacks', async () => {
  const cluster = await prepare({ ...original, notes: { fields: [id, text] } }, ['n1', 'n2']);
  for (const name of cluster.names)
    expect(await expectExit(restore(cluster, name), 0)).toMatch(
      /gap of 1,000,000 \(--id-gap\)\n +accounts +next id 1000003\n +notes +next id 1000001\n +tickets +next id 1000002\n/,
    );
  const gateway = await serve(cluster);
  const added = await gateway.ask(`mutation {
    addAccount(input: {}) { account { id } }
    addNote(input: { text: "a" }) { note { id } }
    addTicket(input: { text: "a" }) { ticket { id } }
  }`);
  expect(added).toEqual({
    addAccount: { account: { id: '1000003' } },
    addNote: { note: { id: '1000001' } },
    addTicket: { ticket: { id: '1000002' } },
  });
  for (const name of cluster.names)
    await waitFor(
      `${name} has the note`,
      async () => (await cluster.evaluate(name, 'return box.space.notes:len()')) === 1,
    );
});

test('the plan names what more users can read than in the backup', async () => {
  const spaces = { notes: { fields: [id, text], read: { text: { claim: 'sub' } } } };
  const ruled = await TestCluster.start({ names: ['n1'], adjust: withSettings({ spaces }) });
  onTestFinished(() => ruled.stop());
  await waitForSchema(ruled);
  const backup = join(ruled.directory, 'backup');
  await expectExit(commandFor(ruled, ['backup', backup]), 0);

  const cluster = await prepare({ notes: { fields: [id, text] } });
  const output = await expectExit(commandFor(cluster, ['restore', backup, '--ignore-obstacles']), 0);
  expect(output).toMatch(/More users can read or write\n +notes: it loses its rules/);
});

test('--id-gap sets the gap', async () => {
  const cluster = await prepare(original);
  expect(await expectExit(restore(cluster, '--id-gap', '1e3'), 2)).toContain('use a whole number from 0');
  expect(await expectExit(commandFor(cluster, ['start', '--id-gap', '5']), 2)).toContain(
    'name one with --from',
  );
  const output = await expectExit(restore(cluster, '--id-gap', '50'), 0);
  expect(output).toContain('Nothing that is stored changes.');
  expect(output).toMatch(/accounts +next id 53\n/);
});
