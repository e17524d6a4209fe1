import type { Row } from '../../graphql/records.js';
import { toAddress } from '../../state/address.js';
import { navigate } from '../navigation.js';
import { toggleRows } from '../records/use-selection.js';
import { discardCell, stateOf } from './cell-edits.js';
import { focusNeighbor, type Step } from './grid-focus.js';
import type { Grid } from './grid.js';

const steps: Readonly<Record<string, Step>> = {
  ArrowUp: 'up',
  ArrowDown: 'down',
  ArrowLeft: 'left',
  ArrowRight: 'right',
  Home: 'first',
  End: 'last',
  PageUp: 'pageUp',
  PageDown: 'pageDown',
};

/** AltGr, which some systems report as Ctrl and Alt, types characters too. */
const isTyping = ({ key, ctrlKey, altKey, metaKey }: KeyboardEvent): boolean =>
  /^(.|Dead|Process|Backspace|Delete)$/u.test(key) && !metaKey && ctrlKey === altKey;

/** The keys of a row, while none of its cells is open. */
export function onRowKey(event: KeyboardEvent, grid: Grid, row: Row): void {
  const { key, target, shiftKey, altKey, ctrlKey, metaKey } = event;
  if (!(target instanceof HTMLElement) || target.closest('.editor') !== null) return;
  const { space, columns, selection, listed } = grid;
  const step = steps[key];
  if (step !== undefined && !altKey) {
    event.preventDefault();
    if (shiftKey && (step === 'up' || step === 'down')) {
      const next = listed[listed.findIndex(({ id }) => id === row.id) + (step === 'up' ? -1 : 1)];
      selection.select([...selection.rows, row, next ?? row]);
    }
    return void focusNeighbor(target, step);
  }
  const field = columns.find(({ name }) => name === target.dataset['field']);
  if (field === undefined) return;
  const place = { space, row, field };
  if (grid.cursor.mode === 'locked' && (key === 'Enter' || isTyping(event))) return event.preventDefault();
  if (key === ' ') toggleRows(selection, [row]);
  else if (key === 'a' && (ctrlKey || metaKey)) selection.select(listed);
  else if (key === 'Escape' && stateOf(place).problem !== null) discardCell(place);
  else if (key === 'Escape') selection.select([]);
  else if ((key === 'Enter' || key === 'F2') && field.can.update) grid.edit(place, 'amend');
  else if (key === 'Enter') navigate({ row: toAddress(row.id) });
  // The default action of the key then types into the editor.
  else return isTyping(event) && field.can.update ? grid.edit(place, 'replace') : undefined;
  event.preventDefault();
}
