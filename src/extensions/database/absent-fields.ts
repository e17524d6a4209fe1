import { listGraphqlNames } from '../../records/model/names.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';

/*
 * The gateway does not check the types of a project's code. So a plain row throws for a derived field that the code has not asked for,
 * which is always a mistake.
 */

/** True for a property that JavaScript itself reads, as when it awaits or prints an object. */
const isReadImplicitly = (name: string): boolean => name === 'then' || name in Object.prototype;

/** Returns a function that makes a plain row refuse reads of the derived fields that it lacks. Copies and JSON have none of these names. */
export function createAbsentFieldGuard(space: Space): (plain: Input) => Input {
  if (space.derived.length === 0) return (plain) => plain;

  const properties = listGraphqlNames(space.derived)
    .filter((name) => !isReadImplicitly(name))
    .map((name) => ({ name, descriptor: createAbsentProperty(name, () => refuseUnreadField(space, name)) }));
  return (plain) => {
    for (const { name, descriptor } of properties) {
      if (!Object.hasOwn(plain, name)) Object.defineProperty(plain, name, descriptor);
    }
    return plain;
  };
}

function refuseUnreadField(space: Space, name: string): never {
  throw new TypeError(
    `${name} is a derived field of ${space.name}, which is computed only on request, and never for a past version of a row: pass { derived: ['${name}'] } to get, find or each`,
  );
}

/** Describes a property that copies and JSON lack. `refuse` must throw. */
export const createAbsentProperty = (name: string, refuse: () => void): PropertyDescriptor => ({
  configurable: true,
  enumerable: false,
  get: refuse,
  // The code can still use the name for a value of its own.
  set(value: unknown) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  },
});
