/*
 * The fragment of the address is the only record of what the user has chosen:
 * `#space=employees&name-contains=Ada&order=SALARY&edit=7`. All functions are pure.
 */

/** `department.title-eq=Sales`, with the value as it was typed. */
export interface Condition {
  readonly path: string;
  readonly operator: string;
  readonly text: string;
}

export const conditionKey = ({ path, operator }: Condition): string =>
  operator === '' ? path : `${path}-${operator}`;

/** An empty text means that nothing is chosen. */
const defaults = {
  /** `data`, `relations` or `cluster`. */
  view: 'data',
  space: '',
  /** A consistency, unless `node` names the node to read from. */
  read: 'LEADER',
  node: '',
  /** The only row of the list. */
  id: '',
  search: '',
  /** `any` if one of the conditions is enough. */
  match: 'all',
  order: 'ID',
  direction: 'ASC',
  /** The second order: `NAME` or `NAME-DESC`. */
  thenBy: '',
  page: '1',
  /** Rows on a page. */
  size: '',
  /** The names of the fields in the table, with commas. */
  columns: '',
  /** What the rows are grouped by: `COUNTRY`, or `*` for the usual field. */
  groups: '',
  /** What the bars of groups show, if not the count: `sum-TOTAL` or `average-TOTAL`. */
  measure: '',
  /** `value` or `size`, if the groups are not in their usual order. */
  rank: '',
  /** The id of the row whose page is shown. */
  row: '',
  /** Cursors. */
  after: '',
  before: '',
  /** The id of the row in the open dialog; `edit=new` adds one. */
  edit: '',
  remove: '',
};

export type Address = Readonly<typeof defaults> & { readonly filter: readonly Condition[] };

export const firstPage = { page: '1', after: '', before: '' };
export const newList = { ...firstPage, id: '' };
export const ungrouped = { ...firstPage, groups: '', measure: '', rank: '' };
export const allRows = { ...newList, search: '', match: 'all', filter: [] };

/** Every unknown key counts as a filter, so that none is dropped without a message. */
export function parseAddress(fragment: string): Address {
  const entries = [...new URLSearchParams(fragment.slice(1))];
  return {
    ...defaults,
    ...Object.fromEntries(entries.filter(([key, value]) => Object.hasOwn(defaults, key) && value !== '')),
    filter: entries
      .filter(([key]) => !Object.hasOwn(defaults, key))
      .map(([key, text]) => {
        const [path = '', ...rest] = key.split('-');
        return { path, operator: rest.join('-'), text };
      }),
  };
}

export function formatAddress({ filter, ...choices }: Address): string {
  const omitted = new Map(Object.entries(defaults));
  const entries = [
    ...Object.entries(choices).filter(([key, value]) => value !== omitted.get(key)),
    ...filter.map((condition): [string, string] => [conditionKey(condition), condition.text]),
  ];
  return `#${new URLSearchParams(entries).toString()}`;
}

/** Changes while the user types. */
export const typedIn = ({ search, filter }: Address): string => JSON.stringify([search, filter]);

/** The first page of a space, read from the same source. */
export const inSpace = ({ read, node, size }: Address, space: string): Address => ({
  ...defaults,
  filter: [],
  read,
  node,
  size,
  space,
});

/** An id that would mean no row, or a new one, gets a `~` in front. */
export const toAddress = (id: string): string => (/^(new$|~|$)/.test(id) ? `~${id}` : id);
export const fromAddress = (text: string): string => text.replace(/^~/, '');
