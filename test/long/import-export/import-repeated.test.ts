import { mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { csvOf } from '../../cluster/import-export/imports.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { Launched } from '../../support/processes/launched.js';

const payments = { fields: fieldsOf('id:unsigned payee:string amount:unsigned') };
const spaces = {
  payments,
  refunds: payments,
  fees: payments,
  loans: payments,
  grants: payments,
  bills: payments,
  teams: { fields: fieldsOf('id:unsigned') },
  members: {
    fields: fieldsOf('id:unsigned name:string team_id:unsigned', { team_id: { references: 'teams' } }),
  },
  folders: {
    fields: fieldsOf('id:unsigned parent_id:unsigned? updated_at:datetime', {
      parent_id: { references: 'folders' },
      updated_at: { default: 'now', on_update: 'now' },
    }),
  },
  places: { fields: fieldsOf('id:unsigned name:string zip:string'), rows: [[1, 'Riesa', '01581']] },
};
const maxLogBytes = 2 ** 20;
const cluster = useCluster({
  names: ['instance001'],
  adjust: withSettings({ spaces, changes: { max_bytes: maxLogBytes } }),
});
const evaluate = (chunk: string, ...args: readonly unknown[]) =>
  cluster().evaluate('instance001', chunk, ...args);
let folder = '';

beforeAll(() => waitForSchema(cluster()));
beforeEach(async () => {
  folder = await mkdtemp(join(cluster().directory, 'files-'));
});

async function run(...args: readonly string[]) {
  const command = new Launched([process.execPath, bundledProgram, ...args], {
    CLUSTER_CONFIG: cluster().definition.path,
    REQUEST_TIMEOUT_MS: '30000',
  });
  return { code: await command.exit(), output: command.output };
}

/** `name` begins with that of the space. */
async function importAs(name: string, content: string | Buffer, ...options: readonly string[]) {
  await writeFile(join(folder, name), content);
  return run('import', name.replace(/\W.*/, ''), join(folder, name), ...options);
}

const valuesIn = (space: string, field: string) =>
  evaluate(
    'local space, field = ... return box.space[space]:pairs():map(function(row) return row[field] end):totable()',
    space,
    field,
  );
const asked = { code: 1, output: expect.stringContaining('--repeated skip') };

test('a corrected file is a question, and skip adds only its new rows', async () => {
  await importAs('payments.csv', 'payee,amount\nAnn,10\nBob,ten', '--skip-invalid');
  // A refused file must not make the command forget.
  expect((await importAs('payments.csv', 'payee,amont\nAnn,10')).code).toBe(1);
  const corrected = 'Amount;Payee\r\n10;Ann\r\n10;Bob\r\n10;Ann';
  expect(await importAs('payments.csv', corrected, '--dry-run')).toMatchObject(asked);
  expect(await importAs('payments.csv', corrected, '--skip-invalid')).toMatchObject(asked);
  expect(await importAs('payments.csv', corrected, '--repeated', 'skip')).toMatchObject({ code: 0 });
  expect(await valuesIn('payments', 'payee')).toEqual(['Ann', 'Bob', 'Ann']);
  await importAs('payments.csv', `${corrected}\r\n5;Cid`, '--repeated', 'skip');
  await importAs('payments.csv', 'payee,amount\nCid,5', '--repeated', 'add');
  expect(await valuesIn('payments', 'payee')).toEqual(['Ann', 'Bob', 'Ann', 'Cid', 'Cid']);
});

test('a nightly file with new rows goes in', async () => {
  await importAs('refunds.csv', 'payee,amount\nAnn,10');
  expect((await importAs('refunds.csv', 'payee,amount\nAnn,11\nBob,10')).code).toBe(0);
  expect((await importAs('refunds-2.csv', 'payee,amount\nBob,10\nCid,1\nDan,1')).code).toBe(0);
  expect(await valuesIn('refunds', 'amount')).toEqual([10, 11, 10, 10, 1, 1]);
});

test('a corrected copy under another name is a question, and so is the same file with other options', async () => {
  const file = 'payee;amount\nAnn;1.000\nBob;2.000';
  await importAs('fees.csv', file, '--decimal', 'point');
  expect(await importAs('fees-corrected.csv', 'payee,amount\nAnn,1\nBobby,2')).toMatchObject(asked);
  expect(await importAs('fees.csv', file, '--decimal', 'comma')).toMatchObject(asked);
  expect(await valuesIn('fees', 'amount')).toEqual([1, 2]);
});

test('an edited upsert updates its stored rows, and does not add those without an id again', async () => {
  await importAs('loans.csv', 'id,payee,amount\n1,Ann,1\n,Bob,2', '--upsert');
  const edited = 'id,payee,amount\n1,Ann,5\n,Bob,2';
  expect(await importAs('loans.csv', edited, '--upsert')).toMatchObject(asked);
  expect((await importAs('loans.csv', edited, '--upsert', '--repeated', 'skip')).code).toBe(0);
  expect(await valuesIn('loans', 'amount')).toEqual([5, 2]);
});

test('the same command tries its skipped lines again, and only those', async () => {
  await importAs('teams.csv', 'id\n1');
  const repeat = () => importAs('members.csv', 'id,name,teamId\n7,Ann,1\n,Bob,2\n,Cid,1', '--skip-invalid');
  expect((await repeat()).code).toBe(1);
  expect(await repeat()).toMatchObject({ code: 1, output: expect.stringContaining('members.csv:3: teamId') });
  await importAs('teams.csv', 'id\n2');
  expect(await repeat()).toMatchObject({ code: 0, output: expect.stringContaining('1 added') });
  expect(await repeat()).toMatchObject({ code: 0, output: expect.stringContaining('imported already') });
  expect(await valuesIn('members', 'name')).toEqual(['Ann', 'Cid', 'Bob']);
});

test('generated ids follow the imported ones, except those near the end of all ids', async () => {
  await importAs('grants.csv', 'id,payee,amount\n1003,a,1\n1001,b,2\n9007199254740991,last,4');
  await importAs('grants.csv', 'payee,amount\nc,3');
  expect(await valuesIn('grants', 'amount')).toEqual([2, 1, 3, 4]);
  expect(await evaluate(`return box.space.grants:get(1004).payee`)).toBe('c');
});

test('new rows keep their time of the last update, also if they refer to a later row', async () => {
  const file = 'id,parentId,updatedAt\r\n1,2,2001-01-01T00:00:00.000Z\r\n2,,2002-01-01T00:00:00.000Z\r\n';
  expect((await importAs('folders.csv', file)).output).not.toContain('warning');
  expect((await run('export', 'folders')).output).toContain(file);
  expect((await importAs('folders.csv', file.replace('1,2,', '1,,'), '--upsert')).output).toContain(
    '"updatedAt" is skipped for stored rows',
  );
  const { output } = await run('export', 'folders');
  expect(output).not.toContain('2001-01-01');
  expect(output).toContain('2002-01-01');
});

test('the command prints the changes by column, and takes each --ignore', async () => {
  const file = 'id,name,zip,note\n1,Gröba,1,x';
  const { output } = await importAs(
    'places.csv',
    file,
    '--upsert',
    '--dry-run',
    '--ignore',
    'zip',
    '--ignore',
    'note',
  );
  expect(output).toContain('"name" changes in 1 row, such as line 2: "Riesa" to "Gröba"\nChecked 1 row');
});

const createFile = (count: number) =>
  csvOf('payee,amount', count, (number) => `${'x'.repeat(100)},${number}`);
const readLogBytes = async () =>
  Number(await evaluate(`return tonumber(box.space['records.changes']:bsize())`));

test('an import that the change log cannot hold gets a warning, with about its real size', async () => {
  const before = await readLogBytes();
  expect((await importAs('bills.csv', createFile(1_000))).output).not.toContain('warning');
  const real = (10 * ((await readLogBytes()) - before)) / 2 ** 20;
  const { output } = await importAs('bills.csv', createFile(10_000), '--restart');
  const [, estimate] =
    /adds about (\S+) MiB to the change log, which holds 1.0 MiB: undo can take back neither[^]*Imported/.exec(
      output,
    ) ?? [];
  expect(Math.abs(Number(estimate) / real - 1)).toBeLessThan(0.15);
});
