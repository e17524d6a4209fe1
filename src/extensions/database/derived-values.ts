import { isDeepStrictEqual } from 'node:util';
import { asObject } from '../../base/json.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import { chooseProjection, type Projection } from '../../records/query/projection.js';
import { pickByGraphqlName } from './inputs.js';

/* A plain row has only the derived fields that the code has asked for. absent-fields.ts guards the others. */

/** The key under which a plain row keeps its derived values as they were read. `{ ...row }` copies a symbol, and JSON omits it. */
const derivedAsReadKey = Symbol('the derived values as they were read');

/** Returns the fields that the option `derived` names. @throws TypeError */
export function parseDerivedOption(space: Space, names: unknown): readonly SpaceField[] {
  if (names === undefined) return [];
  if (!Array.isArray(names)) throw new TypeError('derived must be a list of field names');
  if (names.length > 0 && space.derived.length === 0)
    throw new TypeError(`${space.name} has no derived fields: remove the option derived`);
  return pickByGraphqlName(names, space.derived, `derived field of ${space.name}`);
}

/** Returns the `fields` of a read of whole rows with these derived fields. */
export const projectWithDerived = (space: Space, derived: readonly SpaceField[]): Projection =>
  derived.length === 0 ? undefined : chooseProjection(space, [...space.fields, ...derived]);

/** Records the derived values of a row for `withoutCopiedDerived`. Returns `plain`. */
export function recordDerivedValues(plain: Input, derived: readonly SpaceField[]): Input {
  if (derived.length === 0) return plain;
  const valuesAsRead: Record<string, unknown> = {};
  // An invalid value is a getter that throws.
  for (const { graphqlName } of derived)
    valuesAsRead[graphqlName] = Object.getOwnPropertyDescriptor(plain, graphqlName)?.value;
  return Object.assign(plain, { [derivedAsReadKey]: valuesAsRead });
}

/** Removes the unchanged derived values from a copy of a row, so that the copy can be written. Later checks refuse other derived values. */
export function withoutCopiedDerived(space: Space, given: Input): Input {
  const valuesAsRead: unknown = Reflect.get(asObject(given), derivedAsReadKey);
  if (valuesAsRead === undefined) return given;

  const isCopied = (name: string, value: unknown) =>
    space.derived.some(({ graphqlName }) => graphqlName === name) &&
    isDeepStrictEqual(value, asObject(valuesAsRead)[name]);
  return Object.fromEntries(Object.entries(given).filter(([name, value]) => !isCopied(name, value)));
}
