import { useLayoutEffect, useState } from 'preact/hooks';
import { type Address, formatAddress, parseAddress } from '../state/address.js';

/** The current address. Links, Back and `navigate` change it. */
export function useAddress(): Address {
  const [fragment, setFragment] = useState(location.hash);
  useLayoutEffect(() => {
    const update = () => setFragment(location.hash);
    addEventListener('popstate', update);
    return () => removeEventListener('popstate', update);
  }, []);
  return parseAddress(fragment);
}

const fragmentWith = (changes: Partial<Address>): string =>
  formatAddress({ ...parseAddress(location.hash), ...changes });

/** The state of a new history entry is the fragment of the entry before it. */
export function navigate(changes: Partial<Address>, entry: 'new' | 'same' = 'new'): void {
  if (entry === 'new') history.pushState(fragmentWith({}), '', fragmentWith(changes));
  else history.replaceState(null, '', fragmentWith(changes));
  dispatchEvent(new PopStateEvent('popstate'));
}

/** Back undoes a whole text, not a letter. */
export const entryOfTyping = (before: string, after: string) =>
  before === '' || after === '' ? 'new' : 'same';

/** Returns to the history entry of the list if the dialog was opened from it: otherwise Back would find the list twice. */
export function closeDialog(): void {
  const closed = { edit: '', remove: '' };
  if (history.state !== fragmentWith(closed)) return navigate(closed, 'same');
  history.replaceState(null, '', fragmentWith(closed));
  history.back();
}
