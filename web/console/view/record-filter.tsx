import { wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { allRows, type FilterText, parseAddress } from '../state/address.js';
import { filterInputsOf, filterProblemsOf } from '../state/list-request.js';
import { isNumber } from '../state/values.js';
import { Button } from './button.js';
import { navigate } from './navigation.js';
import { completeReference, ValueInput } from './value-input.js';

interface Props {
  readonly space: SpaceDescription;
  readonly filter: FilterText;
  readonly onReload: () => void;
}

export function RecordFilterForm({ space, filter, onReload }: Props) {
  const problems = filterProblemsOf(space, filter);
  const problem = Object.values(problems).join(' ');
  // Back undoes a whole text, not a letter.
  const type = (key: string, text: string) =>
    navigate(
      { ...allRows, filter: { ...filter, [key]: text } },
      key in filter && text !== '' ? 'same' : 'new',
    );
  return (
    <form
      class="filter"
      role="search"
      aria-label={`Filter ${wordsOf(space.many)}`}
      onSubmit={(event) => {
        event.preventDefault();
        onReload();
      }}
      noValidate
    >
      {filterInputsOf(space).map(({ key, label, field }) => (
        <label key={key} class={isNumber(field) ? 'narrow' : ''} onChange={() => void complete(key, field)}>
          <span>{label}</span>
          <ValueInput
            name={key}
            field={field}
            type="search"
            value={filter[key] ?? ''}
            aria-invalid={problems[key] !== undefined}
            aria-describedby={problems[key] === undefined ? undefined : 'filter-problem'}
            onInput={(text) => type(key, text)}
          />
        </label>
      ))}
      <button type="submit">Refresh</button>
      {problem !== '' && (
        <p class="field-problem" id="filter-problem" role="alert">
          {problem}{' '}
          <Button kind="small" onPress={() => navigate(allRows)}>
            Clear filter
          </Button>
        </p>
      )}
    </form>
  );
}

/** Applies a reference that was typed by its label. If the lookup fails, the input stays marked as invalid. */
async function complete(key: string, field: FieldDescription): Promise<void> {
  const typed = parseAddress(location.hash).filter[key] ?? '';
  const text = await completeReference(field, typed).catch(() => typed);
  const { filter } = parseAddress(location.hash);
  if (text !== typed && filter[key] === typed) navigate({ filter: { ...filter, [key]: text } }, 'same');
}
