import { OperatorError } from '../../base/errors.js';
import { quoteForShell } from '../../base/shell-words.js';
import { tableEndings, type FolderTable } from '../../import-export/folder/folder.js';
import type { ContentOptions } from '../../import-export/read/content.js';
import { parseReadOptions } from '../../import-export/read/options.js';
import { CommandArguments, type GivenOption } from '../command-arguments.js';
import { chooseFileFormat } from './file-format.js';
import { toParameters } from './parameters.js';

/*
 * The options for one table of a folder. An option applies to all tables, unless its value begins with the name of a file and a
 * colon, as in `--dates orders.csv:dmy`.
 */

const listPrefixes = ({ name, fileName }: FolderTable): readonly string[] => [`${name}:`, `${fileName}:`];

const findPrefix = ({ value }: GivenOption, table: FolderTable): string | undefined =>
  listPrefixes(table).find((prefix) => value?.startsWith(prefix));

const isForAllTables = (option: GivenOption, tables: readonly FolderTable[]): boolean =>
  tables.every((table) => findPrefix(option, table) === undefined);

/** Captures what looks like the name of a table before a colon. */
const tablePrefix = new RegExp(
  `^([^:]+\\.(?:${tableEndings.map((ending) => ending.slice(1)).join('|')})(?:#[^:]+)?):`,
  'i',
);

/** Refuses a misspelled file, because its option would apply to all files, with the name as part of the value. @throws OperatorError */
export function assertPrefixesExist({ options }: CommandArguments, tables: readonly FolderTable[]): void {
  for (const option of options) {
    const name = tablePrefix.exec(option.value ?? '')?.[1];
    if (name === undefined || !isForAllTables(option, tables)) continue;
    throw new OperatorError(`${option.name} names ${JSON.stringify(name)}, which is not in the folder`, [
      `use ${tables.map((table) => table.name).join(', ')}`,
    ]);
  }
}

/** A mapping fits only one file. @throws OperatorError */
export function assertColumnsNameTheirFile(
  { options }: CommandArguments,
  tables: readonly FolderTable[],
): void {
  const mapping = options.find((option) => option.name === '--columns' && isForAllTables(option, tables));
  if (mapping === undefined || tables.length === 1) return;
  throw new OperatorError('--columns must begin with the name of its file', [
    `use --columns ${quoteForShell(`FILE:${mapping.value}`)}, where FILE is one of ${tables.map(({ name }) => name).join(', ')}`,
  ]);
}

/** Returns the arguments as if the table were imported alone. Its own options come last, so they replace those for all tables. */
export function selectTableArguments(
  { options }: CommandArguments,
  table: FolderTable,
  tables: readonly FolderTable[],
): CommandArguments {
  const commonOptions = options.filter((option) => isForAllTables(option, tables));
  const ownOptions = options.flatMap((option) => {
    const prefix = findPrefix(option, table);
    return prefix === undefined ? [] : { name: option.name, value: option.value?.slice(prefix.length) };
  });
  const sheetOptions = table.sheet === null ? [] : [{ name: '--sheet', value: table.sheet }];
  return new CommandArguments([], [...commonOptions, ...ownOptions, ...sheetOptions]);
}

export const addOptions = (args: CommandArguments, options: readonly GivenOption[]): CommandArguments =>
  new CommandArguments(args.operands, [...args.options, ...options]);

/** @throws BadInputError */
export function parseTableOptions(args: CommandArguments, table: FolderTable): ContentOptions {
  const parameters = toParameters(args);
  return { ...parseReadOptions((name) => parameters.get(name)), format: chooseFileFormat(table.path, args) };
}

export const formatOption = ({ name, value }: GivenOption): string =>
  value === undefined ? name : `${name} ${quoteForShell(value)}`;
