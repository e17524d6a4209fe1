import { isDerived, listAllFields, type Space, type SpaceField } from '../model/space.js';
import { isFloat, isIntegerType } from '../values/field-types.js';

/** The value of `Read.fields`: the fields that are needed of each row, or undefined for all stored fields. */
export type Projection = readonly SpaceField[] | undefined;

interface PageProjection {
  readonly space: Space;
  readonly fields?: Projection;
  readonly order: { readonly parts: readonly SpaceField[] };
}

/** Limits the cache of field lists, far above what an application selects. Beyond the limit, lists are correct but not shared. */
const maxSharedListsPerSpace = 1_000;
const sharedLists = new WeakMap<Space, Map<string, readonly SpaceField[]>>();

/**
 * Returns the fields to read: the used fields and the primary key, in their declared order. Returns undefined, for whole rows,
 * if only a few numbers or booleans would be left out: picking values is work for a node too.
 */
export function chooseProjection(space: Space, usedFields: readonly SpaceField[]): Projection {
  const isNeeded = (field: SpaceField) => field.isKey || usedFields.includes(field);
  const needed = listAllFields(space).filter(isNeeded);
  const omitted = space.fields.filter((field) => !isNeeded(field));

  const savesLittle = omitted.every(isSmall) && omitted.length * 2 <= needed.length;
  return savesLittle && !needed.some(isDerived) ? undefined : shareList(space, needed);
}

/** Returns a read whose rows also have the fields of its order, for code that compares rows or makes cursors of them. */
export function withOrderFields<T extends PageProjection>(read: T): T {
  const { space, fields = space.fields, order } = read;
  if (order.parts.every((part) => fields.includes(part))) return read;
  return { ...read, fields: chooseProjection(space, [...fields, ...order.parts]) };
}

const isSmall = ({ type }: SpaceField): boolean => type === 'boolean' || isIntegerType(type) || isFloat(type);

/** Returns the same array for equal lists of fields. Reads are batched together only if their `fields` are the same array. */
function shareList(space: Space, fields: readonly SpaceField[]): readonly SpaceField[] {
  const lists = sharedLists.getOrInsertComputed(space, () => new Map<string, readonly SpaceField[]>());

  const key = fields.map(({ index }) => index).join();
  const shared = lists.get(key);
  if (shared !== undefined) return shared;

  if (lists.size < maxSharedListsPerSpace) lists.set(key, fields);
  return fields;
}
