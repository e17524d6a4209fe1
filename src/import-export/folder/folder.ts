import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { openUnchangedFile } from '../import/source.js';
import { UnreadableFileError, type ByteSource } from '../read/row-file.js';
import { describeSqlDump, detectSqlDump, type SqlDump } from '../read/sql-dumps.js';
import { listSheetNames } from '../read/table.js';

export const tableEndings = ['.csv', '.tsv', '.txt', '.dat', '.data', '.json', '.jsonl', '.ndjson', '.xlsx'];
/** Matches hidden files, and the lock files of Excel. */
const hiddenFileName = /^[.~]/;

/** Matches the texts that come with a data set. */
const documentName = /^(.*read[-_ ]?me(?![a-z]).*|licen[cs]e|changelog|copying|notice)\.txt$/i;
/** The table of contents in the folder that `pg_dump --format=directory` writes. It has the ending of a table. */
const dumpContentsName = 'toc.dat';
/** All files of a folder stay open. A declaration has no room for nearly as many spaces. */
const maxFiles = 500;

/** The rows of one space in a folder: a file, or one of several sheets of a workbook. */
export interface FolderTable {
  readonly path: string;
  readonly fileName: string;
  /** Null unless the file has several sheets. */
  readonly sheet: string | null;
  /** The name of the sheet, or of the file without its ending. The space is named after the title. */
  readonly title: string;
  /** Names the table in options: `orders.csv`, or `shop.xlsx#Orders`. */
  readonly name: string;
  /** The name with its folder, for messages. */
  readonly location: string;
  readonly source: ByteSource;
}

/**
 * Opens the tables of a folder, sorted by the names of their files. The path of a file, such as a workbook, stands for a folder with only
 * that file. `resources` closes the files. Rejects with OperatorError.
 */
export async function openFolder(
  folder: string,
  resources: AsyncDisposableStack,
  onNotice: (line: string) => void,
): Promise<readonly FolderTable[]> {
  const isOneFile = hasTableEnding(folder) && !(await isFolder(folder));
  if (!isOneFile) await assertIsNoSqlDump(folder);
  const paths = isOneFile ? [folder] : await listTablePaths(folder, onNotice);

  const tables: FolderTable[] = [];
  for (const path of paths) {
    if (isOneFile || !documentName.test(basename(path))) tables.push(...(await openTables(path, resources)));
    else onNotice(`${path}: warning: The file is left out, because its name is that of a document`);
  }
  return tables;
}

async function openTables(path: string, resources: AsyncDisposableStack): Promise<readonly FolderTable[]> {
  const fileName = basename(path);
  const source = await openUnchangedFile(path, resources);

  const sheets = await listReadableSheets(source);
  const title = basename(path, extname(path));
  const file = { path, fileName, source, sheet: null, title, name: fileName, location: path };
  if (sheets.length <= 1) return [file];
  return sheets.map((sheet) => ({
    ...file,
    sheet,
    title: sheet,
    name: `${fileName}#${sheet}`,
    location: `${path}#${sheet}`,
  }));
}

export const hasTableEnding = (path: string): boolean => tableEndings.includes(extname(path).toLowerCase());

/** Resolves to null also for a path that is no readable file. */
async function findSqlDump(path: string): Promise<SqlDump | null> {
  const stats = await stat(path).catch(() => null);
  if (stats?.isFile() !== true) return null;
  return detectSqlDump(() => createReadStream(path)).catch(() => null);
}

const createSqlDumpError = (path: string, dump: SqlDump): OperatorError =>
  new OperatorError(`${path} is ${dump.description}, which cannot be imported`, [dump.advice]);

/** For a path that was given in place of a folder. Rejects with OperatorError. */
export async function assertIsNoSqlDump(path: string): Promise<void> {
  const dump = await findSqlDump(path);
  if (dump !== null) throw createSqlDumpError(path, dump);
}

/** Resolves to the dumps by their paths. A dump with a name such as `orders.csv` counts as a table, and is refused when it is read. */
async function findSqlDumps(paths: readonly string[]): Promise<ReadonlyMap<string, SqlDump>> {
  const candidates = paths.filter((path) => !hasTableEnding(path) || basename(path) === dumpContentsName);
  const dumps = new Map<string, SqlDump>();
  for (const path of candidates.slice(0, maxFiles)) {
    const dump = await findSqlDump(path);
    if (dump !== null) dumps.set(path, dump);
  }
  return dumps;
}

async function listTablePaths(folder: string, onNotice: (line: string) => void): Promise<readonly string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new OperatorError(`Cannot read the folder ${folder}`, [getErrorMessage(cause)], { cause });
  });

  const visibleNames = names.toSorted().filter((name) => !hiddenFileName.test(name));
  const paths = visibleNames.map((name) => join(folder, name));
  const dumps = await findSqlDumps(paths);

  const tablePaths: string[] = [];
  for (const path of paths) {
    if (!hasTableEnding(path) || dumps.has(path)) continue;
    if (!(await isFolder(path))) tablePaths.push(path);
  }

  for (const [path, dump] of dumps) {
    if (tablePaths.length === 0) throw createSqlDumpError(path, dump);
    onNotice(`${path}: warning: ${describeSqlDump(dump)}`);
  }

  if (tablePaths.length === 0)
    throw new OperatorError(`${folder} has no file to import`, [
      `its files must end in ${tableEndings.join(', ')}; folders within it are not read`,
    ]);
  if (tablePaths.length > maxFiles)
    throw new OperatorError(`${folder} has ${tablePaths.length} files`, [`at most ${maxFiles} are read`]);
  return tablePaths;
}

export async function isFolder(path: string): Promise<boolean> {
  const stats = await stat(path).catch(() => null);
  return stats?.isDirectory() === true;
}

/** A damaged workbook counts as one table. Its problem is reported when that table is read. */
async function listReadableSheets(source: ByteSource): Promise<readonly string[]> {
  try {
    return await listSheetNames(source);
  } catch (error) {
    if (error instanceof UnreadableFileError) return [];
    throw error;
  }
}
