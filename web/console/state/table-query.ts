/*
 * Writes the query of a table for a person to read and keep. Unlike the console's own query, it has no variables or aliases, and selects
 * only the visible columns.
 */

import { listColumns, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import type { ListPage } from '../graphql/records.js';
import { unescapeRowId } from './address.js';
import { buildListVariables, buildReadVariable, type ConsoleListRequest } from './list-request.js';
import { listSearchStrategies } from './search.js';

export interface ShownTable extends ConsoleListRequest {
  readonly columns: readonly FieldDescription[];
  /** The shown page, which tells the search, the order and the count that the cluster has accepted. */
  readonly page: ListPage;
}

/** The longest list of arguments or values that stays on one line. It fits the editor of Playground on a laptop. */
const maxInlineLength = 50;

/** Returns the formatted query for the rows that a table shows. */
export function formatTableQuery(table: ShownTable): string {
  const { space, address, columns, page } = table;
  const rowSelections = ['id', ...columns.flatMap(formatColumn)];
  if (address.id !== '') {
    const rowArguments = [`id: ${JSON.stringify(unescapeRowId(address.id))}`, ...formatReadArgument(table)];
    const rowField = formatSelection(space.one + formatItems('(', rowArguments, ')'), rowSelections);
    return formatSelection(`query ${space.type}`, [rowField]);
  }

  const listSelections = [formatSelection('nodes', rowSelections)];
  if (page.totalCount !== undefined) listSelections.push('totalCount');
  const listArguments = [...formatListArguments(table), ...formatReadArgument(table)];
  const listField = formatSelection(space.many + formatItems('(', listArguments, ')'), listSelections);
  return formatSelection(`query ${space.types}`, [listField]);
}

/** A reference selects the label that the table shows in place of the id. */
function formatColumn({ name, isReadable, relation }: FieldDescription): readonly string[] {
  if (!isReadable || name === 'id') return [];
  if (relation === null || relation.labelFields.length === 0) return [name];
  return [formatSelection(relation.name, relation.labelFields)];
}

function formatListArguments(table: ShownTable): readonly string[] {
  const { spaces, space, page } = table;
  const search = page.search ?? listSearchStrategies(space)[0];
  const { filter, orderBy, ...paging } = buildListVariables(table, search, page);

  const listArguments: string[] = [];
  if (Object.keys(filter).length > 0) listArguments.push(`filter: ${formatFilter(filter, space, spaces)}`);
  listArguments.push(`orderBy: ${formatValue(orderBy, String)}`);
  for (const [name, value] of Object.entries(paging)) listArguments.push(`${name}: ${JSON.stringify(value)}`);
  return listArguments;
}

/** Empty for a read from the leader, which is the default. */
function formatReadArgument({ address }: ShownTable): readonly string[] {
  const { node, read } = address;
  if (node === '' && read === 'LEADER') return [];
  return [`read: ${formatValue(buildReadVariable(address, null), node === '' ? String : JSON.stringify)}`];
}

/** Follows the filter through its relations, because only the field tells whether an operand is a string or the value of an enum. */
function formatFilter(filter: unknown, space: SpaceDescription, spaces: readonly SpaceDescription[]): string {
  return formatLiteral(filter, JSON.stringify, (value, key) => {
    const field = listColumns(space).find(({ name }) => name === key);
    if (field !== undefined) return formatValue(value, field.values === null ? JSON.stringify : String);

    const reference = space.fields.find(({ relation }) => relation?.name === key);
    const relatedSpace = spaces.find(({ many }) => many === reference?.relation?.many);
    if (relatedSpace !== undefined) return formatFilter(value, relatedSpace, spaces);
    return formatFilter(Array.isArray(value) ? flattenFilters(value, key) : value, space, spaces);
  });
}

/** Removes the needless levels of a list under `and` or `or`: `or: [{ or: [a, b] }, c]` becomes `or: [a, b, c]`. */
function flattenFilters(
  filters: readonly Readonly<Record<string, unknown>>[],
  key: string,
): readonly unknown[] {
  return filters.flatMap((filter) => {
    const nested = filter[key];
    const hasOnlyNested = Array.isArray(nested) && Object.keys(filter).length === 1;
    return hasOnlyNested ? flattenFilters(nested, key) : [filter];
  });
}

/** `JSON.stringify` for a scalar, whose JSON is also valid GraphQL, or `String` for the value of an enum. */
type LeafFormat = (value: unknown) => string;

function formatValue(value: unknown, formatLeaf: LeafFormat): string {
  return formatLiteral(value, formatLeaf, (part) => formatValue(part, formatLeaf));
}

function formatLiteral(
  value: unknown,
  formatLeaf: LeafFormat,
  formatPart: (part: unknown, key: string) => string,
): string {
  if (typeof value !== 'object' || value === null) return formatLeaf(value);

  const entries = Object.entries(value);
  if (Array.isArray(value)) {
    const items = entries.map(([index, item]) => formatPart(item, index));
    return formatItems('[', items, ']');
  }
  const fields = entries.map(([key, part]) => `${key}: ${formatPart(part, key)}`);
  return formatItems('{ ', fields, ' }');
}

/** Puts the items on one line if they are short, and otherwise each on its own line. */
function formatItems(open: string, items: readonly string[], close: string): string {
  const line = items.join(', ');
  const fitsOneLine = line.length <= maxInlineLength && !line.includes('\n');
  return fitsOneLine ? open + line + close : formatBlock(open.trim(), items, close.trim());
}

const formatSelection = (field: string, selections: readonly string[]): string =>
  formatBlock(`${field} {`, selections, '}');

function formatBlock(open: string, items: readonly string[], close: string): string {
  const indentedItems = items.map((item) => `  ${item.replaceAll('\n', '\n  ')}`);
  return [open, ...indentedItems, close].join('\n');
}
