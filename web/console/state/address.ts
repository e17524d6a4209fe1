/*
 * An address is the navigation state of the console: the space, filter, order, page and open dialog that the user has chosen. It is
 * stored only in the fragment of the URL: `#space=employees&name-contains=Ada&order=SALARY&edit=7`.
 */

/** One condition of the filter. In the URL it is `path-operator=text`, such as `department.title-eq=Sales`. */
export interface AddressCondition {
  readonly path: string;
  readonly operator: string;
  /** The operand as the user typed it. */
  readonly text: string;
}

/** Returns the name of the URL parameter of a condition. */
export const formatConditionKey = ({ path, operator }: AddressCondition): string =>
  // The operator is empty for an unknown URL parameter without a hyphen, such as the typo `pgae=2`.
  operator === '' ? path : `${path}-${operator}`;

/** All URL parameters other than conditions, with their default values. An empty string means that nothing is chosen. */
const defaults = {
  /** `data`, `relations`, `tasks` or `cluster`. */
  view: 'data',
  space: '',
  /** The consistency of reads. Ignored if `node` names the node to read from. */
  read: 'LEADER',
  node: '',
  /** Restricts the list to the row with this id. */
  id: '',
  search: '',
  /** `any` if one of the conditions is enough. */
  match: 'all',
  order: 'ID',
  direction: 'ASC',
  /** The secondary sort order, such as `NAME` or `NAME-DESC`. */
  thenBy: '',
  page: '1',
  /** The number of rows on a page. */
  size: '',
  /** The names of the fields that the table shows, separated by commas. */
  columns: '',
  /** The key to group the rows by, such as `COUNTRY`. With `*`, the console chooses the key. */
  groups: '',
  /** What the bars in the chart of groups show, such as `sum-TOTAL` or `average-TOTAL`. If empty, they show the number of rows. */
  measure: '',
  /** Sorts the groups by `value` or by `size`. If empty, the order depends on the type of the key. */
  rank: '',
  /** The id of the row whose detail page is shown. */
  row: '',
  /** The cursor after which the page starts. */
  after: '',
  /** The cursor before which the page ends. */
  before: '',
  /** The id of the row in the edit dialog, or `new` to add a row. */
  edit: '',
  /** The id of the row in the remove dialog. */
  remove: '',
};

export type ConsoleAddress = Readonly<typeof defaults> & { readonly filter: readonly AddressCondition[] };

/** The changes to an address that go to the first page. */
export const firstPage = { page: '1', after: '', before: '' };
/** The changes to an address that go to the first page, and lift the restriction to one row. */
export const newList = { ...firstPage, id: '' };
/** The changes to an address that show rows instead of groups. */
export const ungrouped = { ...firstPage, groups: '', measure: '', rank: '' };
/** The changes to an address that clear the search and the filter. */
export const allRows = { ...newList, search: '', match: 'all', filter: [] };

/** Parses a fragment with its leading `#`. Every unknown parameter becomes a condition, so that a typo is reported, not ignored. */
export function parseConsoleAddress(fragment: string): ConsoleAddress {
  const choices: Record<string, string> = {};
  const filter: AddressCondition[] = [];
  for (const [key, value] of new URLSearchParams(fragment.slice(1))) {
    if (!Object.hasOwn(defaults, key)) filter.push(parseCondition(key, value));
    else if (value !== '') choices[key] = value;
  }
  return { ...defaults, ...choices, filter };
}

function parseCondition(key: string, text: string): AddressCondition {
  const [path = '', ...operatorParts] = key.split('-');
  return { path, operator: operatorParts.join('-'), text };
}

/** Returns the fragment with its leading `#`. Parameters that have their default value are omitted. */
export function formatConsoleAddress({ filter, ...choices }: ConsoleAddress): string {
  const defaultValues = new Map(Object.entries(defaults));
  const changedChoices = Object.entries(choices).filter(([key, value]) => value !== defaultValues.get(key));

  const parameters = new URLSearchParams(changedChoices);
  for (const condition of filter) parameters.append(formatConditionKey(condition), condition.text);
  return `#${parameters.toString()}`;
}

/** Returns a string that changes whenever the user types in the search box or edits a condition. */
export const serializeSearchAndFilter = ({ search, filter }: ConsoleAddress): string =>
  JSON.stringify([search, filter]);

/** Returns the address of the first page of a space. Keeps only the source of reads and the page size. */
export const buildSpaceAddress = ({ read, node, size }: ConsoleAddress, space: string): ConsoleAddress => ({
  ...defaults,
  filter: [],
  read,
  node,
  size,
  space,
});

/** Escapes a row id with a leading `~` where needed: in an address, the empty string means no row, and `new` means a new row. */
export function escapeRowId(id: string): string {
  const needsEscape = id === '' || id === 'new' || id.startsWith('~');
  return needsEscape ? `~${id}` : id;
}

/** Reverses `escapeRowId`. */
export const unescapeRowId = (text: string): string => text.replace(/^~/, '');
