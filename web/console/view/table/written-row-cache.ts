import { getCellValue, type ApiRow, type CellValue } from '../../graphql/records.js';
import { formatCellKey } from './cell-drafts.js';
import type { GridCell } from './grid.js';

interface CacheEntry {
  /** The row as the last write of the cell has returned it. */
  readonly row: ApiRow;
  /** Earlier values of the cell. A list that has one of these values has not seen the write yet. */
  readonly outdatedValues: readonly CellValue[];
}

/**
 * Keeps the row that the write of a table cell has returned, until the list of rows catches up. The list is updated
 * separately and later, so without this cache a saved cell would briefly show its old value again.
 */
export class WrittenRowCache {
  readonly #entriesByCell = new Map<string, CacheEntry>();

  get isEmpty(): boolean {
    return this.#entriesByCell.size === 0;
  }

  /** Records the result of a write. `expectedValue` is the value that the write was meant to replace. */
  remember(
    cell: GridCell,
    { storedRow, expectedValue }: { storedRow: ApiRow; expectedValue: CellValue },
  ): void {
    const key = formatCellKey(cell);
    const alreadyOutdated = this.#entriesByCell.get(key)?.outdatedValues ?? [];
    const listedValue = getCellValue(cell.row, cell.field);
    const storedValue = getCellValue(storedRow, cell.field);

    const earlierValues = [...alreadyOutdated, listedValue, expectedValue];
    const outdatedValues = earlierValues.filter((value) => value !== storedValue);
    this.#entriesByCell.set(key, { row: storedRow, outdatedValues });
  }

  /** Returns the cached row if `cell.row`, which comes from the list, is older. Otherwise evicts the entry and returns null. */
  getNewerRowOrEvict(cell: GridCell): ApiRow | null {
    const key = formatCellKey(cell);
    const entry = this.#entriesByCell.get(key);
    if (entry === undefined) return null;

    const listedValue = getCellValue(cell.row, cell.field);
    if (entry.outdatedValues.includes(listedValue)) return entry.row;

    // The list has caught up. If it has an old value again later, that is a new change, which must be shown.
    this.#entriesByCell.delete(key);
    return null;
  }

  clear(): void {
    this.#entriesByCell.clear();
  }
}
