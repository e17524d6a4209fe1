import { camelCaseToWords } from '../../../spaces.js';
import type { ReferenceLookup } from '../../api/find-rows.js';
import { type ApiRow, maxSuggestions } from '../../graphql/records.js';
import { describeCandidateRow } from '../../state/candidate-details.js';
import { formatFieldTitle, formatIdAndLabel } from '../../state/values.js';
import { SuggestionPopup } from './suggestion-popup.js';

interface Props {
  readonly id: string;
  /** The input that the list belongs to; null if it is not mounted. */
  readonly anchor: HTMLElement | null;
  readonly lookup: ReferenceLookup;
  readonly suggestions: readonly ApiRow[];
  /** The index of the suggestion that the arrow keys have highlighted, or -1. */
  readonly activeIndex: number;
  /** The number of rows that were found, including those that are not offered. */
  readonly foundCount: number;
  readonly onChoose: (row: ApiRow) => void;
}

/** The open list of a reference input: the suggested rows, or why there are none. */
export function SuggestionList({
  id,
  anchor,
  lookup,
  suggestions,
  activeIndex,
  foundCount,
  onChoose,
}: Props) {
  const { space, text } = lookup;
  return (
    <SuggestionPopup anchor={anchor}>
      <div id={id} role="listbox" aria-label="Suggestions">
        {suggestions.map((row, index) => (
          <div
            key={row.id}
            id={`${id}-${index}`}
            ref={(element) => {
              if (index === activeIndex) element?.scrollIntoView({ block: 'nearest' });
            }}
            role="option"
            aria-selected={index === activeIndex}
            onClick={() => onChoose(row)}
          >
            <span>{formatIdAndLabel(space, row)}</span>{' '}
            <small>{describeCandidateRow(space, row, text)}</small>
          </div>
        ))}
      </div>
      {foundCount === 0 && <p>{describeEmptyResult(lookup)}</p>}
      {foundCount > 0 && suggestions.length === 0 && (
        <p>The rows found are already here, or cannot be chosen.</p>
      )}
      {foundCount >= maxSuggestions && <p>Type more to find others.</p>}
    </SuggestionPopup>
  );
}

function describeEmptyResult({ space, sharedValues = [] }: ReferenceLookup): string {
  const noun = camelCaseToWords(space.one);
  if (sharedValues.length === 0) return `No ${noun} was found.`;

  const sharedTitles = sharedValues.map(({ field }) => formatFieldTitle(field).toLowerCase());
  return `No ${noun} with the same ${sharedTitles.join(' and ')} was found.`;
}
