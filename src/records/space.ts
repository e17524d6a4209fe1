import type { TypeName } from './field-types.js';
import type { SpaceNames } from './names.js';
import type { Limits, StoredValue } from './stored-value.js';

export interface SpaceField extends Required<Limits> {
  /** In the declaration and in Tarantool. */
  readonly name: string;
  /** In GraphQL; the first field is `id`. */
  readonly graphqlName: string;
  /** The position in a row, from 0. */
  readonly index: number;
  readonly type: TypeName;
  readonly isNullable: boolean;
  /** True if lists can be ordered by the field. */
  readonly isIndexed: boolean;
  readonly isUnique: boolean;
  /** The name of the space that the field refers to. */
  readonly references: string | null;
  readonly permission: string | null;
  readonly description: string | null;
  /** Null if the field has no default. */
  readonly default: StoredValue;
}

/** A declared space. */
export interface Space {
  readonly name: string;
  readonly names: SpaceNames;
  readonly description: string | null;
  /** The first is the primary key. */
  readonly fields: readonly [SpaceField, ...SpaceField[]];
  /** The fields that refer to this space. */
  readonly referrers: readonly Referrer[];
}

/** A field of another space, or of the same, that refers to a space. */
export interface Referrer {
  readonly space: string;
  readonly field: SpaceField;
  /** The name of the list on the type that is referred to: `employees` of `Department`. */
  readonly graphqlName: string;
}

/** @throws Error if no space has this name */
export function findSpace(name: string, spaces: readonly Space[]): Space {
  const found = spaces.find((space) => space.name === name);
  if (found === undefined) throw new Error(`There is no space ${name}`);
  return found;
}

/** The value of `orderBy.field` for a field with an index. */
export const orderNameOf = ({ index, name }: SpaceField): string => (index === 0 ? 'ID' : name.toUpperCase());

/** The name of the relation that a reference makes: `department` for `department_id`. */
export const relationNameOf = ({ graphqlName }: SpaceField): string => graphqlName.slice(0, -'Id'.length);
