import { useLayoutEffect, useRef } from 'preact/hooks';
import { camelCaseToWords, type SpaceDescription } from '../../../spaces.js';
import { type ConsoleAddress, type AddressCondition, newList } from '../../state/address.js';
import { listFilterFields, newCondition } from '../../state/conditions.js';
import { listSearchStrategies } from '../../state/search.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { chooseHistoryEntryForTyping, navigate } from '../navigation.js';
import { Select } from '../select.js';
import { ConditionRow } from './condition-row.js';

interface ListProps {
  /** The space whose rows are listed. */
  readonly space: SpaceDescription;
  /** The parsed URL fragment. It holds the whole state of this form, so each change is a navigation. */
  readonly address: ConsoleAddress;
}

interface Props extends ListProps {
  /** All spaces that the user may read, for conditions on related rows. */
  readonly spaces: readonly SpaceDescription[];
  readonly onReload: () => void;
}

/** The search box in the toolbar, and the conditions of the filter below it. */
export function RecordFilterForm({ spaces, space, address, onReload }: Props) {
  const { filter } = address;
  const fields = listFilterFields(space, spaces);
  // `space.label` is the text field that names a row, such as `title`, or null.
  const defaultField = fields.find(({ path }) => path === space.label) ?? fields[0];

  // A condition gets the focus if the user has added it with the button, but not after Back or a link.
  const form = useRef<HTMLFormElement>(null);
  const shouldFocusLastCondition = useRef(false);
  useLayoutEffect(() => {
    if (!shouldFocusLastCondition.current) return;
    form.current?.querySelector<HTMLElement>('.condition:last-child select')?.focus();
    shouldFocusLastCondition.current = false;
  }, [filter.length]);

  function addCondition(condition: AddressCondition): void {
    shouldFocusLastCondition.current = true;
    navigate({ filter: [...filter, condition] });
  }

  return (
    <form
      ref={form}
      class="filter"
      role="search"
      aria-label={`Filter ${camelCaseToWords(space.many)}`}
      onSubmit={(event) => {
        event.preventDefault();
        onReload();
      }}
      noValidate
    >
      <div class="search icon-search">
        <SearchBox space={space} address={address} />
      </div>
      {defaultField !== undefined && (
        <Button kind="tool icon-filter" onPress={() => addCondition(newCondition(defaultField))}>
          <span class="tool-label">Add filter</span>
        </Button>
      )}
      {filter.length > 0 && (
        <div class="conditions">
          {filter.length > 1 && (
            <Select
              aria-label="Match"
              value={address.match}
              options={[
                ['all', 'Match all filters'],
                ['any', 'Match any filter'],
              ]}
              onInput={(match) => navigate({ ...newList, match })}
            />
          )}
          {filter.map((condition, index) => (
            <ConditionRow key={index} fields={fields} condition={condition} index={index} />
          ))}
        </div>
      )}
      {/* Enter submits a form with several inputs only if the form has such a button. */}
      <button type="submit" hidden />
    </form>
  );
}

function SearchBox({ space, address }: ListProps) {
  function changeSearch(search: string): void {
    const historyEntry = chooseHistoryEntryForTyping(address.search, search);
    navigate({ ...newList, search }, historyEntry);
  }

  return (
    <input
      type="search"
      name="search"
      aria-label="Search"
      placeholder={`Search ${describeSearchTarget(space)}`}
      maxLength={200}
      autocomplete="off"
      value={address.search}
      onInput={({ currentTarget }) => changeSearch(currentTarget.value)}
    />
  );
}

/** Names the searched fields if the space declares a full-text search, and otherwise the space itself. */
function describeSearchTarget(space: SpaceDescription): string {
  if (space.search?.isDeclared !== true) return camelCaseToWords(space.many);

  const [preferredSearch] = listSearchStrategies(space);
  const exactMatchFields = preferredSearch.exact ?? [];
  const searchedFields = [...preferredSearch.fields, ...exactMatchFields];
  return searchedFields.map(formatFieldTitle).join(', ').toLowerCase();
}
