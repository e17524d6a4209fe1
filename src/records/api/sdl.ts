import type { Space, SpaceField } from '../model/space.js';
import { fieldTypeOf } from '../values/field-types.js';

/* Prints parts of the schema definition language. */

export const typed = (field: SpaceField): string => `${field.graphqlName}: ${fieldTypeOf(field).scalar.name}`;

/** A GraphQL description; empty if all parts are null. */
export function text(...parts: readonly (string | null)[]): string {
  const given = parts.filter((part) => part !== null);
  return given.length === 0 ? '' : JSON.stringify(given.join(' '));
}

export const lines = <T>(items: readonly T[], define: (item: T) => string): string =>
  items.map(define).join('\n  ');

/** For the description of a query. */
export const weaknessesOf = ({ isExisting, isSync }: Space): readonly (string | null)[] => [
  isExisting
    ? 'Another program owns the space: a value that does not fit its type is null, with an error, and a reference can lead to no row. With a hash index as primary key, pages have no order, go only forwards, and are not stable under writes.'
    : null,
  isSync
    ? null
    : 'The space is asynchronous: a failover can undo a write that was read, with any consistency.',
];
