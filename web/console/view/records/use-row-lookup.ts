import { useEffect, useState } from 'preact/hooks';
import { findReferenceCandidates, type ReferenceLookup } from '../../api/find-rows.js';
import type { ReferenceCandidates } from '../../state/references.js';

/** How long typing must pause before a query is sent, so that there is about one query per word, not per letter. */
export const typingPauseMs = 250;

export type RowLookupResult = ReferenceCandidates | 'failed' | 'pending';

/**
 * Searches for the rows that match a typed text. Returns `pending` until the result for the current text arrives,
 * never the rows of an earlier text. If `lookup` is null, sends no query and returns `pending`.
 */
export function useRowLookup(lookup: ReferenceLookup | null): RowLookupResult {
  const [lastResponse, setLastResponse] = useState<{ text: string; result: RowLookupResult } | null>(null);

  useEffect(() => {
    if (lookup === null) return undefined;
    const { text } = lookup;
    const controller = new AbortController();

    const search = async () => {
      try {
        const result = await findReferenceCandidates(lookup, controller.signal);
        setLastResponse({ text, result });
      } catch {
        if (!controller.signal.aborted) setLastResponse({ text, result: 'failed' });
      }
    };

    const timer = setTimeout(() => void search(), text === '' ? 0 : typingPauseMs);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [lookup?.text, lookup?.space]);

  const isForCurrentText = lastResponse !== null && lastResponse.text === lookup?.text;
  return isForCurrentText ? lastResponse.result : 'pending';
}
