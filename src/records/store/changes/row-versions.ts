import type { Row } from '../../model/row.js';
import type { ChangeLogEntry } from '../../protocol/changes.js';

/** Returns the row before a change and the row after it. An addition or a removal has only one of the two. */
export const listRowVersions = ({
  previous,
  row,
}: Pick<ChangeLogEntry, 'previous' | 'row'>): readonly Row[] =>
  [previous, row].filter((version) => version !== null);
