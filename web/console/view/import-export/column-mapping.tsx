import { camelCaseToWords, type SpaceDescription } from '../../../spaces.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { Select, type DropDownOptions } from '../select.js';
import type { ColumnMapping } from './use-column-mapping.js';

interface Props {
  readonly space: SpaceDescription;
  readonly mapping: ColumnMapping;
}

/** Lets the user choose the field of each column of a file, beside the first cells of that column. */
export function ColumnMappingForm({ space, mapping }: Props) {
  const { layout, targets, hasHeader, onTarget, onHeader } = mapping;
  const options: DropDownOptions = [
    ['', 'Choose…'],
    ['-', 'Skip'],
    ...layout.targets.map((target) => [target, formatTarget(space, target)] as const),
  ];

  return (
    <fieldset class="column-mapping">
      <legend>Columns</legend>
      <RememberedNotice mapping={mapping} />
      {layout.names !== 'keys' && (
        <label class="option">
          <input
            type="checkbox"
            checked={hasHeader === true}
            indeterminate={hasHeader === null}
            onChange={() => onHeader(!hasHeader)}
          />
          The first line is a header
        </label>
      )}
      <div class="field-choices">
        {layout.columns.map((column, index) => {
          const isHeaderARow = layout.names === 'header' && hasHeader !== true;
          const name = isHeaderARow ? '' : column.header;
          const samples = isHeaderARow ? [column.header, ...column.samples] : column.samples;
          const target = targets[index] ?? '';
          return (
            <div key={index}>
              <span class="caption">{name || `Column ${index + 1}`}</span>
              <Select
                aria-label={`Field for ${name || `column ${index + 1}`}`}
                aria-invalid={target === '' && (name !== '' || samples.length > 0)}
                value={target}
                options={options}
                onInput={(nextTarget) => onTarget(index, nextTarget)}
              />
              <span class="caption samples" title={samples.join('\n')}>
                {samples.join(' · ')}
              </span>
            </div>
          );
        })}
      </div>
    </fieldset>
  );
}

/** Says which earlier import the mapping comes from, and offers to discard the mapping. */
function RememberedNotice({ mapping }: { readonly mapping: ColumnMapping }) {
  const { layout, remembered, onDiscard } = mapping;
  if (remembered === undefined) return null;

  // Without a header, an unrelated file can get the mapping, and its values can fit the wrong fields without any problem.
  const isUncertain = layout.names === 'none';

  function discard(): void {
    // The button disappears, so the focus moves to the control for the next step.
    document.querySelector<HTMLElement>('.column-mapping select')?.focus();
    onDiscard();
  }

  return (
    <div class={isUncertain ? 'notice uncertain' : 'notice'}>
      <span role="alert">
        This mapping is remembered from your import of {remembered.fileName ?? 'an earlier file'}.{' '}
        {isUncertain
          ? 'Without a header, only the number of columns was compared. Check the field of each column.'
          : 'The columns have the same names.'}
      </span>
      <Button onPress={discard}>Discard mapping</Button>
    </div>
  );
}

/** Returns `Price` for a field, `Category id` for a reference, and `Category, by name` for the label `category.name`. */
function formatTarget(space: SpaceDescription, target: string): string {
  const [name, labelField] = target.split('.');
  const field = space.fields.find(
    (candidate) => (labelField ? candidate.relation?.name : candidate.name) === name,
  );
  if (field === undefined) return target;

  // The option `timezone`, and not the title of the field, says in which zone the times of a file are.
  const title = formatFieldTitle(field).replace(' (UTC)', '');
  if (labelField !== undefined) return `${title}, by ${camelCaseToWords(labelField)}`;
  return field.relation ? `${title} id` : title;
}
