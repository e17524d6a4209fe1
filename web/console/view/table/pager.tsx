import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import type { Page } from '../../graphql/records.js';
import type { Address } from '../../state/address.js';
import { formatCount } from '../../state/format.js';
import { atNumber, hasCursor, numberOf, pageSizes, pagesOf, type Place, sizeOf } from '../../state/pages.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { Select } from '../select.js';

interface Props {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly page: Page;
}

const step = (label: string, place: Place | null) => (
  <Button kind="small" isDisabled={place === null} onPress={() => place && navigate(place)}>
    {label}
  </Button>
);

export function Pager({ space, address, page }: Props) {
  const { current, count, previous, next, numbered } = pagesOf(address, page);
  if (current === 1 && next === null) return null;
  return (
    <nav class="pager" aria-label={`Pages of ${wordsOf(space.many)}`}>
      {step('Previous', previous)}
      {numbered.map(([number, place], index) => (
        <button
          key={number}
          type="button"
          class={number - 1 > (numbered[index - 1]?.[0] ?? 0) ? 'small page after-gap' : 'small page'}
          aria-label={`Page ${number}`}
          aria-current={number === current ? 'page' : undefined}
          onClick={() => number !== current && navigate(place)}
        >
          {formatCount(number)}
        </button>
      ))}
      {step('Next', next)}
      {count !== null && count > numbered.length && <GoToPage count={count} last={numbered.at(-1)?.[1]} />}
    </nav>
  );
}

function GoToPage({ count, last }: { count: number; last: Place | undefined }) {
  return (
    <input
      aria-label="Go to page"
      placeholder="Go to"
      inputMode="numeric"
      onKeyDown={({ key, currentTarget: input }) => {
        const number = Number(input.value.replaceAll(/\D/g, ''));
        if (key !== 'Enter' || number < 1) return;
        navigate(number >= count && last !== undefined ? last : atNumber(number));
        input.value = '';
      }}
    />
  );
}

/** The new page has the first row of the former one. */
export function PageSize({ address }: Pick<Props, 'address'>) {
  const skipped = hasCursor(address) ? 0 : (numberOf(address) - 1) * sizeOf(address);
  return (
    <Select
      aria-label="Page size"
      value={String(sizeOf(address))}
      options={pageSizes.map((size) => [String(size), `${size} rows`])}
      onInput={(size) => navigate({ ...atNumber(Math.floor(skipped / Number(size)) + 1), size })}
    />
  );
}
