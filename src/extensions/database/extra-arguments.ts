import type { Space } from '../../records/model/space.js';

export type Method = (...args: never[]) => unknown;

/** The number of parameters of each database method. Methods that are not listed have one parameter. */
const parameterCounts: Readonly<Record<string, number>> = {
  newId: 0,
  get: 2,
  count: 2,
  add: 2,
  update: 3,
  upsert: 2,
  remove: 2,
};

/** A number after the first argument of these is more likely a mistake, such as a second id, than an index. */
const mistakableMethods = new Set(['update', 'upsert', 'remove']);

const countParameters = (method: string): number => parameterCounts[method] ?? 1;

/**
 * Wraps a database method of a space, such as `db.users.get`, so that it throws for a surplus argument. A project's code can call
 * it without a type check, and a misplaced option would otherwise be silently ignored.
 */
export function refuseExtraArguments(space: Space, name: string, method: Method): Method {
  return (...args) => {
    // As the callback of an iteration, the method gets only the item.
    if (isCalledByIteration(args, name)) return method(...args.slice(0, 1));

    const parameterCount = countParameters(name);
    const extraArguments = args.slice(parameterCount);
    if (extraArguments.every((argument) => argument === undefined)) return method(...args);
    throw new TypeError(`Too many arguments for db.${space.name}.${name}: it takes ${parameterCount}`);
  };
}

/** True if the arguments do not fit the method, and look like those that an iteration passes to its callback. */
function isCalledByIteration([item, index, collection]: readonly unknown[], method: string): boolean {
  const parameterCount = countParameters(method);
  // `Array.from(ids, db.users.get)` passes two arguments: the item and its index.
  if (collection === undefined) return !mistakableMethods.has(method) && typeof index === 'number';

  // `ids.map(db.users.get)` and `set.forEach(db.users.remove)` pass the collection as a third argument.
  if (parameterCount >= 3) return false;
  const isCollection = Array.isArray(collection) || collection instanceof Set || collection instanceof Map;
  // A Set passes the item again in place of an index. Any other object in that position could be options.
  const looksLikeIndex = typeof index !== 'object' || index === item;
  return isCollection && looksLikeIndex;
}
