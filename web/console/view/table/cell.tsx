import { isSerialId, type FieldDescription } from '../../../spaces.js';
import { fieldValueOf, type Row } from '../../graphql/records.js';
import { formatAddress, inSpace, toAddress } from '../../state/address.js';
import { wholeText } from '../../state/copied-text.js';
import { fieldTitle, formatValue, isNumber } from '../../state/values.js';
import { CellEditor } from './cell-editor.js';
import { discardCell, saveCell, stateOf } from './cell-edits.js';
import { focusNeighbor } from './grid-focus.js';
import type { Grid } from './grid.js';

interface Props {
  readonly grid: Grid;
  readonly row: Row;
  readonly field: FieldDescription;
}

/** Of a text in a tooltip. The editor and the row's page have all of it. */
const maxPreviewLength = 1_000;

export const classOf = (field: FieldDescription): string =>
  isNumber(field) && field.relation === null ? 'number' : '';

export const pageOfRow = ({ address }: Grid, { id }: Row): string =>
  formatAddress({ ...address, row: toAddress(id) });

/** A reference leads to the row that it refers to, and a key to its own row. */
function linkOf({ grid, row, field }: Props): string | null {
  const value = fieldValueOf(row, field);
  if (field.relation === null || value === null) return field.isKey ? pageOfRow(grid, row) : null;
  return formatAddress({ ...inSpace(grid.address, field.relation.many), row: toAddress(String(value)) });
}

export function Cell({ grid, row: listed, field }: Props) {
  const { space, cursor } = grid;
  const place = { space, row: listed, field };
  const state = stateOf(place);
  const { row, edit, problem } = state;
  const isCurrent = cursor.id === row.id && cursor.name === field.name;
  const isLocked = isCurrent && cursor.mode === 'locked';
  const isOpen = isCurrent && cursor.mode !== null && !isLocked;
  const text = edit?.text ?? formatValue(row, field);
  const link = edit === null ? linkOf({ grid, row, field }) : null;
  const isName = field.name === space.label;
  const Tag = isName ? 'th' : 'td';

  // Only a cell that is cut has a tooltip, and shows it while it has the focus.
  function measure({ currentTarget: cell }: { currentTarget: HTMLElement }): void {
    const whole = edit?.text ?? wholeText(row, field);
    const { scrollWidth = 0, clientWidth = 0 } = cell.firstElementChild ?? {};
    if (scrollWidth <= clientWidth && !text.endsWith('…')) cell.removeAttribute('title');
    else cell.title = whole.length > maxPreviewLength ? `${whole.slice(0, maxPreviewLength)}…` : whole;
  }
  const action = (label: string, act: () => void) => (
    <button
      type="button"
      class="small"
      tabIndex={isCurrent ? 0 : -1}
      onClick={({ currentTarget }) => {
        focusNeighbor(currentTarget, 'here');
        act();
      }}
    >
      {label}
    </button>
  );

  return (
    <Tag
      scope={isName ? 'row' : undefined}
      class={classOf(field)}
      tabIndex={isCurrent ? 0 : -1}
      aria-readonly={!field.can.update}
      data-field={field.name}
      data-label={fieldTitle(field)}
      data-state={edit === null ? undefined : problem === null ? 'saving' : 'failed'}
      onFocus={(event) => {
        measure(event);
        grid.point(row.id, field.name);
      }}
      onClick={() => isLocked && grid.point(row.id, field.name)}
      onPointerEnter={measure}
      onDblClick={() => field.can.update && !isOpen && grid.edit(place, 'amend')}
    >
      <span class={isSerialId(field) || fieldValueOf(row, field) === null ? 'value muted' : 'value'}>
        {link === null ? (
          text
        ) : (
          <a href={link} tabIndex={isCurrent && field.relation !== null ? 0 : -1}>
            {text}
          </a>
        )}
      </span>
      {isOpen && (
        <CellEditor
          place={place}
          isReplacing={cursor.mode === 'replace'}
          onClose={() => grid.point(row.id, field.name)}
          onEdge={() => grid.edit(place, 'locked')}
        />
      )}
      {isLocked && (
        <p class="cell-edge" role="status">
          Last cell. F2 edits it.
        </p>
      )}
      {edit !== null && problem !== null && (
        <p class="cell-problem">
          <span role="alert">{problem}</span> {action('Save again', () => saveCell(place, edit.text, state))}{' '}
          {action('Discard', () => discardCell(place))}
        </p>
      )}
    </Tag>
  );
}
