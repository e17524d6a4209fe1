import { getFormerNameMap } from '../../records/model/former-names.js';
import { camelCase, listGraphqlNames } from '../../records/model/names.js';
import { listReadableFields, type Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { Store } from '../../records/store/store.js';

/*
 * The gateway does not check the types of a project's code. Code that reads an erased, hidden or renamed field would go on with
 * `undefined`, and could store what it computes from that. So a plain row throws instead, as it does for a derived field that
 * the code has not asked for.
 */

/** True for a property that JavaScript itself reads, as when it awaits or prints an object. */
const isReadImplicitly = (name: string): boolean => name === 'then' || name in Object.prototype;

export type FormerFieldSource = Pick<Store, 'listFormerFieldNames'>;

/**
 * Returns a function that adds a throwing property to a plain row for each name that the space has lost, and for each derived field
 * that the row lacks. Copies and JSON omit these properties.
 */
export function createAbsentFieldGuard(space: Space, store: FormerFieldSource): (plain: Input) => Input {
  const formerNames = store.listFormerFieldNames(space).map((name) => camelCase(name));
  if (formerNames.length === 0 && space.derived.length === 0) return (plain) => plain;

  const fieldNames = listGraphqlNames(listReadableFields(space));
  const usedNames = new Set(['id', space.incrementName, ...fieldNames, ...getFormerNameMap(space).keys()]);
  const lostNames = formerNames.filter((name) => !usedNames.has(name));
  const absences = [
    ...lostNames.map((name) => ({ name, message: describeLostField(space, name) })),
    ...listGraphqlNames(space.derived).map((name) => ({ name, message: describeUnreadField(space, name) })),
  ];
  const properties = absences
    .filter(({ name }) => !isReadImplicitly(name))
    .map(({ name, message }) => ({ name, descriptor: createThrowingProperty(name, message) }));
  return (plain) => {
    for (const { name, descriptor } of properties) {
      if (!Object.hasOwn(plain, name)) Object.defineProperty(plain, name, descriptor);
    }
    return plain;
  };
}

const describeLostField = (space: Space, name: string): string =>
  `${name} is no longer a field of ${space.name}: change the code that reads it, or declare the field or its renamed_from again`;

const describeUnreadField = (space: Space, name: string): string =>
  `${name} is a derived field of ${space.name}, which is computed only on request, and never for a past version of a row: pass { derived: ['${name}'] } to get, find or each`;

const createThrowingProperty = (name: string, message: string): PropertyDescriptor => ({
  configurable: true,
  get() {
    throw new TypeError(message);
  },
  // The code can still use the name for a value of its own.
  set(value: unknown) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  },
});
