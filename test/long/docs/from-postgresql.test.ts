import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runPsql, startPostgres, type Postgres } from '../../../tools/bench/harness/postgres.js';
import { findPostgres } from '../../../tools/bench/pages/peer/programs.js';
import { needs } from '../../support/needs.js';

const shop = `
  create table files (id int, owner text, content bytea, day date);
  insert into files values (1, 'clerk', '\\xdead', '2026-03-04'), (2, 'other', '', '2026-03-05');
  alter table files enable row level security;
  create policy own on files using (owner = current_user);
  create role clerk login;
  grant select on files to clerk;
  alter database shop set bytea_output = escape;
  alter database shop set datestyle = 'SQL, DMY';`;

describe('the lines of the guide that export from PostgreSQL', needs('PostgreSQL'), () => {
  const releases = new AsyncDisposableStack();
  let postgres: Postgres;
  beforeAll(async () => {
    postgres = await startPostgres(await findPostgres(process.env), { releases });
    await runPsql(postgres, ['--command=create database shop']);
    await runPsql(postgres, ['--dbname=shop', `--command=${shop}`]);
  });
  afterAll(() => releases.disposeAsync());

  /** Resolves to the exported file. Rejects if the lines fail. */
  async function exportAs(user: string): Promise<string> {
    const guide = await readFile('docs/from-files.md', 'utf8');
    const [, lines = ''] = /## From PostgreSQL[^]*?```sh\n([^]*?)```/.exec(guide) ?? [];
    const cwd = await mkdtemp(join(tmpdir(), 'from-postgresql-'));
    releases.defer(() => rm(cwd, { recursive: true }));
    const PATH = [postgres.programFolder, process.env['PATH']].join(delimiter);
    const env = { PATH, PGHOST: postgres.directory, PGPORT: postgres.port, PGUSER: user };
    await promisify(execFile)('sh', ['-c', lines], { cwd, env, timeout: 60_000 });
    return readFile(join(cwd, 'data/files.csv'), 'utf8');
  }

  test('write bytes and dates as the import reads them, whatever the database sets', async () => {
    expect(await exportAs('postgres')).toContain('1,clerk,\\xdead,2026-03-04\n2,other');
  });

  test('fail for a role from which row-level security hides rows', async () => {
    await expect(exportAs('clerk')).rejects.toThrow('row-level security');
  });
});
