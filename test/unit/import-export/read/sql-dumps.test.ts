import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { openFolder } from '../../../../src/import-export/folder/folder.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, readTable } from './reading.js';

const space = spaceWith({ name: 'value', type: 'string' });
const postgres = '--\n-- PostgreSQL database dump\n--\n\n\\restrict R8jt\n\nSET statement_timeout = 0;\n';
const mariadb = [
  '/*M!999999\\- enable the sandbox mode */ ',
  '-- MariaDB dump 10.19',
  '/*!40101 SET NAMES utf8mb4 */;',
  'DROP TABLE IF EXISTS `t`;',
  "INSERT INTO `t` VALUES (1,'é','\xFF\0');",
].join('\n');
const manyRows = Array.from({ length: 5000 }, (_, id) => `INSERT INTO t VALUES (${id});\n`).join('');

test.each([
  ['pg_dump', postgres, 'psql -c'],
  ['pg_dump with gzip', gzipSync(postgres + manyRows), 'psql -c'],
  ['pg_dump in PowerShell', Buffer.from(`\uFEFF${postgres}`, 'utf16le'), 'psql -c'],
  ['pg_dump --format=custom', 'PGDMP\x01\x0E\0\x04\x08', 'psql -c'],
  ['pg_dump --format=tar', 'toc.dat'.padEnd(100, '\0'), 'psql -c'],
  ['mariadb-dump', Buffer.from(mariadb, 'latin1'), 'mysql -B'],
  [
    'mariadb-dump --databases',
    '-- MariaDB dump\nCREATE DATABASE /*!32312 IF NOT EXISTS*/ `a` /*!40100 */;\n',
    'mysql -B',
  ],
  ['.dump of sqlite3', 'PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n', 'sqlite3 -csv'],
  ['SQLite itself', 'SQLite format 3\0\x10\0', 'sqlite3 -csv'],
  ['an editor', '/* Shop */\ncreate table t (\n  id int\n);\n', 'export each table as CSV'],
])('a file of %s gets the advice to export CSV', async (_, content, advice) => {
  const { messages } = await read(space, content);
  expect(messages).toEqual([expect.stringContaining(advice)]);
});

test.each([
  'Begin; End\n1; 2\n',
  'Use case;Create table\n1;2\n',
  '-- PostgreSQL database dump\nid,value\n1,DROP TABLE t;\n',
])('%j is a table', async (text) => {
  const { records } = await readTable(text);
  expect(records).toHaveLength(1);
});

test('statements are cells if the user names their column', async () => {
  const { values } = await read(space, 'DROP TABLE a;\nDROP TABLE b;\n', {
    columns: ['value'],
    header: 'no',
  });
  expect(values.map(([, value]) => value)).toEqual(['DROP TABLE a', 'DROP TABLE b']);
});

async function createFolder(files: Readonly<Record<string, string>>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'dumps-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  return folder;
}

async function open(path: string) {
  const resources = new AsyncDisposableStack();
  onTestFinished(() => resources.disposeAsync());
  const notices: string[] = [];
  const tables = await openFolder(path, resources, (notice) => notices.push(notice));
  return { names: tables.map(({ name }) => name), notices };
}

test.each([
  ['shop.sql', postgres, ''],
  ['shop.sql', postgres, 'shop.sql'],
  ['toc.dat', 'PGDMP\x01', ''],
])('%s is refused in place of tables (%#)', async (name, text, path) => {
  const folder = await createFolder({ [name]: text });
  await expect(open(join(folder, path))).rejects.toThrow(`${name} is a dump of PostgreSQL`);
});

test('a dump beside tables gets a warning', async () => {
  const folder = await createFolder({ 'shop.sql': postgres, 'notes.md': '# Notes', 'a.csv': 'id\n1\n' });
  expect(await open(folder)).toEqual({
    names: ['a.csv'],
    notices: [expect.stringContaining('shop.sql: warning: The file is a dump of PostgreSQL')],
  });
});
