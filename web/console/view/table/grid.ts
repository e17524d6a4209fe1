import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ConsoleAddress } from '../../state/address.js';
import { formatFieldTitle, formatRowName } from '../../state/values.js';
import type { RowSelection } from '../records/use-selection.js';

/** One field of one row of a space. */
export interface GridCell {
  readonly space: SpaceDescription;
  readonly row: ApiRow;
  readonly field: FieldDescription;
}

/** Returns a name such as `Price of Desk lamp`. */
export const formatCellName = ({ space, row, field }: GridCell): string =>
  `${formatFieldTitle(field)} of ${formatRowName(space, row)}`;

/**
 * - `amend`: the editor of the cell is open, and began with the current text.
 * - `replace`: the editor is open, and began empty.
 * - `locked`: the cell ignores typing, because the focus could not move on after an edit at the edge of the table.
 *   A user who types a series of values without looking would otherwise overwrite the cell with the next value.
 * - `fixed`: the user has tried to edit a read-only value, and the cell says why it cannot be edited.
 */
export type CellMode = 'amend' | 'replace' | 'locked' | 'fixed';

/** The current cell of the table. */
export interface GridCursor {
  readonly rowId: string;
  readonly fieldName: string;
  /** Null if the cell only shows its value. */
  readonly mode: CellMode | null;
}

/** The state and the actions that the head, rows and cells of the editable table share. */
export interface Grid {
  readonly space: SpaceDescription;
  /** The parsed URL fragment, with the filter, order and page of the list. */
  readonly address: ConsoleAddress;
  readonly columns: readonly FieldDescription[];
  /** The columns that stay in view while the table scrolls sideways. */
  readonly pinnedColumns: readonly FieldDescription[];
  /** The rows of the current page, in the order of the table. The table may also show rows that have left the page; they cannot be selected. */
  readonly selectableRows: readonly ApiRow[];
  readonly selection: RowSelection;
  /** The only cell that Tab reaches. Checkboxes, links and buttons are tab stops only in the row of this cell. */
  readonly cursor: GridCursor;
  /** Moves the cursor to a cell and resets its mode, which closes an open editor. */
  readonly moveCursor: (rowId: string, fieldName: string) => void;
  /** Moves the cursor to a cell, opens or locks the cell, and freezes the order of the rows. */
  readonly setCellMode: (cell: GridCell, mode: CellMode) => void;
}
