import { isIntegerType, fieldTypes, type TypeName } from '../values/field-types.js';
import type { Limits, StoredValue } from '../values/stored-value.js';
import { avoiding, snakeCase, type SpaceNames } from './names.js';
import type { Rule } from './rule.js';

export interface SpaceField extends Required<Limits> {
  /** In the declaration, and in calls to the nodes. */
  readonly name: string;
  /** The API has this name too, deprecated. */
  readonly renamedFrom: string | null;
  /** Why clients should no longer use it. */
  readonly deprecation: string | null;
  /** In GraphQL; `id` only if the field is the whole primary key. */
  readonly graphqlName: string;
  /** The position in a row, from 0. */
  readonly index: number;
  readonly type: TypeName;
  readonly isNullable: boolean;
  /** True if it is the primary key, or a part of it. */
  readonly isKey: boolean;
  /** True if it has the ids that the nodes generate, from 1 to 2^53 - 1: such a primary key, or a reference to one. */
  readonly isSerial: boolean;
  /** As of its space: stored values can have another type, and texts are not normalized. */
  readonly isExisting: boolean;
  /** True if it has an index of its own, or is the first of the primary key. */
  readonly isIndexed: boolean;
  readonly isUnique: boolean;
  /** The name of the space that the field refers to. */
  readonly references: string | null;
  /** The declared name of the list on the other side of a reference. */
  readonly inverse: string | null;
  /** What happens to the row when the one that it refers to is removed. */
  readonly onRemove: 'restrict' | 'cascade' | 'set_null';
  /** If set, texts are compared without case and accents. */
  readonly collation: 'unicode_ci' | null;
  /** The only texts that the field can have, as they are stored. */
  readonly values: readonly string[] | null;
  /** The GraphQL type of a field with `values`. */
  readonly enumName: string | null;
  readonly permission: string | null;
  /** The paths of its rules, which its space has. */
  readonly readRule: string | null;
  readonly writeRule: string | null;
  /** The claim whose value a new row gets if none is given. */
  readonly preset: string | null;
  readonly description: string | null;
  /** Null if the field has no default, or that is the time of the leader. */
  readonly default: StoredValue;
  readonly defaultsToNow: boolean;
  /** True if each update sets it to the time of the leader. No client can set it. */
  readonly isUpdateTime: boolean;
}

export const hasDefault = (field: SpaceField): boolean => field.default !== null || field.defaultsToNow;

export type Fields = readonly [SpaceField, ...SpaceField[]];

/** A declared space. */
export interface Space {
  readonly name: string;
  readonly names: SpaceNames;
  readonly renamedFrom: string | null;
  /** Set if this is not declared, but keeps the former API of a renamed space. The nodes take either name. */
  readonly renamedTo: string | null;
  /** For both of these: the `names.code` of the other. */
  readonly otherCode?: string;
  /** Of the declaration, by which the nodes serve its requests. Without it, they assume the stored order of the fields. */
  readonly declarationHash?: string;
  readonly description: string | null;
  /** True if another program owns it: it is never created or altered. */
  readonly isExisting: boolean;
  readonly isReadOnly: boolean;
  /** False if the API has no generated mutations for it. */
  readonly hasMutations: boolean;
  /** The input of an update that has the amounts to add. It gives way to a field. */
  readonly incrementName: string;
  /** Those of the space and of its fields, by their paths. */
  readonly rules: ReadonlyMap<string, Rule>;
  /** True if the nodes refuse calls that say nothing about rules. Also for `read: { permission }`, which is kept as `permission`. */
  readonly hasRules: boolean;
  /** With any, the space is closed. Each begins with its path. */
  readonly ruleMistakes: readonly string[];
  /** False if writes are acknowledged before a majority of the nodes has them. */
  readonly isSync: boolean;
  readonly fields: Fields;
  /** The primary key. */
  readonly key: Fields;
  /** The indexes over several fields, without those of `unique`. */
  readonly indexes: readonly Fields[];
  /** The unique keys over several fields. */
  readonly unique: readonly Fields[];
  /** The texts in which a filter can search for words. Empty if it cannot. */
  readonly search: readonly SpaceField[];
  /** If not, `search` has the texts that every reader sees, and the nodes keep no index of their words. */
  readonly isSearchDeclared: boolean;
  /** The fields by which people know a row, if they are declared. See label.ts. */
  readonly label: Fields | null;
  /** The fields that decide on the bucket of a row. Null if the space is not sharded. */
  readonly shardingKey: Fields | null;
  /** Where an existing sharded space has the bucket of a row. The node fills it. */
  readonly bucketField: SpaceField | null;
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

/** Without those that only keep a former API. */
export const declaredOf = (spaces: readonly Space[]): readonly Space[] =>
  spaces.filter(({ renamedTo }) => renamedTo === null);

/** A former name leads to the former API of a renamed space, or to the present API if that has kept its names. */
export const lookUpSpace = (name: string, spaces: readonly Space[]): Space | undefined =>
  spaces.find((space) => space.name === name) ?? spaces.find(({ renamedFrom }) => renamedFrom === name);

/** Like `lookUpSpace`. @throws Error if no space has this name */
export function findSpace(name: string, spaces: readonly Space[]): Space {
  const found = lookUpSpace(name, spaces);
  if (found === undefined) throw new Error(`There is no space ${name}`);
  return found;
}

/** @throws Error if no field has this name */
export function findField(name: string, space: Space): SpaceField {
  const found = space.fields.find((field) => field.name === name);
  if (found === undefined) throw new Error(`${space.name} has no field ${name}`);
  return found;
}

export const ruleKinds = ['read', 'write', 'add', 'update', 'remove'] as const;
export type RuleKind = (typeof ruleKinds)[number];

/** Null if the space has no such rule. */
export function rulePathOf({ name, rules }: Space, kind: RuleKind): string | null {
  const path = `spaces.${name}.${kind}`;
  return rules.has(path) ? path : null;
}

/** True if GraphQL has the field only as `id`. */
export const isId = ({ graphqlName }: SpaceField): boolean => graphqlName === 'id';

/** True if the ids are numbers that the nodes generate. */
export const hasSerialIds = ({ key: [first] }: Space): boolean => first.isSerial && isId(first);

/** True if the bucket of a row is in a generated id. Otherwise it is a hash, as always in an existing space. */
export const isShardedById = (shardingKey: Fields | null): boolean =>
  shardingKey?.length === 1 && shardingKey[0].isSerial && !shardingKey[0].isExisting;

/** The fields that a client can give for a new row. */
export const inputFieldsOf = ({ fields, bucketField }: Space): readonly SpaceField[] =>
  fields.filter((field) => field !== bucketField && !field.isUpdateTime);

/** The fields that an update can change: a row keeps its id and its bucket. */
export const changeableFieldsOf = (space: Space): readonly SpaceField[] =>
  inputFieldsOf(space).filter((field) => !field.isKey && !space.shardingKey?.includes(field));

/** The fields that `expected` can have. */
export const comparableFieldsOf = (space: Space): readonly SpaceField[] => {
  const changeable = changeableFieldsOf(space);
  return space.fields.filter((field) => field.isUpdateTime || changeable.includes(field));
};

/** The numbers that an update can add to. */
export const incrementableFieldsOf = (space: Space): readonly SpaceField[] =>
  changeableFieldsOf(space).filter(
    (field) => fieldTypes[field.type].limits?.of === 'value' && field.references === null,
  );

/** A space whose fields are all in its key has nothing to update. */
export function mutationNamesOf(space: Space): readonly string[] {
  const { type, types } = space.names;
  const update = changeableFieldsOf(space).length > 0 ? [`update${type}`] : [];
  return space.hasMutations ? [`add${type}`, `add${types}`, ...update, `remove${type}`] : [];
}

/** Every set of fields whose values only one row can have. */
export const uniqueKeysOf = ({ fields, key, unique }: Space): readonly Fields[] => [
  ...(key.length > 1 ? [key] : []),
  ...fields.filter(({ isUnique }) => isUnique).map((field): Fields => [field]),
  ...unique,
];

/** True if a new row can omit this key field. Only the nodes know whether an existing space has a sequence. */
export function canBeGenerated({ key, shardingKey }: Space, field: SpaceField): boolean {
  if (!field.isKey || key.length > 1 || field.references !== null) return false;
  const isInteger = isIntegerType(field.type);
  // The sequences of two shards would give the same ids.
  return field.isSerial || field.type === 'uuid' || (field.isExisting && isInteger && shardingKey === null);
}

/** True if the input of a new row must have a value. */
export const isRequired = (space: Space, field: SpaceField): boolean =>
  !field.isNullable &&
  !hasDefault(field) &&
  field.preset === null &&
  field !== space.bucketField &&
  !canBeGenerated(space, field);

/** The value of `orderBy.field` for a field with an index. */
export const orderNameOf = (field: SpaceField): string =>
  isId(field) ? 'ID' : avoiding(snakeCase(field.name).toUpperCase(), ['ID']);

/** The name of the relation that a reference makes: `department` for `department_id`. */
export const relationNameOf = ({ graphqlName }: SpaceField): string => graphqlName.slice(0, -'Id'.length);

/**
 * True if the schema promises a row for this reference: the relation is then null only with an error. Whatever lets a
 * reference dangle, or hides its row from some clients, must make this false.
 */
export const alwaysHasTarget = (space: Space, field: SpaceField, target: Space): boolean =>
  !field.isNullable &&
  field.permission === null &&
  field.readRule === null &&
  rulePathOf(target, 'read') === null &&
  [space, target].every(({ isExisting, shardingKey }) => !isExisting && shardingKey === null);
