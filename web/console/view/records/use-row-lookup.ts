import { useEffect, useState } from 'preact/hooks';
import { findReferenceCandidates, type ReferenceLookup } from '../../api/find-rows.js';
import { ApiError } from '../../graphql/response.js';
import type { ReferenceCandidates } from '../../state/references.js';

/** How long typing must pause before a query is sent, so that there is about one query per word, not per letter. */
export const typingPauseMs = 250;

export type RowLookupResult = ReferenceCandidates | ApiError | 'pending';

/**
 * Searches for the rows that match a typed text. Returns `pending` until the result for the current text arrives,
 * never the rows of an earlier text or of earlier shared values. If `lookup` is null, sends no query and returns `pending`.
 */
export function useRowLookup(lookup: ReferenceLookup | null): RowLookupResult {
  const [lastResponse, setLastResponse] = useState<{ key: string | null; result: RowLookupResult } | null>(
    null,
  );
  const key = lookup === null ? null : formatLookupKey(lookup);

  useEffect(() => {
    if (lookup === null) return undefined;
    const { text } = lookup;
    const controller = new AbortController();

    const search = async () => {
      try {
        const result = await findReferenceCandidates(lookup, controller.signal);
        setLastResponse({ key, result });
      } catch (error) {
        if (controller.signal.aborted) return;
        if (!(error instanceof ApiError)) throw error;
        setLastResponse({ key, result: error });
      }
    };

    const timer = setTimeout(() => void search(), text === '' ? 0 : typingPauseMs);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [key, lookup?.space]);

  const isCurrent = lastResponse !== null && lastResponse.key === key;
  return isCurrent ? lastResponse.result : 'pending';
}

function formatLookupKey({ text, sharedValues = [] }: ReferenceLookup): string {
  const sharedTexts = sharedValues.map((value) => [value.field.name, value.text]);
  return JSON.stringify([text, sharedTexts]);
}
