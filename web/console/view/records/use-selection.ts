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

/** The checked rows of a page. Another address has none. */
export function useSelection(address: Address, listed: readonly Row[]): Selection {
  const [checked, select] = useState<readonly Row[]>([]);
  const [removing, setRemoving] = useState<readonly Row[]>([]);
  useLayoutEffect(() => {
    select([]);
    setRemoving([]);
  }, [formatAddress(address)]);
  const rows = listed.filter((row) => checked.some(({ id }) => id === row.id));
  return { rows, select, removing, setRemoving };
}
