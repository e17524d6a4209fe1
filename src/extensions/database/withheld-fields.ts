import { memoize } from '../../base/memoize.js';
import type { Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { PrivateFields } from '../../records/store/private-fields.js';
import { createAbsentProperty } from './absent-fields.js';

/*
 * Keeps the withheld fields (records/store/private-fields.ts) out of plain rows. Reading such a property throws. It is not enumerable, so
 * JSON and copies lack it, and code can pass a whole row to a response or to `update`.
 */

/** What throws FORBIDDEN for each withheld field, by the name of its property. */
class Refusals extends Map<string, () => void> {}

/** The key under which a plain row has its `Refusals`. `{ ...row }` copies a symbol, and JSON omits it. */
const refusalsKey = Symbol('the withheld private fields');

function findRefusals(value: unknown): Refusals | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const refusals: unknown = Reflect.get(value, refusalsKey);
  return refusals instanceof Refusals ? refusals : undefined;
}

type RowGuard = (plain: Input) => Input;

const keepAll: RowGuard = (plain) => plain;

function createGuard(space: Space, privateFields: PrivateFields): RowGuard {
  const refusals = new Refusals();
  for (const field of privateFields.listWithheld(space))
    refusals.set(field.graphqlName, () => privateFields.assertUsable(space, field));
  if (refusals.size === 0) return keepAll;

  const properties = [...refusals].map(([name, refuse]) => ({
    name,
    descriptor: createAbsentProperty(name, refuse),
  }));
  return (plain) => {
    for (const { name, descriptor } of properties) Object.defineProperty(plain, name, descriptor);
    return Object.assign(plain, { [refusalsKey]: refusals });
  };
}

const getGuards = memoize((privateFields: PrivateFields) =>
  memoize((space: Space) => createGuard(space, privateFields)),
);

/** Returns a function that removes the withheld values from a plain row, and returns that row. */
export const getWithheldFieldGuard = (space: Space, privateFields: PrivateFields | null): RowGuard =>
  privateFields === null ? keepAll : getGuards(privateFields)(space);

/** Like `{ ...given }` for a row with withheld fields, but reads no value yet: a value can be invalid, and reading it counts as a use. */
export function withoutWithheldFields(given: Input): Input {
  if (findRefusals(given) === undefined) return given;
  const copy = {};
  for (const key of Reflect.ownKeys(given)) {
    if (!Object.prototype.propertyIsEnumerable.call(given, key)) continue;
    Object.defineProperty(copy, key, { enumerable: true, get: () => Reflect.get(given, key) });
  }
  return copy;
}

/**
 * For the places that would take a missing property for null.
 * @throws FORBIDDEN if `given` is a row or its copy, and lacks a wanted property because that field is withheld
 */
export function assertNoneWithheld(given: unknown, isWanted: (name: string) => boolean): void {
  for (const [name, refuse] of findRefusals(given) ?? []) {
    if (isWanted(name) && !Object.prototype.propertyIsEnumerable.call(given, name)) refuse();
  }
}
