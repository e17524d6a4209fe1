import type { SpaceDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';

/* Passes the row that the write of a cell has returned to the views that show this row. Nothing is kept here. */

type Listener = (storedRow: ApiRow, spaceName: string) => void;

const listeners = new Set<Listener>();

/** Calls the listener after each write of a cell in this space. The row has no derived fields. Returns a function that unsubscribes. */
export function subscribeToStoredRows(
  space: SpaceDescription,
  onStored: (storedRow: ApiRow) => void,
): () => void {
  const listener: Listener = (storedRow, spaceName) => {
    if (spaceName === space.many) onStored(storedRow);
  };
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function announceStoredRow(space: SpaceDescription, storedRow: ApiRow): void {
  for (const listener of listeners) listener(storedRow, space.many);
}
