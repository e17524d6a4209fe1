import { asObject } from '../../base/json.js';
import { asDeclaredList, type DeclaredMap } from './declared-entries.js';

/**
 * The basic facts about a space, read from its entry in config.yaml before that is validated. Parsing a field needs these facts about its
 * own space, and about the space that the field refers to.
 */
export interface SpaceOutline {
  /** True if another program owns the space. */
  readonly isExisting: boolean;
  /** The positions of the fields of the primary key. */
  readonly keyPositions: readonly number[];
  /** The declared type of the first field of the primary key. */
  readonly keyType: unknown;
  /** True if the database numbers new rows itself. */
  readonly hasGeneratedIds: boolean;
  readonly isReadOnly: boolean;
  /** The value of `expires`: the name of a field, if it is valid. */
  readonly expires: unknown;
}

export function readSpaceOutline(entry: DeclaredMap): SpaceOutline {
  const fields = asDeclaredList(entry['fields']).map(asObject);
  const isExisting = entry['existing'] === true;

  // Without a valid `key`, the primary key is the field with `generated: true`, or else the first field.
  const markedPosition = fields.findIndex(({ generated }) => generated === true);
  const defaultPosition = markedPosition === -1 ? 0 : markedPosition;
  const keyPositions = findFieldPositions(entry['key'], entry) ?? [defaultPosition];

  const firstKeyPosition = keyPositions[0] ?? 0;
  const { type: keyType, generated } = fields[firstKeyPosition] ?? {};
  // `generated` defaults to true only for a key that is the first field of the space.
  const wantsGeneratedIds = typeof generated === 'boolean' ? generated : firstKeyPosition === 0;
  const canGenerateIds = !isExisting && keyPositions.length === 1 && keyType === 'unsigned';

  return {
    isExisting,
    keyPositions,
    keyType,
    hasGeneratedIds: wantsGeneratedIds && canGenerateIds,
    isReadOnly: entry['read_only'] === true,
    expires: entry['expires'],
  };
}

/** Returns the positions of the named fields, or null unless `names` lists one or more different fields of the space. */
export function findFieldPositions(names: unknown, spaceEntry: DeclaredMap): readonly number[] | null {
  const fieldNames = asDeclaredList(spaceEntry['fields']).map((field) => asObject(field)['name']);
  const positions = asDeclaredList(names).map((name) => fieldNames.indexOf(name));

  const hasUnknownName = positions.includes(-1);
  const hasDuplicate = new Set(positions).size < positions.length;
  if (positions.length === 0 || hasUnknownName || hasDuplicate) return null;
  return positions;
}
