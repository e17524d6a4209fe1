import { isDeepStrictEqual } from 'node:util';
import { formerNamesIn, withPresentKeys } from '../../records/model/former-names.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { fromPlainRow, toPlainRow } from '../values.js';

/** The key of the values that a row had when it was read. A spread keeps it, and JSON does not show it. */
const asRead = Symbol('the row as it was read');

/** The rows that one call of a function has got, as plain objects, and the way back for those that it returns. */
export class PlainRows {
  /** The rows with rules for their fields: by the plain object, and for copies of it by the space and the id. */
  readonly #originals = new Map<object | string, MaskedRow>();
  readonly #callerStore: Store;

  /** `callerStore` has the rules of the caller, also if the function reads all rows. */
  constructor(callerStore: Store) {
    this.#callerStore = callerStore;
  }

  /** A field that a rule of `store` hides is null. A renamed field has both its names. Rejects like a read. */
  async toPlain(space: Space, rows: readonly MaskedRow[], store: Store): Promise<Input[]> {
    const isMasked = store.hasFieldRules(space);
    const revealed = await store.revealAll(space, rows);
    return revealed.map((row) => {
      const plain = withFormerProperties(space, toPlainRow(space, row));
      if (isMasked) this.#originals.set(plain, row).set(keyOfCopy(space, row.id), row);
      return plain;
    });
  }

  /** Null if the object is no row of the space. Throws like `withPresentProperties`. */
  fromPlain(space: Space, given: Input): MaskedRow | null {
    const plain = withPresentProperties(space, given);
    if (!space.fields.every(({ graphqlName }) => graphqlName in plain)) return null;
    const row = fromPlainRow(space, plain);
    const original = this.#originals.get(given) ?? this.#originals.get(keyOfCopy(space, plain['id']));
    return this.#callerStore.mask(space, row, original);
  }
}

const keyOfCopy = ({ name, renamedTo }: Space, id: unknown): string => `${renamedTo ?? name} ${String(id)}`;

/** Adds the former name of each renamed field to its values. */
export function withFormerProperties(space: Space, plain: Input): Input {
  const formerNames = [...formerNamesIn(space)].filter(([, present]) => Object.hasOwn(plain, present));
  if (formerNames.length === 0) return plain;
  // Descriptors, because the getter of an invalid value throws.
  const properties = Object.getOwnPropertyDescriptors(plain);
  const original: unknown = Object.defineProperties({}, properties);
  for (const [former, present] of formerNames)
    Object.defineProperty(plain, former, { ...properties[present] });
  return Object.assign(plain, { [asRead]: original });
}

/**
 * Values from a function, with only the present names. A copy of a row has both names of a field: the one that the function has
 * changed counts. @throws TypeError if it has given them two new values
 */
export function withPresentProperties(space: Space, given: Input): Input {
  // The checks of the caller refuse what is no object.
  if (typeof given !== 'object' || given === null) return given;
  const original: unknown = Reflect.get(given, asRead);
  const wasRead = (name: string, value: unknown): boolean =>
    typeof original === 'object' &&
    original !== null &&
    isDeepStrictEqual(Reflect.get(original, name), value);
  let result = given;
  for (const [former, present] of formerNamesIn(space)) {
    if (!Object.hasOwn(given, former) || !Object.hasOwn(given, present)) continue;
    if (isDeepStrictEqual(given[former], given[present]) || wasRead(present, given[former])) continue;
    if (!wasRead(present, given[present]))
      throw new TypeError(
        `${former} is the former name of ${present} in ${space.name}: give only one a value`,
      );
    result = { ...result, [present]: given[former] };
  }
  return withPresentKeys(space, result, null);
}
