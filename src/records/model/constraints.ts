import { listPermissionsToReveal, toReadPermission } from './permissions.js';
import { hasDefault, type Constraint, type Space, type SpaceField } from './space.js';

/*
 * A constraint says which rows and changes of a space are valid, for every caller: docs/constraints.md. The leader tests constraints
 * inside the transaction of a write (records/constraints/ in Lua). The gateway only validates and describes them.
 */

/** Returns the constraints that read a field. */
export const listFieldConstraints = ({ constraints }: Space, field: SpaceField): readonly Constraint[] =>
  constraints.filter(({ fields }) => fields.includes(field));

/** Returns the constraint of this kind that a field declares, if any. */
export function findOwnConstraint<Kind extends Exclude<Constraint['kind'], 'check'>>(
  space: Space,
  field: SpaceField,
  kind: Kind,
): Extract<Constraint, { kind: Kind }> | undefined {
  return space.constraints.find(
    (constraint): constraint is Extract<Constraint, { kind: Kind }> =>
      constraint.kind === kind && constraint.fields[0] === field,
  );
}

/** True if a new child that omits the field takes the value of its parent, to which `parentReference` refers. */
export function isTakenFromParent(
  space: Space,
  field: SpaceField,
  parentReference: SpaceField | undefined,
): boolean {
  if (parentReference === undefined || field === parentReference) return false;
  if (hasDefault(field) || field.preset !== null || field.initial !== null) return false;
  return findOwnConstraint(space, parentReference, 'same')?.fields.includes(field) === true;
}

/** Returns the fields whose stored values decide whether constraints allow an update of `field`. Trying updates would reveal them. */
export function listFieldsRevealedByUpdate(space: Space, field: SpaceField): readonly SpaceField[] {
  return listFieldConstraints(space, field).flatMap(({ kind, fields }) => {
    const comparesWithStoredValue = kind === 'immutable' || kind === 'transitions' || kind === 'tree';
    return comparesWithStoredValue ? fields : fields.filter((other) => other !== field);
  });
}

/** Returns the permissions to give a value for a field: the caller must be allowed to read what its constraints compare it with. */
export function listConstraintPermissions(
  space: Space,
  field: SpaceField,
  row: 'new' | 'stored',
): readonly string[] {
  const referencedSpaces = listFieldConstraints(space, field)
    .filter(({ kind }) => kind === 'same')
    .flatMap(({ fields: [reference] }) => reference.references ?? []);
  const revealedFields = row === 'stored' ? listFieldsRevealedByUpdate(space, field) : [];
  return [...referencedSpaces.map(toReadPermission), ...listPermissionsToReveal(revealedFields)];
}
