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
 * Returns a function that adds a getter to a plain row for each name that the space has lost, and for each derived field
 * that the row lacks. Copies and JSON omit these properties.
 */
export function createAbsentFieldGuard(space: Space, store: FormerFieldSource): (plain: Input) => Input {
  const formerNames = store.listFormerFieldNames(space).map((name) => camelCase(name));
  if (formerNames.length === 0 && space.derived.length === 0) return (plain) => plain;

  const fieldNames = listGraphqlNames(listReadableFields(space));
  const usedNames = new Set(['id', space.incrementName, ...fieldNames, ...getFormerNameMap(space).keys()]);
  const lostNames = formerNames.filter((name) => !usedNames.has(name));
  const absences = [
    ...lostNames.map((name) => ({ name, get: createLostFieldGetter(space, name) })),
    ...listGraphqlNames(space.derived).map((name) => ({ name, get: () => refuseUnreadField(space, name) })),
  ];
  const properties = absences
    .filter(({ name }) => !isReadImplicitly(name))
    .map(({ name, get }) => ({ name, descriptor: createAbsentProperty(name, get) }));
  return (plain) => {
    for (const { name, descriptor } of properties) {
      if (!Object.hasOwn(plain, name)) Object.defineProperty(plain, name, descriptor);
    }
    return plain;
  };
}

const warnedNamesBySpace = new WeakMap<Space, Set<string>>();

function createLostFieldGetter(space: Space, name: string): () => undefined {
  const warnedNames = warnedNamesBySpace.get(space) ?? new Set();
  warnedNamesBySpace.set(space, warnedNames);
  return function warnOnce() {
    if (warnedNames.has(name)) return;
    warnedNames.add(name);
    const place = new CallSite(warnOnce).format();
    process.emitWarning(
      `${place}: ${name} is no longer a field of ${space.name}, so it is undefined: change the code that reads it, or declare the field or its renamed_from again`,
    );
  };
}

function refuseUnreadField(space: Space, name: string): never {
  throw new TypeError(
    `${name} is a derived field of ${space.name}, which is computed only on request, and never for a past version of a row: pass { derived: ['${name}'] } to get, find or each`,
  );
}

const createAbsentProperty = (name: string, get: () => undefined): PropertyDescriptor => ({
  configurable: true,
  get,
  // The code can still use the name for a value of its own.
  set(value: unknown) {
    Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
  },
});
