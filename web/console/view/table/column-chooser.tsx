import { listColumns, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { getStorageKey } from './columns.js';

interface Props {
  readonly space: SpaceDescription;
  /** The fields that are shown now. */
  readonly columns: readonly FieldDescription[];
}

/** A checkbox for each field, which shows or hides its column. */
export function ColumnChooser({ space, columns }: Props) {
  const fields = listColumns(space);
  const keyFields = fields.filter(({ isKey }) => isKey);

  function toggleColumn(toggledField: FieldDescription): void {
    const nextColumns = fields.filter((field) => {
      const isShown = columns.includes(field);
      return field === toggledField ? !isShown : isShown;
    });
    saveChoice(space, nextColumns);
  }

  return (
    <>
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
    </>
  );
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
