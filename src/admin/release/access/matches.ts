import { listDeclaredSpaces, type Space, type SpaceField } from '../../../records/model/space.js';
import type { StoredSpaceLayout } from '../../steps/step-results.js';

/*
 * Pairs the spaces and fields of a new declaration with those of the running declaration, across renames. A rename changes only the
 * declared name: Tarantool keeps the first name, the stored name.
 */

export interface FieldMatch {
  readonly field: SpaceField;
  /** The field in the running declaration, or null if that declaration lacks it. */
  readonly before: SpaceField | null;
  /** True if rows can already have values in the field. */
  readonly isStored: boolean;
}

export interface SpaceMatch {
  readonly space: Space;
  /** The space in the running declaration, or null if that declaration lacks it. */
  readonly before: Space | null;
  /** True if the space can already have rows. */
  readonly isStored: boolean;
  readonly fields: readonly FieldMatch[];
}

export interface DeclarationMatches {
  /** All spaces of the running declaration. */
  readonly before: readonly Space[];
  /** A match for each space of the new declaration. */
  readonly spaces: readonly SpaceMatch[];
}

type SpaceOrField = Pick<Space, 'name' | 'renamedFrom'>;

/** Returns the running space or field that has the same stored data as a newly declared one, or null. */
function findPredecessor<T extends SpaceOrField>(
  running: readonly T[],
  { name, renamedFrom }: SpaceOrField,
  storedName?: string,
): T | null {
  // `renamed_from` takes precedence, even if a running entry already has the new name.
  const byFormerName = renamedFrom === null ? undefined : running.find((entry) => entry.name === renamedFrom);
  if (byFormerName !== undefined) return byFormerName;

  // No running entry has the former name. If Tarantool stores the data under that name, a running entry can serve the data only by
  // having the same `renamed_from`. An entry that merely has the new name would be other data.
  const isStoredUnderFormerName = storedName === renamedFrom && storedName !== name;
  if (isStoredUnderFormerName) return running.find((entry) => entry.renamedFrom === renamedFrom) ?? null;

  const bySameName = running.find((entry) => entry.name === name);
  if (bySameName !== undefined) return bySameName;

  // Going back to an earlier config.yaml reverts a rename. That file has the old name, and no `renamed_from`.
  const byRevertedRename = running.find((entry) => entry.renamedFrom === name);
  const byStoredName = running.find((entry) => entry.name === storedName);
  return byRevertedRename ?? byStoredName ?? null;
}

function matchField(
  field: SpaceField,
  runningSpace: Space | null,
  layout: StoredSpaceLayout | undefined,
): FieldMatch {
  // A space without a layout belongs to another program, and its fields are identified by position.
  if (layout === undefined)
    return { field, before: runningSpace?.fields[field.index] ?? null, isStored: true };

  const storedField = layout.fields.find(({ name }) => name === field.name);
  if (storedField === undefined || storedField.is_new) return { field, before: null, isStored: false };

  const before = findPredecessor(runningSpace?.fields ?? [], field, storedField.stored_name);
  return { field, before, isStored: true };
}

/**
 * Finds the running counterpart of each space and field of `next`. A layout has the stored names of one space of `next` and of its
 * fields. A space that another program owns has no layout.
 */
export function matchSpaces(
  running: readonly Space[],
  next: readonly Space[],
  layouts: readonly StoredSpaceLayout[],
): DeclarationMatches {
  const runningSpaces = listDeclaredSpaces(running);
  const layoutsByName = new Map(layouts.map((layout) => [layout.name, layout]));
  const spaces = listDeclaredSpaces(next).map((space): SpaceMatch => {
    const layout = layoutsByName.get(space.name);
    const before = findPredecessor(runningSpaces, space, layout?.stored_name);
    const fields = space.fields.map((field) => matchField(field, before, layout));
    return { space, before, fields, isStored: fields.some(({ isStored }) => isStored) };
  });
  return { before: runningSpaces, spaces };
}
