import { BadInputError } from '../../base/errors.js';

/* The option `columns` of an import: a list with a field for each position (`a,b,-,c`), or pairs (`Header=field,#3=field`). */

/** The target of a column that is not imported. */
export const skipTarget = '-';

export interface MappedColumn {
  /** A header, a key of JSON, or a position such as `#3`. */
  readonly source: string;
  /** The name of a field, a label such as `category.name`, or `skipTarget`. */
  readonly target: string;
}

export interface ColumnMapping {
  readonly columns: readonly MappedColumn[];
  /** True if the option lists all columns in their order. The headers then have no meaning. */
  readonly isList: boolean;
  /** True if any column is selected by its header. */
  readonly usesHeaders: boolean;
}

/** `parts` is the option, split at all commas. @throws BadInputError */
export function parseColumnMapping(parts: readonly string[] = []): ColumnMapping {
  const isList = parts.length > 0 && !parts.some((part) => part.includes('='));
  if (isList) {
    const columns = parts.map((part, index) => ({
      source: formatPositionName(index),
      target: part.trim() || skipTarget,
    }));
    return { columns, isList, usesHeaders: false };
  }

  const columns = parsePairs(parts);
  return { columns, isList, usesHeaders: columns.some(({ source }) => !isPositionName(source)) };
}

function parsePairs(parts: readonly string[]): readonly MappedColumn[] {
  const columns: MappedColumn[] = [];
  // A header can have commas, as in `Price, net=price`. So a part without `=` is the beginning of the next pair.
  let pendingParts: string[] = [];
  for (const part of parts) {
    pendingParts.push(part);
    if (!part.includes('=')) continue;

    const pair = pendingParts.join(',');
    const equalsSign = pair.lastIndexOf('=');
    const target = pair.slice(equalsSign + 1).trim() || skipTarget;
    columns.push({ source: pair.slice(0, equalsSign).trim(), target });
    pendingParts = [];
  }

  if (pendingParts.join('').trim() !== '')
    throw new BadInputError('columns', 'must be a list such as a,b,-,c, or only pairs such as Header=a,#3=b');
  return columns;
}

/** Returns the name that selects a CSV column by its position: `#1` for the index 0. */
export const formatPositionName = (index: number): string => `#${index + 1}`;

export const isPositionName = (name: string): boolean => /^#[1-9]\d*$/.test(name);
