import { toPresentSpaceName } from '../../records/model/former-names.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { normalizeHeader } from '../read/headers.js';
import { deriveSpaceName, toLatinStem, toNameStem, type Naming } from './derived-names.js';

/** Finds the space `order_items` for the titles `order_items`, `Order Items` and `OrderItem`, and for a former name of the space. */
export function findSpaceByTitle(title: string, spaces: readonly Space[]): Space | undefined {
  // Titles with the same transliteration get names with hashes, of which each means only one title.
  return findByNaming(title, spaces, toLatinStem) ?? findByNaming(title, spaces, toNameStem);
}

function findByNaming(title: string, spaces: readonly Space[], naming: Naming): Space | undefined {
  const declaredSpaces = listDeclaredSpaces(spaces);
  const derivedName = deriveSpaceName(title, naming);
  const presentName = toPresentSpaceName(derivedName, spaces);
  const exactMatch = declaredSpaces.find(({ name }) => name === presentName);
  if (exactMatch !== undefined) return exactMatch;

  const spellings = [title, derivedName].map(normalizeHeader);
  const matches = declaredSpaces.filter(({ name, names }) =>
    [name, names.one, names.many].some((candidate) => spellings.includes(normalizeHeader(candidate))),
  );
  return matches.length === 1 ? matches[0] : undefined;
}
