import type { Space } from '../records/model/space.js';
import type { StoredField } from './catalog.js';

/*
 * The declared fields of an existing space are matched by position. After a deleted or moved line, a field would show the values of
 * another field, and only its name tells that. catalog/needs.lua has the same test for nodes with the role.
 */

/** Returns why a field of the space is declared at a wrong position, which completes "The space <name> …". Null if none is. */
export function describeShiftedField({ fields }: Space, format: readonly StoredField[]): string | null {
  for (const { name, renamedFrom, index } of fields) {
    for (const declaredName of [name, renamedFrom ?? name]) {
      const position = findStoredPosition(declaredName, index, format);
      if (position === index) continue;
      return `has ${declaredName} as fields[${position}], not fields[${index}]: declare the fields in its order, and hide a field with read: false, write: false`;
    }
  }
  return null;
}

/** Reduces a name to what `adopt` keeps of it: `E-mail` can be declared as `e_mail`, and a reserved `not` as `not_value`. */
const simplifyName = (name: string): string =>
  name
    .toLowerCase()
    .replace(/_value$/, '')
    .replaceAll(/[^a-z\d]/g, '');

/** Returns the position of the stored field that has this name. That is `declaredPosition` if no other field has it. */
export function findStoredPosition(
  name: string,
  declaredPosition: number,
  format: readonly StoredField[],
): number {
  const exactPosition = format.findIndex((field) => field.name === name);
  if (exactPosition !== -1) return exactPosition;

  const simpleNames = format.map((field) => simplifyName(field.name));
  const simpleName = simplifyName(name);
  if (simpleNames[declaredPosition] === simpleName) return declaredPosition;
  if (simpleNames.includes(simpleName)) return simpleNames.indexOf(simpleName);

  // `adopt` calls a third field without a usable name `field3`. A lower number is the user's own, as in `id, field1, field2`.
  const number = Number(/^field(\d+)$/.exec(name)?.[1] ?? 0);
  return Math.max(number - 1, declaredPosition);
}
