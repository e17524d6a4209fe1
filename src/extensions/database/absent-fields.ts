import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { getFormerNameMap } from '../../records/model/former-names.js';
import { camelCase, listGraphqlNames } from '../../records/model/names.js';
import { listReadableFields, type Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { Store } from '../../records/store/store.js';
import { CallSite } from './call-site.js';

/*
 * The gateway does not check the types of a project's code. Code that reads an erased, hidden or renamed field gets `undefined`,
 * which can be intended, as in `row.nick ?? row.name`, or a mistake. So a plain row warns of such a read. It throws for a derived field
 * that the code has not asked for, which is always a mistake.
 */

/** True for a property that JavaScript itself reads, as when it awaits or prints an object. */
const isReadImplicitly = (name: string): boolean => name === 'then' || name in Object.prototype;

export type FormerFieldSource = Pick<Store, 'listFormerFieldNames'>;

/**
 * Returns a function that makes a plain row notice reads of the names that the space has lost, and of the derived fields that the row
 * lacks. Copies and JSON have none of these names.
 */
export function createAbsentFieldGuard(space: Space, store: FormerFieldSource): (plain: Input) => Input {
  const formerNames = store.listFormerFieldNames(space).map((name) => camelCase(name));
  if (formerNames.length === 0 && space.derived.length === 0) return (plain) => plain;

  const fieldNames = listGraphqlNames(listReadableFields(space));
  const usedNames = new Set(['id', space.incrementName, ...fieldNames, ...getFormerNameMap(space).keys()]);
  const lostNames = formerNames.filter((name) => !usedNames.has(name) && !isReadImplicitly(name));
  const prototype = lostNames.length === 0 ? null : shareWarningPrototype(space, lostNames);
  const properties = listGraphqlNames(space.derived)
    .filter((name) => !isReadImplicitly(name))
    .map((name) => ({ name, descriptor: createUnreadProperty(space, name) }));
  return (plain) => {
    if (prototype !== null) Object.setPrototypeOf(plain, prototype);
    for (const { name, descriptor } of properties) {
      if (!Object.hasOwn(plain, name)) Object.defineProperty(plain, name, descriptor);
    }
    return plain;
  };
}

const prototypesBySpace = new WeakMap<Space, { readonly names: Set<string>; readonly prototype: object }>();

/** Returns the one prototype for the rows of a space, because a strict comparison of two rows includes their prototypes. */
function shareWarningPrototype(space: Space, lostNames: readonly string[]): object {
  const shared = prototypesBySpace.get(space);
  const names = shared?.names ?? new Set();
  for (const name of lostNames) names.add(name);
  const prototype = shared?.prototype ?? createWarningPrototype(space, names);
  prototypesBySpace.set(space, { names, prototype });
  return prototype;
}

/** With a getter, `'nick' in row` would be true. With a proxy around the row itself, `structuredClone(row)` would throw. */
function createWarningPrototype(space: Space, lostNames: ReadonlySet<string>): object {
  function get(target: object, name: string | symbol, row: unknown): unknown {
    const isLost = typeof name === 'string' && lostNames.has(name);
    if (isLost && claimFirstOccurrence(space, `lost field ${name}`)) {
      const place = new CallSite(get).format();
      process.emitWarning(
        `${place}: ${name} is no longer a field of ${space.name}, so it is undefined: change the code that reads it, or declare the field or its renamed_from again`,
      );
    }
    return Reflect.get(target, name, row);
  }
  // Libraries recognize a plain object by the own properties of its prototype, or by `instanceof Object`.
  return new Proxy(Object.prototype, { get, getPrototypeOf: () => Object.prototype });
}

function refuseUnreadField(space: Space, name: string): never {
  throw new TypeError(
    `${name} is a derived field of ${space.name}, which is computed only on request, and never for a past version of a row: pass { derived: ['${name}'] } to get, find or each`,
  );
}

const createUnreadProperty = (space: Space, name: string): PropertyDescriptor => ({
  configurable: true,
  get: () => refuseUnreadField(space, name),
  // The code can still use the name for a value of its own.
  set(value: unknown) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  },
});
