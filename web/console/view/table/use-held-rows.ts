import { useRef } from 'preact/hooks';
import { holdRows, type MarkedRow } from '../../state/marked-rows.js';
import type { RecordsState } from '../records/use-records.js';

export interface HeldRows {
  readonly rows: readonly MarkedRow[];
  /** True if the list has other rows by now, or another order. */
  readonly isOutdated: boolean;
  readonly hold: () => void;
}

/** After `hold`, rows keep their places until the list is read again: a corrected price must not move its row away from the user. */
export function useHeldRows({ key, rows: current }: RecordsState): HeldRows {
  const shown = useRef({ key, rows: current, isHeld: false });
  const isHeld = shown.current.isHeld && shown.current.key === key;
  const rows = isHeld ? holdRows(shown.current.rows, current) : current;
  shown.current = { key, rows, isHeld };
  return {
    rows,
    isOutdated: rows.some(({ row }, index) => row.id !== current[index]?.row.id),
    hold: () => (shown.current.isHeld = true),
  };
}
