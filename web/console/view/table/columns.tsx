import { useRef } from 'preact/hooks';
import type { FieldDescription, SpaceDescription } from '../../../spaces.js';
import type { Address } from '../../state/address.js';
import { fieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

const storageKeyOf = ({ many }: SpaceDescription): string => `employee-gateway.columns.${many}`;

function recall(space: SpaceDescription): string {
  try {
    return localStorage.getItem(storageKeyOf(space)) ?? '';
  } catch {
    return '';
  }
}

/** All fields are stored as no choice, so that a field that is declared later is shown too. */
function choose(space: SpaceDescription, fields: readonly FieldDescription[]): void {
  const columns = fields.map(({ name }) => name).join();
  try {
    localStorage.setItem(storageKeyOf(space), fields.length === space.fields.length ? '' : columns);
  } catch {
    // Storage can be blocked or full. The address has the choice.
  }
  navigate({ columns }, 'same');
}

/** Those of the address; otherwise those last chosen in this browser, or all. The key is always among them: it tells rows apart. */
export function columnsOf(space: SpaceDescription, address: Address): readonly FieldDescription[] {
  const names = (address.columns || recall(space)).split(',');
  const isKnown = space.fields.some(({ name }) => names.includes(name));
  return space.fields.filter(({ name, isKey }) => !isKnown || isKey || names.includes(name));
}

interface Props {
  readonly space: SpaceDescription;
  readonly columns: readonly FieldDescription[];
}

export function ColumnChooser({ space, columns }: Props) {
  const details = useRef<HTMLDetailsElement>(null);
  const close = () => details.current?.removeAttribute('open');
  const { fields } = space;
  const toggle = (field: FieldDescription) =>
    choose(
      space,
      fields.filter((each) => columns.includes(each) !== (each === field)),
    );
  return (
    <details
      ref={details}
      class="columns"
      onFocusOut={({ currentTarget, relatedTarget }) => {
        if (!(relatedTarget instanceof Node && currentTarget.contains(relatedTarget))) close();
      }}
      onKeyDown={({ key, currentTarget }) => {
        if (key !== 'Escape') return;
        currentTarget.querySelector('summary')?.focus();
        close();
      }}
    >
      <summary>Columns{columns.length < fields.length && ` ${columns.length}/${fields.length}`}</summary>
      {/* Focusable, so that a click on a label keeps the focus inside. */}
      <div role="group" aria-label="Columns" tabIndex={-1}>
        {fields.map((field) => (
          <label key={field.name}>
            <input
              type="checkbox"
              checked={columns.includes(field)}
              disabled={field.isKey}
              onChange={() => toggle(field)}
            />
            {fieldTitle(field)}
          </label>
        ))}
        <p>
          <Button kind="small" onPress={() => choose(space, fields)}>
            All
          </Button>{' '}
          <Button
            kind="small"
            onPress={() =>
              choose(
                space,
                fields.filter(({ isKey }) => isKey),
              )
            }
          >
            None
          </Button>
        </p>
      </div>
    </details>
  );
}
