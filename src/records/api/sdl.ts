import { fieldTypeOf } from '../values/field-types.js';
import type { SpaceField } from '../model/space.js';

/* Prints parts of the schema definition language. */

export const typed = (field: SpaceField): string => `${field.graphqlName}: ${fieldTypeOf(field).scalar.name}`;

/** A GraphQL description; empty if all parts are null. */
export function text(...parts: readonly (string | null)[]): string {
  const given = parts.filter((part) => part !== null);
  return given.length === 0 ? '' : JSON.stringify(given.join(' '));
}

export const lines = <T>(items: readonly T[], define: (item: T) => string): string =>
  items.map(define).join('\n  ');
