import { useLayoutEffect } from 'preact/hooks';
import { wordsOf, titleOf, type SpaceDescription } from '../../../spaces.js';
import { formatAddress, inSpace, toAddress } from '../../state/address.js';
import { counted } from '../../state/format.js';
import type { LiveState } from '../../state/live-state.js';
import type { MarkedRow } from '../../state/marked-rows.js';
import { beginningOf } from '../../state/messages.js';
import { Button } from '../button.js';
import { PendingNotice } from '../pending-notice.js';
import { discardCell, savableIn, unsavedIn, useCellEdits } from './cell-edits.js';
import type { Grid } from './grid.js';

interface Props extends Pick<Grid, 'space' | 'address' | 'columns'> {
  readonly rows: readonly MarkedRow[];
  readonly live: LiveState;
}

const find = (selector: string) => document.querySelector<HTMLElement>(selector);
const focusFirst = () => (find('[data-state=failed]') ?? find('.unsaved a'))?.focus();

/** Counts the cells that are not stored, since the user may have typed on for a screen or more. */
export function UnsavedCount({ space, rows, live }: Pick<Props, 'space' | 'rows' | 'live'>) {
  const savable = savableIn(
    space,
    rows.map(({ row }) => row),
  );
  useLayoutEffect(() => {
    for (const { place, isStored } of savable) if (isStored) discardCell(place);
  });
  function saveAll(): void {
    // The button disappears.
    focusFirst();
    for (const cell of savable) cell.save();
  }
  const unsaved = unsavedIn(space);
  const { length } = unsaved.filter(({ problem }) => problem !== null);
  return (
    <>
      {length > 0 && (
        <Button kind="small danger" onPress={focusFirst}>
          {counted(length, 'cell')} not saved
        </Button>
      )}
      {savable.length > 0 && (
        <Button kind="small" onPress={saveAll}>
          Save all
        </Button>
      )}
      {unsaved.length > length && (
        <PendingNotice live={live} action={`Saving ${counted(unsaved.length - length, 'cell')}`} />
      )}
    </>
  );
}

/** The errors of cells that the table does not have: on another page, or in a hidden column. */
export function UnsavedElsewhere({ space, address, columns, rows }: Omit<Props, 'live'>) {
  const elsewhere = unsavedIn(space).filter(
    ({ id, name, problem }) =>
      problem !== null &&
      !(rows.some(({ row }) => row.id === id) && columns.some((each) => each.name === name)),
  );
  return (
    <>
      {elsewhere.map(({ id, name, text, problem, discard }) => (
        <p key={`${name} ${id}`} class="problem unsaved" role="alert">
          <a href={formatAddress({ ...inSpace(address, space.many), id: toAddress(id), columns: name })}>
            {titleOf(name)} of {wordsOf(space.one)} {id}
          </a>
          , “{beginningOf(text)}”: {problem}
          <Button kind="small" onPress={discard}>
            Discard
          </Button>
        </p>
      ))}
    </>
  );
}

/** Leads back to the refused cells of each space whose table is not shown. A refusal can arrive after the user has left. */
export function UnsavedSpaces({
  spaces,
  address,
}: Pick<Props, 'address'> & { readonly spaces: readonly SpaceDescription[] }) {
  useCellEdits();
  const isTable = address.view === 'data' && address.row === '' && address.groups === '';
  return (
    <>
      {spaces.map((space) => {
        const { length } = unsavedIn(space).filter(({ problem }) => problem !== null);
        return length === 0 || (isTable && space.many === address.space) ? null : (
          <p key={space.many} class="problem" role="alert">
            {counted(length, 'cell')} not saved in{' '}
            <a href={formatAddress(inSpace(address, space.many))}>{titleOf(space.many)}</a>
          </p>
        );
      })}
    </>
  );
}
