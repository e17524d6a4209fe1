import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { Search } from '../graphql/records.js';
import type { Filter } from './conditions.js';

/* What the search box of a list and the picker of a reference ask for. All functions are pure. */

/** A filter has 100 parts at most, and each number needs one for each field. */
const [maxFields, maxNumbers, maxNumberFields] = [30, 3, 15];

/**
 * The search for words and numbers, then a cheaper one. Beside an index of words, the first also compares the other texts that
 * have an index. Without one, the second looks for beginnings.
 */
export function searchesOf({ fields, search }: SpaceDescription): readonly [Search, ...Search[]] {
  const texts = fields.filter(({ operators }) => operators.includes('contains')).slice(0, maxFields);
  const indexed = texts.filter(({ order }) => order !== null);
  if (search?.isDeclared === true) {
    const words: Search = {
      operator: 'words',
      fields: fields.filter(({ name }) => search.fields.includes(name)),
    };
    const exact = indexed.filter((field) => !words.fields.includes(field) && !field.hasReadRule);
    return exact.length === 0 ? [words] : [{ ...words, exact }, words];
  }
  const inside: Search = { operator: 'contains', fields: texts };
  return indexed.length === 0 ? [inside] : [inside, { operator: 'startsWith', fields: indexed }];
}

const isUuid = (word: string): boolean => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(word);
/** Of 64 bits. */
const isInteger = (word: string): boolean => /^(0|[1-9]\d{0,17})$/.test(word);

/** The word as an operand for a field of integers or UUIDs. Null for any other, since the gateway would refuse the filter. */
function operandOf(word: string, { input, example }: FieldDescription): string | number | null {
  if (input === 'integer') return isInteger(word) && Number(word) < 2 ** 31 ? Number(word) : null;
  // All ids have one type in GraphQL: only their example tells what they are.
  if (input === 'bigInteger' || isInteger(example ?? '')) return isInteger(word) ? word : null;
  return isUuid(example ?? '') && isUuid(word) ? word : null;
}

/** Matches the row that has this text as its id. Null if no id is such a text. */
export function filterOfId({ fields }: SpaceDescription, text: string): Filter | null {
  const [key, ...others] = fields.filter(({ isKey }) => isKey);
  if (key === undefined || others.length > 0) return null;
  const eq = key.input === 'text' || key.example === 'a' ? text : operandOf(text, key);
  return eq === null ? null : { id: { eq: String(eq) } };
}

/** The tests for a word that is an id or a number. Beside an index of words, only those that an index serves too. */
function testsOfNumber({ fields, search }: SpaceDescription, word: string): readonly Filter[] {
  return fields
    .filter(({ operators, relation, isKey }) => operators.includes('eq') && (relation === null || isKey))
    .filter(({ order }) => order !== null || search?.isDeclared !== true)
    .flatMap((field): readonly Filter[] => {
      const eq = operandOf(word, field);
      return eq === null ? [] : [{ [field.name]: { eq } }];
    })
    .slice(0, maxNumberFields);
}

const combine = (key: string, parts: readonly Filter[]): Filter =>
  parts.length === 1 && parts[0] !== undefined ? parts[0] : { [key]: parts };

/** Matches rows that have each word in one of their texts, or as their id or one of their numbers. */
export function filterOfText(
  space: SpaceDescription,
  { operator, fields, exact = [] }: Search,
  text: string,
): Filter {
  const { and, or } = space.filterKeys;
  const inFields =
    operator === 'words'
      ? exact.map(({ name }) => ({ [name]: { eq: text } }))
      : fields.map(({ name }) => ({ [name]: { [operator]: text } }));
  const asId = [filterOfId(space, text) ?? []].flat();
  if (operator === 'startsWith') return combine(or, [...inFields, ...asId]);

  const inTexts = (words: string): readonly Filter[] => (space.search ? [{ [space.search.key]: words }] : []);
  const words = text.split(/\s+/);
  const numbers = words.filter((word) => testsOfNumber(space, word).length > 0).slice(0, maxNumbers);
  const others = words.filter((word) => !numbers.includes(word)).join(' ');
  const byWords = combine(and, [
    ...(others === '' ? [] : [combine(or, inTexts(others))]),
    ...numbers.map((word) => combine(or, [...inTexts(word), ...testsOfNumber(space, word)])),
  ]);
  // `inFields` find the middle of a word, and private texts, which a search for words omits.
  return combine(or, [byWords, ...inFields, ...(numbers.length === 0 ? asId : [])]);
}
