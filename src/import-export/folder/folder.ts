import { readdir, stat } from 'node:fs/promises';
import { extname, join } from 'node:path';
import type { DisposeStack } from '../../base/dispose-stack.js';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { openUnchangedFile } from '../import/source.js';
import { UnreadableFileError, type ByteSource } from '../read/row-file.js';
import { listSheetNames } from '../read/table.js';

const tableEndings = ['.csv', '.tsv', '.txt', '.dat', '.data', '.json', '.jsonl', '.ndjson', '.xlsx'];
/** Matches hidden files, the lock files of Excel, and the texts that come with a data set. */
const otherFileName = /^[.~]|^(readme|licen[cs]e|changelog|copying|notice)\.txt$/i;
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
  /** Names the table in messages and options: `orders.csv`, or `shop.xlsx#Orders`. */
  readonly name: string;
  readonly source: ByteSource;
}

/** Opens the tables of a folder, sorted by the names of their files. `resources` closes them. Rejects with OperatorError. */
export async function openFolder(folder: string, resources: DisposeStack): Promise<readonly FolderTable[]> {
  const tables: FolderTable[] = [];
  for (const fileName of await listTableFiles(folder)) {
    const path = join(folder, fileName);
    const source = await openUnchangedFile(path, resources);
    const file = { path, fileName, source };

    const sheets = await listReadableSheets(source);
    if (sheets.length > 1) {
      tables.push(...sheets.map((sheet) => ({ ...file, sheet, title: sheet, name: `${fileName}#${sheet}` })));
    } else {
      const title = fileName.slice(0, -extname(fileName).length);
      tables.push({ ...file, sheet: null, title, name: fileName });
    }
  }
  return tables;
}

async function listTableFiles(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder).catch((cause: unknown) => {
    throw new OperatorError(`Cannot read the folder ${folder}`, [getErrorMessage(cause)], { cause });
  });

  const fileNames: string[] = [];
  for (const name of names.toSorted()) {
    if (otherFileName.test(name) || !tableEndings.includes(extname(name).toLowerCase())) continue;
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
