/*
 * The fragment of the address is the only record of what the user has chosen:
 * `#space=employees&name-contains=Ada&order=SALARY&edit=7`. All functions are pure.
 */

/** The typed filter values, by the key of their input. */
export type FilterText = Readonly<Record<string, string>>;

/** An empty text means that nothing is chosen. */
const defaults = {
  space: '',
  /** A consistency, unless `node` names the node to read from. */
  read: 'LEADER',
  node: '',
  /** The only row of the list. */
  id: '',
  order: 'ID',
  direction: 'ASC',
  /** Cursors. */
  after: '',
  before: '',
  /** The id of the row in the open dialog; `edit=new` adds one. */
  edit: '',
  remove: '',
};

export type Address = Readonly<typeof defaults> & { readonly filter: FilterText };

export const firstPage = { after: '', before: '' };
export const allRows = { ...firstPage, id: '', filter: {} };

/** Every unknown key counts as a filter, so that none is dropped without a message. */
export function parseAddress(fragment: string): Address {
  const entries = [...new URLSearchParams(fragment.slice(1))].filter(([, value]) => value !== '');
  return {
    ...defaults,
    ...Object.fromEntries(entries.filter(([key]) => Object.hasOwn(defaults, key))),
    filter: Object.fromEntries(entries.filter(([key]) => !Object.hasOwn(defaults, key))),
  };
}

export function formatAddress({ filter, ...choices }: Address): string {
  const omitted = new Map(Object.entries(defaults));
  const entries = Object.entries({ ...choices, ...filter }).filter(
    ([key, value]) => value !== (omitted.get(key) ?? ''),
  );
  return `#${new URLSearchParams(entries).toString()}`;
}

/** The first page of a space, read from the same source. */
export const inSpace = ({ read, node }: Address, space: string): Address => ({
  ...defaults,
  filter: {},
  read,
  node,
  space,
});

/** An id that would mean no row, or a new one, gets a `~` in front. */
export const toAddress = (id: string): string => (/^(new$|~|$)/.test(id) ? `~${id}` : id);
export const fromAddress = (text: string): string => text.replace(/^~/, '');
