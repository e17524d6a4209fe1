import { readdir, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import type { DisposeStack } from '../../base/dispose-stack.js';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { openUnchangedFile } from '../import/source.js';
import { UnreadableFileError, type ByteSource } from '../read/row-file.js';
import { listSheetNames } from '../read/table.js';

export const tableEndings = ['.csv', '.tsv', '.txt', '.dat', '.data', '.json', '.jsonl', '.ndjson', '.xlsx'];
/** Matches hidden files, and the lock files of Excel. */
const hiddenFileName = /^[.~]/;

/** Matches the texts that come with a data set. */
const documentName = /^(.*read[-_ ]?me(?![a-z]).*|licen[cs]e|changelog|copying|notice)\.txt$/i;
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
  resources: DisposeStack,
  onNotice: (line: string) => void,
): Promise<readonly FolderTable[]> {
  const isOneFile = hasTableEnding(folder) && !(await isFolder(folder));
  const paths = isOneFile ? [folder] : (await listTableFiles(folder)).map((name) => join(folder, name));

  const tables: FolderTable[] = [];
  for (const path of paths) {
    if (isOneFile || !documentName.test(basename(path))) tables.push(...(await openTables(path, resources)));
    else onNotice(`${path}: warning: The file is left out, because its name is that of a document`);
  }
  return tables;
}

async function openTables(path: string, resources: DisposeStack): Promise<readonly FolderTable[]> {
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

async function listTableFiles(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new OperatorError(`Cannot read the folder ${folder}`, [getErrorMessage(cause)], { cause });
  });

  const fileNames: string[] = [];
  for (const name of names.toSorted()) {
    if (hiddenFileName.test(name) || !hasTableEnding(name)) continue;
    if (!(await isFolder(join(folder, name)))) fileNames.push(name);
  }

  if (fileNames.length === 0)
    throw new OperatorError(`${folder} has no file to import`, [
      `its files must end in ${tableEndings.join(', ')}; folders within it are not read`,
    ]);
  if (fileNames.length > maxFiles)
    throw new OperatorError(`${folder} has ${fileNames.length} files`, [`at most ${maxFiles} are read`]);
  return fileNames;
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
