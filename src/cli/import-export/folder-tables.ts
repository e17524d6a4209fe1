import { OperatorError } from '../../base/errors.js';
import type { FolderTable } from '../../import-export/folder/folder.js';
import { findSpaceByTitle } from '../../import-export/folder/matching.js';
import { orderByDependencies } from '../../import-export/folder/order.js';
import { listChangeableFields, listDeclaredSpaces, type Space } from '../../records/model/space.js';
import type { CommandArguments } from '../command-arguments.js';
import { assertColumnsNameTheirFile, assertPrefixesExist, selectTableArguments } from './table-options.js';

/* Decides which tables of a folder are imported, into which spaces, in which order, and with which options. */

export interface MatchedTable {
  readonly table: FolderTable;
  readonly space: Space;
  /** The arguments with which the table would be imported alone. */
  readonly args: CommandArguments;
}

export interface FolderMatch {
  /** Each table comes after the tables that it refers to, except in a cycle. */
  readonly matched: readonly MatchedTable[];
  /** The tables whose names are those of no space. */
  readonly unmatched: readonly FolderTable[];
}

/** @throws OperatorError */
export function matchTables(
  tables: readonly FolderTable[],
  spaces: readonly Space[],
  args: CommandArguments,
): FolderMatch {
  assertPrefixesExist(args, tables);
  assertColumnsNameTheirFile(args, tables);
  const matched: MatchedTable[] = [];
  const unmatched: FolderTable[] = [];
  for (const table of tables) {
    // The space of a file with a namesake, such as `sales.csv` beside `sales.json`, has the ending in its name.
    const space = findSpaceByTitle(table.name, spaces) ?? findSpaceByTitle(table.title, spaces);
    if (space === undefined) {
      unmatched.push(table);
      continue;
    }

    const rival = matched.find((other) => other.space === space);
    if (rival !== undefined)
      throw new OperatorError(`${rival.table.name} and ${table.name} both have rows of ${space.name}`, [
        `move one of them out of the folder, and import it afterwards with import ${space.name} FILE`,
      ]);

    matched.push({ table, space, args: selectTableArguments(args, table, tables) });
  }

  if (matched.length === 0) {
    const names = listDeclaredSpaces(spaces).map(({ name }) => name);
    throw new OperatorError('No file is named after a space', [
      `the spaces are ${names.join(', ')}`,
      'to declare a space for each file, see adopt --files',
    ]);
  }
  return { matched: orderByReferences(matched), unmatched };
}

/** Far above the number of references in a space, so that a cycle is broken at nullable references wherever that is possible. */
const costOfRequiredReference = 1000;

function orderByReferences(tables: readonly MatchedTable[]): readonly MatchedTable[] {
  return orderByDependencies(tables, ({ space }) =>
    space.fields.flatMap((field) => {
      const target = tables.find((other) => other.space.name === field.references);
      const canBeSetLast = field.isNullable && listChangeableFields(space).includes(field);
      return target === undefined ? [] : { target, cost: canBeSetLast ? 1 : costOfRequiredReference };
    }),
  );
}
