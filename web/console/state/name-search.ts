import type { ChildList } from '../graphql/row-queries.js';
import type { FamilyForm } from './child-forms.js';

/** A row with more lists of children than this shows a search box for them, and does not read all of them at once. */
export const maxListsWithoutSearch = 40;
/** A form reads the stored children of each list that it shows open. */
const maxMatchesInForm = 5;

const splitIntoWords = (text: string): readonly string[] =>
  text
    .toLowerCase()
    .split(/[\s_]+/)
    .filter((word) => word !== '');

/**
 * Returns the items whose names contain each typed word. A name such as `invoiceLines` is also found by its title, and by its name in
 * config.yaml. An equal name comes first, then the names that begin with the text.
 */
export function searchByName<Item>(
  items: readonly Item[],
  text: string,
  getName: (item: Item) => string,
): readonly Item[] {
  const words = splitIntoWords(text);
  if (words.length === 0) return items;

  const typedName = words.join('');
  const candidates = items.map((item) => ({ item, name: splitIntoWords(getName(item)).join('') }));
  const matches = candidates.filter(({ name }) => words.every((word) => name.includes(word)));

  function rank(name: string): number {
    if (name === typedName) return 0;
    return name.startsWith(typedName) ? 1 : 2;
  }
  return matches.toSorted((a, b) => rank(a.name) - rank(b.name)).map(({ item }) => item);
}

/** Returns the lists that a form shows. Of many lists, these are the best matches of the search, and those that the user has begun to edit. */
export function chooseFormLists(
  { lists, children, changes }: Pick<FamilyForm, 'lists' | 'children' | 'changes'>,
  text: string,
): readonly ChildList[] {
  if (lists.length <= maxListsWithoutSearch) return lists;

  const matches =
    text.trim() === '' ? [] : searchByName(lists, text, ({ name }) => name).slice(0, maxMatchesInForm);
  const editedLists = lists.filter(
    ({ name }) => Object.hasOwn(changes, name) || Object.hasOwn(children, name),
  );
  return [...new Set([...matches, ...editedLists])];
}
