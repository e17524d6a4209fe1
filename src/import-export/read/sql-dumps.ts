import { constants, gunzipSync } from 'node:zlib';
import { gzipSignature, readFirstBytes } from './encoding.js';
import type { ByteSource } from './row-file.js';

/* Recognizes a dump of a whole SQL database, which cannot be imported, and says how to export its tables instead. */

export interface SqlDump {
  /** Completes a sentence such as "The file is". */
  readonly description: string;
  readonly advice: string;
}

const postgres: SqlDump = {
  description: 'a dump of PostgreSQL',
  advice: String.raw`export each table as CSV, such as with psql -c 'set row_security = off' -c '\copy orders to orders.csv csv header' DATABASE. For all tables, see docs/from-files.md#from-postgresql`,
};
const mysql: SqlDump = {
  description: 'a dump of MySQL or MariaDB',
  advice:
    "export each table as CSV with tabs, such as with mysql -B -e 'SELECT * FROM orders' DATABASE > orders.tsv",
};
const sqlite: SqlDump = {
  description: 'a dump of SQLite',
  advice:
    "export each table as CSV, such as with sqlite3 -csv -header DATABASE 'SELECT * FROM orders' > orders.csv",
};
/** For SQL whose database is not known. */
export const sqlScript: SqlDump = {
  description: 'a script of SQL',
  advice:
    'run it in its database, and export each table as CSV with a header: docs/from-files.md#from-postgresql',
};

/** The first bytes of the dumps that are no text. `toc.dat` is the first entry of `pg_dump --format=tar`. */
const binaryDumps = [
  { signature: 'PGDMP\x01', dump: postgres },
  { signature: 'toc.dat\0', dump: postgres },
  { signature: 'SQLite format 3\0', dump: { ...sqlite, description: 'a database of SQLite' } },
];

const dialects = [
  { sign: /^-- PostgreSQL database/m, dump: postgres },
  { sign: /^-- (MySQL|MariaDB|phpMyAdmin)|^\/\*M?!\d/m, dump: mysql },
  { sign: /^PRAGMA /m, dump: sqlite },
];

/** Has room for the comments above the first statement, and bounds what gzip can unpack to about 4 MB. */
const startLength = 4096;

/** Matches comments, and the commands of psql such as `\restrict`. */
const nonStatements = /\/\*[^]*?\*\/|^(?:--|#|\\).*/gm;
/** Matches how dumps begin. Each pattern has more than its keywords, because a header of CSV can be `Begin; End` or `Use case;`. */
const firstStatements = [
  /^(set|pragma) [\w.@]+ ?=.*;\r?\n/i,
  /^(SET NAMES|USE|LOCK TABLES|CREATE DATABASE|CREATE SCHEMA|CREATE EXTENSION) .*;\r?\n/,
  /^(begin|begin transaction|start transaction);\r?\n/i,
  /^(create|drop) (table|database|schema) (if (not )?exists |[^\s,;]+\s*(\(|;\r?\n))/i,
  /^insert into [^\s,;]+\s*(\(|values\b)/i,
  /^copy .* from stdin;/i,
];

/** Resolves to null for any other file. Looks at bytes, because a dump with binary values is valid in no encoding. */
export async function detectSqlDump(source: ByteSource): Promise<SqlDump | null> {
  const firstBytes = await readFirstBytes(source, startLength);
  const start = firstBytes.startsWith(gzipSignature) ? unpackStart(firstBytes) : firstBytes;

  const binaryDump = binaryDumps.find(({ signature }) => start.startsWith(signature));
  if (binaryDump !== undefined) return binaryDump.dump;

  // PowerShell redirects output as UTF-16, which is ASCII without its byte order mark and its zeros.
  const text = start.replace(/^(\xEF\xBB\xBF|\xFF\xFE|\xFE\xFF)/, '').replaceAll('\0', '');
  // MySQL has statements within comments, which leave their semicolons behind.
  const statements = text.replaceAll(nonStatements, '').replace(/^[\s;]+/, '');
  if (!firstStatements.some((pattern) => pattern.test(statements))) return null;
  return dialects.find(({ sign }) => sign.test(text))?.dump ?? sqlScript;
}

/** Returns the empty string for a damaged file. */
function unpackStart(firstBytes: string): string {
  try {
    // With this flag, the missing rest of the file is no error.
    const bytes = gunzipSync(Buffer.from(firstBytes, 'latin1'), { finishFlush: constants.Z_SYNC_FLUSH });
    return bytes.toString('latin1', 0, startLength);
  } catch {
    return '';
  }
}

export const describeSqlDump = ({ description, advice }: SqlDump): string =>
  `The file is ${description}, which cannot be imported: ${advice}`;
