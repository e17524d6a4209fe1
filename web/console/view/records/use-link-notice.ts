import { useLayoutEffect, useState } from 'preact/hooks';
import type { ApiError } from '../../graphql/response.js';
import { type ConsoleAddress, firstPage, formatConsoleAddress } from '../../state/address.js';
import { buildListKey } from '../../state/list-request.js';
import { describeDroppedChoices, type UpdatedAddress } from '../../state/outdated-address.js';
import { hasCursor } from '../../state/pages.js';
import { navigate } from '../navigation.js';

/**
 * Corrects the URL of an outdated link, without a new history entry. Returns the notice about what the list lacks, until the user goes
 * to another list; otherwise null. `error` is the error of the list, because only the gateway can judge a cursor.
 */
export function useLinkNotice(
  requested: ConsoleAddress,
  { address, dropped }: UpdatedAddress,
  error: ApiError | null,
): string | null {
  const [notice, setNotice] = useState<{ text: string; listKey: string } | null>(null);
  const listKey = buildListKey(address);
  const requestedFragment = formatConsoleAddress(requested);
  const isOutdated = requestedFragment !== formatConsoleAddress(address);
  const isCursorRefused = hasCursor(address) && (error?.field === 'after' || error?.field === 'before');

  useLayoutEffect(() => setNotice((shown) => (shown?.listKey === listKey ? shown : null)), [listKey]);

  useLayoutEffect(() => {
    if (dropped.length > 0) setNotice({ text: describeDroppedChoices(dropped), listKey });
    if (isOutdated) navigate(address, 'same');
  }, [requestedFragment, isOutdated]);

  useLayoutEffect(() => {
    if (!isCursorRefused) return;
    const text = 'The page of this link no longer exists. The first page is shown.';
    setNotice({ text, listKey: buildListKey({ ...address, ...firstPage }) });
    navigate(firstPage, 'same');
  }, [isCursorRefused]);

  return notice?.text ?? null;
}
