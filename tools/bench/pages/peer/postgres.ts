import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../../../src/base/package-root.js';
import { runPsql, startPostgres } from '../../harness/postgres.js';
import { generateTables, usualOrgCount } from '../dataset.js';

/** Starts a private PostgreSQL, and resolves when it has the rows of the pages. */
export async function startLoadedPostgres(
  programFolder: string,
  releases: AsyncDisposableStack,
): Promise<{ readonly pid: number; readonly url: string }> {
  const server = await startPostgres(programFolder, { releases });
  for (const table of generateTables(usualOrgCount))
    await writeFile(join(server.directory, `${table.name}.csv`), formatCsv(table));

  const password = randomUUID();
  await runPsql(server, [
    `--set=password=${password}`,
    '--file',
    join(packageRoot, 'tools/bench/pages/peer/tables.sql'),
  ]);
  return { pid: server.pid, url: `postgres://app:${password}@127.0.0.1:${server.port}/postgres` };
}

/** No generated value needs quotes. */
export function formatCsv(table: { readonly rows: Iterable<object> }): string {
  const rows = [...table.rows];
  const lines = [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))];
  return lines.map((values) => `${values.join(',')}\n`).join('');
}
