/* Checks the maps, lists and names of a declaration. See declaration.ts. */

/** Records a problem. Ignores null and false. */
export type Report = (path: string, problem: string | null | false) => void;
export type Entry = Readonly<Record<string, unknown>>;

/** The types of the values of keys, by their names in messages. */
interface Kinds {
  readonly any: unknown;
  readonly boolean: boolean;
  readonly list: readonly unknown[];
  readonly number: number;
  readonly string: string;
}
type Keys = Readonly<Record<string, keyof Kinds>>;
export type Values<K extends Keys> = { readonly [Key in keyof K]?: Kinds[K[Key]] };

export const identifierRule = 'must have letters, digits and single underscores, and begin with a letter';

export const isEntry = (value: unknown): value is Entry =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;

export const isIdentifier = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= 60 && /^[a-z][a-z0-9]*(_[a-z0-9]+)*$/i.test(name);

export const isPermission = (name: unknown): name is string =>
  typeof name === 'string' && /^[\w-]+:[\w-]+$/.test(name);

/** Reports unknown keys and values of a wrong type, and returns the rest. */
export function checkKeys<K extends Keys>(given: Entry, known: K, path: string, report: Report): Values<K>;
export function checkKeys(given: Entry, known: Keys, path: string, report: Report): Entry {
  const valid = Object.keys(given)
    .toSorted()
    .filter((key) => {
      const [value, wanted] = [given[key], known[key]];
      if (wanted === undefined) {
        report(`${path}.${key}`, `is unknown; use ${Object.keys(known).join(', ')}`);
        return false;
      }
      const isValid =
        wanted === 'any' || (wanted === 'list' ? Array.isArray(value) : typeof value === wanted);
      const rule = wanted === 'boolean' ? 'must be true or false, in lower case' : `must be a ${wanted}`;
      report(`${path}.${key}`, !isValid && rule);
      return isValid;
    });
  return Object.fromEntries(valid.map((key) => [key, given[key]]));
}
