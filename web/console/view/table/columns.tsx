import { useRef } from 'preact/hooks';
import { listColumns, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import type { ConsoleAddress } from '../../state/address.js';
import { findColumnByName } from '../../state/outdated-address.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

/*
 * Lets the user choose which fields of a space are shown as columns. The choice is a comma-separated list of field names. It is kept in
 * the address (the URL fragment) and in local storage.
 */

const getStorageKey = (space: SpaceDescription): string => `employee-gateway.columns.${space.many}`;

/** Returns the last choice made in this browser, or '' if there is no choice or storage is blocked. */
function readStoredChoice(space: SpaceDescription): string {
  try {
    return localStorage.getItem(getStorageKey(space)) ?? '';
  } catch {
    return '';
  }
}

function saveChoice(space: SpaceDescription, fields: readonly FieldDescription[]): void {
  const columns = fields.map(({ name }) => name).join(',');
  // Choosing all fields is stored as no choice, so that a field that is declared later is shown too.
  const hasAllFields = fields.length === listColumns(space).length;
  try {
    localStorage.setItem(getStorageKey(space), hasAllFields ? '' : columns);
  } catch {
    // Storage can be blocked or full. The address still has the choice.
  }
  navigate({ columns }, 'same');
}

/**
 * Returns the columns to show: the choice in the address, or else the stored choice, or else all fields.
 * The primary key is always included, because it tells rows apart.
 */
export function getVisibleColumns(
  space: SpaceDescription,
  address: ConsoleAddress,
): readonly FieldDescription[] {
  const choice = address.columns || readStoredChoice(space);
  const chosenFields = choice.split(',').map((name) => findColumnByName(space, name));
  const isChosen = (field: FieldDescription) => chosenFields.includes(field);

  const columns = listColumns(space);
  if (!columns.some(isChosen)) return columns;
  return columns.filter((field) => field.isKey || isChosen(field));
}

interface Props {
  readonly space: SpaceDescription;
  /** The fields that are shown now. */
  readonly columns: readonly FieldDescription[];
}

/** A dropdown with a checkbox for each field. It closes with Escape, and when the focus leaves it. */
export function ColumnChooser({ space, columns }: Props) {
  const fields = listColumns(space);
  const keyFields = fields.filter(({ isKey }) => isKey);
  const details = useRef<HTMLDetailsElement>(null);
  const close = () => details.current?.removeAttribute('open');

  function toggleColumn(toggledField: FieldDescription): void {
    const nextColumns = fields.filter((field) => {
      const isShown = columns.includes(field);
      return field === toggledField ? !isShown : isShown;
    });
    saveChoice(space, nextColumns);
  }

  return (
    <details
      ref={details}
      class="columns"
      onFocusOut={({ currentTarget, relatedTarget }) => {
        const staysInside = relatedTarget instanceof Node && currentTarget.contains(relatedTarget);
        if (!staysInside) close();
      }}
      onKeyDown={({ key, currentTarget }) => {
        if (key !== 'Escape') return;
        currentTarget.querySelector('summary')?.focus();
        close();
      }}
    >
      <summary>Columns{columns.length < fields.length && ` ${columns.length}/${fields.length}`}</summary>
      {/* The group is focusable, so that a click on a label keeps the focus inside the dropdown. */}
      <div role="group" aria-label="Columns" tabIndex={-1}>
        {fields.map((field) => (
          <label key={field.name}>
            <input
              type="checkbox"
              checked={columns.includes(field)}
              disabled={field.isKey}
              onChange={() => toggleColumn(field)}
            />
            {formatFieldTitle(field)}
          </label>
        ))}
        <p>
          <Button kind="small" onPress={() => saveChoice(space, fields)}>
            All
          </Button>{' '}
          <Button kind="small" onPress={() => saveChoice(space, keyFields)}>
            None
          </Button>
        </p>
      </div>
    </details>
  );
}
