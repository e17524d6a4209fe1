import { useLayoutEffect, useRef } from 'preact/hooks';
import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import { type Address, type Condition, firstPage, newList } from '../../state/address.js';
import { filterFieldsOf, newCondition } from '../../state/conditions.js';
import { searchesOf } from '../../state/search.js';
import { fieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { entryOfTyping, navigate } from '../navigation.js';
import { Select } from '../select.js';
import { ConditionRow } from './condition-row.js';

interface List {
  readonly space: SpaceDescription;
  readonly address: Address;
}

interface Props extends List {
  readonly spaces: readonly SpaceDescription[];
  readonly onReload: () => void;
}

/** The search, the conditions and the second order of a list. */
export function RecordFilterForm({ spaces, space, address, onReload }: Props) {
  const { filter } = address;
  const fields = filterFieldsOf(space, spaces);
  const usual = fields.find(({ path }) => path === space.label) ?? fields[0];
  const form = useRef<HTMLFormElement>(null);
  const isAdding = useRef(false);
  useLayoutEffect(() => {
    if (isAdding.current) form.current?.querySelector<HTMLElement>('.condition:last-child select')?.focus();
    isAdding.current = false;
  }, [filter.length]);
  function add(condition: Condition): void {
    isAdding.current = true;
    navigate({ filter: [...filter, condition] });
  }
  return (
    <form
      ref={form}
      class="filter"
      role="search"
      aria-label={`Filter ${wordsOf(space.many)}`}
      onSubmit={(event) => {
        event.preventDefault();
        onReload();
      }}
      noValidate
    >
      <div class="tools">
        <SearchBox space={space} address={address} />
        {usual !== undefined && <Button onPress={() => add(newCondition(usual))}>Add filter</Button>}
        <button type="submit">Refresh</button>
        <SecondOrder space={space} address={address} />
      </div>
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
    </form>
  );
}

function SearchBox({ space, address: { search } }: List) {
  const [{ fields, exact = [] }] = searchesOf(space);
  const place =
    space.search?.isDeclared === true
      ? [...fields, ...exact].map(fieldTitle).join(', ').toLowerCase()
      : wordsOf(space.many);
  return (
    <input
      type="search"
      name="search"
      aria-label="Search"
      placeholder={`Search ${place}`}
      maxLength={200}
      autocomplete="off"
      value={search}
      onInput={({ currentTarget: { value } }) =>
        navigate({ ...newList, search: value }, entryOfTyping(search, value))
      }
    />
  );
}

/** Ids have no ties, so their order needs no second one. */
function SecondOrder({ space, address }: List) {
  const options = space.fields.flatMap((field) =>
    field.order === null || ['ID', address.order].includes(field.order)
      ? []
      : ([
          [field.order, `Then by ${fieldTitle(field)}`],
          [`${field.order}-DESC`, `Then by ${fieldTitle(field)}, descending`],
        ] as const),
  );
  if (address.order === 'ID' || options.length === 0) return null;
  return (
    <Select
      aria-label="Second order"
      value={address.thenBy}
      options={[['', 'No second order'], ...options]}
      onInput={(thenBy) => navigate({ ...firstPage, thenBy })}
    />
  );
}
