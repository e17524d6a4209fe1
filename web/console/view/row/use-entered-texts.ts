import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToWords } from '../../../spaces.js';
import { findReferenceCandidates, type ReferenceLookup } from '../../api/find-rows.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { describeError } from '../../state/messages.js';
import { selectExactMatches } from '../../state/references.js';

interface Handlers {
  readonly isOffered: (row: ApiRow) => boolean;
  readonly onChoose: (row: ApiRow) => void;
  /** Receives the reason why a text has chosen no row. */
  readonly onRefuse: (problem: string, text: string) => void;
}

/**
 * Returns a function that takes a text which the user has ended with Enter, and chooses the row that the text names, as a reference in a
 * cell does. The texts are looked up in their order. Meanwhile, saving the form around `element` waits, because it would omit these rows.
 */
export function useEnteredTexts(
  element: RefObject<HTMLElement | null>,
  handlers: Handlers,
): (lookup: ReferenceLookup) => void {
  const [lookups, setLookups] = useState<readonly ReferenceLookup[]>([]);
  const [lookup] = lookups;
  const isSaveWaiting = useRef(false);
  // The form can change during a lookup.
  const latest = useRef(handlers);
  latest.current = handlers;

  useLayoutEffect(() => {
    const form = element.current?.closest('form');
    if (lookup === undefined) {
      if (isSaveWaiting.current) form?.requestSubmit();
      isSaveWaiting.current = false;
      return undefined;
    }

    const controller = new AbortController();
    const { signal } = controller;
    function deferSave(event: Event): void {
      event.preventDefault();
      event.stopImmediatePropagation();
      isSaveWaiting.current = true;
    }
    form?.addEventListener('submit', deferSave, { capture: true, signal });

    async function resolve(entered: ReferenceLookup): Promise<void> {
      const outcome = await findIntendedRow(entered, (row) => latest.current.isOffered(row), signal);
      if (outcome === null) return;
      if (typeof outcome === 'string') {
        isSaveWaiting.current = false;
        latest.current.onRefuse(`“${entered.text}” was not put in. ${outcome}`, entered.text);
      } else {
        latest.current.onChoose(outcome);
      }
      setLookups((waiting) => waiting.slice(1));
    }
    void resolve(lookup);
    return () => controller.abort();
  }, [lookup]);

  return (entered) => setLookups((waiting) => [...waiting, entered]);
}

/** Resolves to the only offered row that the text names, to a sentence that says why there is no such row, or to null after an abort. */
async function findIntendedRow(
  lookup: ReferenceLookup,
  isOffered: Handlers['isOffered'],
  signal: AbortSignal,
): Promise<ApiRow | string | null> {
  try {
    const { withId, others } = await findReferenceCandidates(lookup, signal);
    const offered = {
      withId: withId !== undefined && isOffered(withId) ? withId : undefined,
      others: others.filter(isOffered),
    };
    const [row, ...otherRows] = selectExactMatches(lookup, offered);
    if (row !== undefined && otherRows.length === 0) return row;

    const hasSuggestions = offered.others.length > 0;
    return hasSuggestions
      ? 'Choose one from the list.'
      : `No other ${camelCaseToWords(lookup.space.one)} matches.`;
  } catch (error) {
    if (signal.aborted) return null;
    if (error instanceof ApiError) return describeError(error);
    throw error;
  }
}
