import { useLayoutEffect, useState } from 'preact/hooks';
import type { Row } from '../../graphql/records.js';
import { type Address, formatAddress } from '../../state/address.js';

export interface Selection {
  /** Only rows of the page: a user never removes rows that are out of sight. */
  readonly rows: readonly Row[];
  readonly select: (rows: readonly Row[]) => void;
  /** The rows that the open dialog would remove. They stay the same while the list changes. */
  readonly removing: readonly Row[];
  readonly setRemoving: (rows: readonly Row[]) => void;
}

/** Checks the rows; unchecks them if all are checked. */
export function toggleRows(selection: Selection, rows: readonly Row[]): void {
  const others = selection.rows.filter(({ id }) => !rows.some((row) => row.id === id));
  selection.select(selection.rows.length - others.length === rows.length ? others : [...others, ...rows]);
}

/** The checked rows of a page. Another address has none, unless only the columns differ. */
export function useSelection(address: Address, listed: readonly Row[]): Selection {
  const [checked, select] = useState<readonly Row[]>([]);
  const [removing, setRemoving] = useState<readonly Row[]>([]);
  useLayoutEffect(() => {
    select([]);
    setRemoving([]);
  }, [formatAddress({ ...address, columns: '' })]);
  const rows = listed.filter((row) => checked.some(({ id }) => id === row.id));
  return { rows, select, removing, setRemoving };
}
