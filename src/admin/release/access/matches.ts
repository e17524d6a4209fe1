import { declaredOf, type Space, type SpaceField } from '../../../records/model/space.js';

/* Pairs the spaces and fields of a new declaration with those of the running one, across renames. */

/** How the leader stores a space of this project. A field that is not declared has no `name`. */
interface StoredSpace {
  readonly name: string;
  readonly stored_name: string;
  readonly fields: readonly {
    readonly name?: string | undefined;
    readonly stored_name: string;
    readonly is_new: boolean;
  }[];
}

export interface FieldMatch {
  readonly field: SpaceField;
  /** Null if the running declaration lacks the field. */
  readonly before: SpaceField | null;
  /** True if rows can have values of it already. */
  readonly isStored: boolean;
}

export interface SpaceMatch {
  readonly space: Space;
  /** Null if the running declaration lacks the space. */
  readonly before: Space | null;
  /** True if it can have rows already. */
  readonly isStored: boolean;
  readonly fields: readonly FieldMatch[];
}

export interface Matches {
  /** All spaces of the running declaration. */
  readonly before: readonly Space[];
  readonly spaces: readonly SpaceMatch[];
}

type Named = Pick<Space, 'name' | 'renamedFrom'>;

/** `renamed_from` comes first: a namesake gives way to it. The last two tests find what a rollback renames. */
function findEarlier<T extends Named>(
  earlier: readonly T[],
  { name, renamedFrom }: Named,
  storedName?: string,
): T | null {
  const ownName = storedName === name ? undefined : storedName;
  const byFormerName = earlier.find((each) => each.name === renamedFrom);
  // The former name leads to stored data that is not declared now.
  if (byFormerName === undefined && ownName !== undefined && ownName === renamedFrom)
    return earlier.find((each) => each.renamedFrom === renamedFrom) ?? null;
  return (
    byFormerName ??
    earlier.find((each) => each.name === name) ??
    earlier.find((each) => each.renamedFrom === name) ??
    earlier.find((each) => each.name === storedName) ??
    null
  );
}

function matchField(field: SpaceField, before: Space | null, stored: StoredSpace | undefined): FieldMatch {
  // The fields of an existing space are known by position.
  if (stored === undefined) return { field, before: before?.fields[field.index] ?? null, isStored: true };
  const entry = stored.fields.find(({ name }) => name === field.name);
  if (entry === undefined || entry.is_new) return { field, before: null, isStored: false };
  return { field, before: findEarlier(before?.fields ?? [], field, entry.stored_name), isStored: true };
}

/** `layouts` has no existing spaces. */
export function matchSpaces(
  running: readonly Space[],
  next: readonly Space[],
  layouts: readonly StoredSpace[],
): Matches {
  const earlier = declaredOf(running);
  const spaces = declaredOf(next).map((space): SpaceMatch => {
    const stored = layouts.find(({ name }) => name === space.name);
    const before = findEarlier(earlier, space, stored?.stored_name);
    const fields = space.fields.map((field) => matchField(field, before, stored));
    return { space, before, fields, isStored: fields.some(({ isStored }) => isStored) };
  });
  return { before: earlier, spaces };
}
