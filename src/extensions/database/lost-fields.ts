import { getFormerNameMap } from '../../records/model/former-names.js';
import { camelCase } from '../../records/model/names.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { Store } from '../../records/store/store.js';

/*
 * The gateway does not check the types of a project's code. Code that reads an erased, hidden or renamed field would go on with
 * `undefined`, and could store what it computes from that. So a plain row throws instead.
 */

/** True for a property that JavaScript itself reads, as when it awaits or prints an object. */
const isReadImplicitly = (name: string): boolean => name === 'then' || name in Object.prototype;

export type FormerFieldSource = Pick<Store, 'listFormerFieldNames'>;

/** Returns a function that adds a throwing property to a plain row for each name that the space has lost. Copies and JSON omit these properties. */
export function createLostFieldGuard(space: Space, store: FormerFieldSource): (plain: Input) => Input {
  const formerNames = store.listFormerFieldNames(space).map((name) => camelCase(name));
  if (formerNames.length === 0) return (plain) => plain;

  const fieldNames = space.fields.map(({ graphqlName }) => graphqlName);
  const usedNames = new Set(['id', space.incrementName, ...fieldNames, ...getFormerNameMap(space).keys()]);
  const lostNames = formerNames.filter((name) => !usedNames.has(name) && !isReadImplicitly(name));
  const properties = Object.fromEntries(lostNames.map((name) => [name, createLostProperty(space, name)]));
  return (plain) => Object.defineProperties(plain, properties);
}

const createLostProperty = (space: Space, name: string): PropertyDescriptor => ({
  configurable: true,
  get() {
    throw new TypeError(
      `${name} is no longer a field of ${space.name}: change the code that reads it, or declare the field or its renamed_from again`,
    );
  },
  // The code can still use the name for a value of its own.
  set(value: unknown) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  },
});
