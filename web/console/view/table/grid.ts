import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import type { Row } from '../../graphql/records.js';
import type { Address } from '../../state/address.js';
import type { Selection } from '../records/use-selection.js';
import type { CellPlace } from './write-cell.js';

export interface Cursor {
  readonly id: string;
  readonly name: string;
  /**
   * `amend` and `replace` open the cell, the latter with an empty input. It is `locked` if the focus could not move on after an
   * edit: a user who types from a list would overwrite it with the next value.
   */
  readonly mode: 'amend' | 'replace' | 'locked' | null;
}

/** What the parts of a table share. */
export interface Grid {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly columns: readonly FieldDescription[];
  /** The rows that can be selected. */
  readonly listed: readonly Row[];
  readonly selection: Selection;
  /** The cell that Tab reaches. Only its row has further stops. */
  readonly cursor: Cursor;
  readonly point: (id: string, name: string) => void;
  readonly edit: (place: CellPlace, mode: Cursor['mode']) => void;
}
