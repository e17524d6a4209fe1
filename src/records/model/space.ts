import { memoize } from '../../base/memoize.js';
import { isIntegerType, fieldTypes, type TypeName } from '../values/field-types.js';
import type { FieldLimits, StoredValue } from '../values/stored-value.js';
import { avoidTakenNames, snakeCase, type SpaceNames } from './names.js';
import type { RelationRule, Rule, UpdateCase } from './rule.js';

/* The model of the spaces that config.yaml declares. A row-level rule is identified by its path in config.yaml. */

/** A declared field. An option that is not declared is null. */
export interface SpaceField extends Required<FieldLimits> {
  /** The name in config.yaml, and in calls to the Tarantool nodes. */
  readonly name: string;
  /** The former name of the field, which the API keeps as deprecated. */
  readonly renamedFrom: string | null;
  /** The reason why clients should no longer use the field. */
  readonly deprecation: string | null;
  /** The name in GraphQL. It is `id` only if the field is the whole primary key. */
  readonly graphqlName: string;
  /** The position in a row, from 0. */
  readonly index: number;
  readonly type: TypeName;
  readonly isNullable: boolean;
  /** True if the field is the primary key, or a part of it. */
  readonly isKey: boolean;
  /** True if the field holds ids that the nodes generate, from 1 to 2^53 - 1, as a primary key or as a reference. */
  readonly isSerial: boolean;
  /**
   * True if another program owns the field's space. Stored values can then have another type, and strings are not
   * normalized.
   */
  readonly isExisting: boolean;
  /** True if the field has an index of its own, or is the first field of the primary key. */
  readonly isIndexed: boolean;
  readonly isUnique: boolean;
  /** The name of the space that the field refers to. */
  readonly references: string | null;
  /** The declared name of the list on the other side of a reference. */
  readonly inverse: string | null;
  /** The declared name of the single row on the other side of a unique reference. */
  readonly inverseRow: string | null;
  /** True if the field refers to the parent of its row in a tree. */
  readonly isTree: boolean;
  /** What happens to a row when the row that this field refers to is removed. */
  readonly onRemove: 'restrict' | 'cascade' | 'set_null';
  /** If set, strings are compared without case and accents. */
  readonly collation: 'unicode_ci' | null;
  /** The regular expression that strings must match when they are written (values/patterns.ts). */
  readonly pattern: string | null;
  /** The allowed strings of an enum field, as they are stored. */
  readonly values: readonly string[] | null;
  /** True if the enum sorts in the order of its `values`. */
  readonly isOrdered?: boolean | undefined;
  /** The GraphQL type of a field with `values`. Until `nameEnums` has run, this is only the declared `enum_name`. */
  readonly enumName: string | null;
  /** The permission that a caller needs to see the field. */
  readonly permission: string | null;
  /** The path of the rule for reading the field: a key of `Space.rules`. */
  readonly readRule: string | null;
  /** The path of the rule for writing the field: a key of `Space.rules`. */
  readonly writeRule: string | null;
  /** The path of the rule for giving the field in an update, which applies in addition to `writeRule`. */
  readonly updateRule: string | null;
  /** The claim of the caller's token that fills the field of a new row if the input has no value. */
  readonly preset: string | null;
  readonly description: string | null;
  /** The constant that a required field shows if its row has no value. Null if there is no default, or with `defaultsToNow`. */
  readonly default: StoredValue;
  readonly defaultsToNow: boolean;
  /** The default of a nullable field, a constant or `now`: see initial-values.ts. `default` and `defaultsToNow` are then unset. */
  readonly initial: StoredValue;
  /** The most decimal places of a decimal. */
  readonly scale: number | null;
  /** True if each update sets the field: to `updateClaim`, or else to the current time on the leader node. No client can set it. */
  readonly isSetOnUpdate: boolean;
  /** The claim of the caller's token that each update stores in the field. An update without that claim stores null. */
  readonly updateClaim: string | null;
  /** Absent for a stored field. */
  readonly derivation?: Derivation;
}

/** A way from a row to other rows along a reference. */
export interface Relation {
  /** The name of the other space. */
  readonly space: string;
  /** The foreign key: a field of the other space if `isList`, otherwise of this space. */
  readonly field: SpaceField;
  readonly isList: boolean;
  /** True if the reference is followed again and again: to the descendants in a tree if `isList`, otherwise to the ancestors. */
  readonly isRecursive: boolean;
}

/** Returns the rule that matches if a related row matches `rule`. */
export const toRelationRule = (
  { space, field, isList, isRecursive }: Relation,
  rule: Rule,
): RelationRule => ({
  kind: 'relation',
  space,
  by: field.name,
  isList,
  ...(isRecursive && { isRecursive }),
  alwaysExists: false,
  rule,
});

export type ArithmeticKind = 'add' | 'subtract' | 'multiply' | 'divide';

/** How a node computes a derived field: see derived.ts. An operand can be derived too. */
export type Derivation = {
  /** The permissions for all that the field reads, including the pseudo-permissions of rules. */
  readonly permissions: readonly string[];
} & (
  | {
      readonly kind: 'related';
      readonly take: 'value' | 'count' | 'sum' | 'min' | 'max';
      readonly relation: Relation;
      readonly filter: Rule;
      /** A field of the related space. Null for a count. */
      readonly operand: SpaceField | null;
    }
  | { readonly kind: 'json'; readonly operand: SpaceField; readonly keys: readonly string[] }
  /** A string is a constant. */
  | { readonly kind: ArithmeticKind; readonly terms: readonly (SpaceField | string)[] }
  | { readonly kind: 'round'; readonly operand: SpaceField; readonly scale: number }
  /** The position of an ordered enum's value among its `values`. */
  | { readonly kind: 'rank'; readonly operand: SpaceField }
  | { readonly kind: 'masked'; readonly operand: SpaceField }
);

export const isDerived = ({ derivation }: SpaceField): boolean => derivation !== undefined;

export const hasDefault = (field: SpaceField): boolean => field.default !== null || field.defaultsToNow;

export type NonEmptyFields = readonly [SpaceField, ...SpaceField[]];

/** A declared space. */
export interface Space {
  readonly name: string;
  readonly names: SpaceNames;
  /** The former name of a renamed space, otherwise null. */
  readonly renamedFrom: string | null;
  /**
   * Set only on an alias: a second `Space` that keeps the former API of a renamed space. The `name` of an alias is the former
   * name, and `renamedTo` is the present name. The nodes accept either name.
   */
  readonly renamedTo: string | null;
  /** For a renamed space, the error code prefix (`names.code`) of its alias, and vice versa. */
  readonly otherCode?: string;
  /**
   * Identifies the version of config.yaml that this gateway uses, so that the nodes can serve its requests by that version.
   * Without a hash, the nodes assume that the gateway has the fields in their stored order.
   */
  readonly declarationHash?: string;
  /** Tells apart the declarations with that hash: declaration/variant.ts. */
  readonly declarationVariant?: string;
  readonly description: string | null;
  /** True for an "existing" space, which another program owns. The gateway never creates or alters it. */
  readonly isExisting: boolean;
  readonly isReadOnly: boolean;
  /** False if the API has no generated mutations for the space. */
  readonly hasMutations: boolean;
  /** The name of the update input that holds amounts to add. It is chosen so that it conflicts with no field. */
  readonly incrementName: string;
  /** The rules of the space and of its fields, and its named rules, by their paths. */
  readonly rules: ReadonlyMap<string, Rule>;
  /** For messages: what a rule says if it consists only of names, such as `channel: postable`, by its path. */
  readonly ruleLabels: ReadonlyMap<string, string>;
  /**
   * True if any rule is declared, except named rules. Each call then has the key `access`, by which a gateway shows that it applies rules.
   * Unless all rules are `true`, the nodes refuse a call without it. A field's `read: { permission }` counts as a rule here, although it is
   * kept in `SpaceField.permission`.
   */
  readonly hasRules: boolean;
  /** True if any entry of `rules` is not `true`. Otherwise reads and imports work as fast as without rules. */
  readonly isRestricted: boolean;
  /** Messages about invalid rules, each beginning with the rule's path. If there are any, access to the space is refused. */
  readonly ruleMistakes: readonly string[];
  /** The rules that the space needs, but lacks. Each also has an entry in `ruleMistakes`. */
  readonly missingRules: readonly MissingRule[];
  /** Set if the rule `update` has `before` or `after`. Its entry in `rules` then only tells which conditions the cases have. */
  readonly updateCases: readonly UpdateCase[] | null;
  /** The constraints that the leader tests, apart from unique keys and references. */
  readonly constraints: readonly Constraint[];
  /** False if writes are acknowledged before a majority of the nodes has them. */
  readonly isSync: boolean;
  /** The stored fields. */
  readonly fields: NonEmptyFields;
  /** The fields that config.yaml declares under `derived`. */
  readonly derived: readonly SpaceField[];
  /** Derived fields that the gateway adds to sort and aggregate by them. No client can select them. */
  readonly implicitFields: readonly SpaceField[];
  /** The primary key. */
  readonly key: NonEmptyFields;
  /** The indexes over several fields, without those of `unique`. */
  readonly indexes: readonly NonEmptyFields[];
  /** The unique keys over several fields, without those that have a condition. */
  readonly unique: readonly NonEmptyFields[];
  readonly conditionalKeys: readonly ConditionalKey[];
  /** The string fields that full-text search covers. Empty if the space cannot be searched. */
  readonly search: readonly SpaceField[];
  /**
   * True if config.yaml declares `search`. Otherwise `search` has the string fields that every reader may see, and the nodes
   * keep no full-text index.
   */
  readonly isSearchDeclared: boolean;
  /** The fields that make up the display name of a row. Null if they are not declared: label.ts then guesses them. */
  readonly label: NonEmptyFields | null;
  /** The fields that decide on the bucket of a row. Null if the space is not sharded. */
  readonly shardingKey: NonEmptyFields | null;
  /** The field in which an existing sharded space stores the bucket of a row, otherwise null. The node fills it. */
  readonly bucketField: SpaceField | null;
  /** The field with the time at which the leader removes a row. Null if rows do not expire. */
  readonly expires: SpaceField | null;
  /** The fields that refer to this space. */
  readonly referrers: readonly Referrer[];
}

export interface MissingRule {
  readonly kind: RuleKind;
  /** The YAML of a rule that users can paste: declaration/safe-rules.ts. */
  readonly safeRule: string;
}

/** A foreign key, as seen from the space that it refers to. `space` names the space that has the `field`, which can be the same space. */
export interface Referrer {
  readonly space: string;
  readonly field: SpaceField;
  /** The name of the list on the type that is referred to: `employees` of `Department`. */
  readonly graphqlName: string;
  /** The name of the single row on that type, if the field has `inverse_row`. */
  readonly rowName?: string;
}

/** A filter on the fields of one row. */
export type Check =
  | { readonly kind: 'and' | 'or'; readonly checks: readonly Check[] }
  | { readonly kind: 'not'; readonly check: Check }
  | {
      readonly kind: 'comparison';
      readonly field: SpaceField;
      readonly operator: string;
      readonly operand: { readonly field: SpaceField } | { readonly values: readonly StoredValue[] };
    };

/** The part of a unique key that `without_overlaps` declares. The end is exclusive, and a null bound is open. */
export interface KeyRange {
  readonly start: SpaceField;
  readonly end: SpaceField;
  /** Only the ranges of rows with the same values in these fields are compared. */
  readonly equalFields: readonly SpaceField[];
}

/**
 * No two rows for which `where` is true have the same values in `fields`, or with a `range`, overlapping ranges. Such a key identifies
 * no row, as for an upsert.
 */
export interface ConditionalKey {
  /** With a range: its `equalFields`, its start and its end. */
  readonly fields: NonEmptyFields;
  readonly range: KeyRange | null;
  /** An empty `and` if a key with a range has no condition. */
  readonly where: Check;
  /** `fields`, followed by the other fields that `where` reads. The rejection of a duplicate reveals something about each. */
  readonly comparedFields: NonEmptyFields;
}

interface NamedConstraint {
  /** The name of a check, or a field and its key, such as `status.transitions`. */
  readonly name: string;
  /** The fields that the constraint reads. The field that declares the constraint comes first. */
  readonly fields: NonEmptyFields;
}

/** Says which rows and changes are valid, for every caller: see constraints.ts. */
export type Constraint = NamedConstraint &
  (
    | { readonly kind: 'immutable' }
    /** `allowed` has the values to which each value can change. */
    | { readonly kind: 'transitions'; readonly allowed: ReadonlyMap<string, readonly string[]> }
    /** The first field is a reference. The row that it leads to has the same values in the other fields. */
    | { readonly kind: 'same' }
    | { readonly kind: 'tree' }
    | { readonly kind: 'scale' }
    | { readonly kind: 'check'; readonly check: Check }
  );

/** Returns the spaces without the aliases of renamed spaces. */
export const listDeclaredSpaces = (spaces: readonly Space[]): readonly Space[] =>
  spaces.filter(({ renamedTo }) => renamedTo === null);

/** Later entries win, so a present name takes precedence over a former name, and the first of two spaces over the second. */
const indexSpaces = memoize((spaces: readonly Space[]) => {
  const lastToFirst = spaces.toReversed();
  const byFormerName = lastToFirst.map((space) => [space.renamedFrom, space] as const);
  const byName = lastToFirst.map((space) => [space.name, space] as const);
  return new Map([...byFormerName, ...byName]);
});

/** Finds a space by name. A former name finds the alias of a renamed space, or the space itself if it has no alias. */
export const lookUpSpace = (name: string, spaces: readonly Space[]): Space | undefined =>
  indexSpaces(spaces).get(name);

/** Like `lookUpSpace`. @throws Error if no space has this name */
export function findSpace(name: string, spaces: readonly Space[]): Space {
  const found = lookUpSpace(name, spaces);
  if (found === undefined) throw new Error(`There is no space ${name}`);
  return found;
}

/** Returns the fields that clients can read: the stored fields, and then the derived fields. */
export const listReadableFields = ({ fields, derived }: Space): readonly SpaceField[] =>
  derived.length === 0 ? fields : [...fields, ...derived];

const allFieldsBySpace = new WeakMap<Space, readonly SpaceField[]>();

/** Returns all fields that a `Row` can have, in the order of their indexes. */
export function listAllFields(space: Space): readonly SpaceField[] {
  const cached = allFieldsBySpace.get(space);
  if (cached !== undefined) return cached;

  const fields = [...listReadableFields(space), ...space.implicitFields];
  allFieldsBySpace.set(space, fields);
  return fields;
}

/** @throws Error if no stored or derived field has this name */
export function findField(name: string, space: Space): SpaceField {
  const found = listAllFields(space).find((field) => field.name === name);
  if (found === undefined) throw new Error(`${space.name} has no field ${name}`);
  return found;
}

export const ruleKinds = ['read', 'write', 'add', 'update', 'remove'] as const;
export type RuleKind = (typeof ruleKinds)[number];

/** Returns the path of a space's rule of this kind, or null if the space has no such rule. */
export function findRulePath({ name, rules }: Space, kind: RuleKind): string | null {
  const path = `spaces.${name}.${kind}`;
  return rules.has(path) ? path : null;
}

/** Returns undefined if the space has no such rule. */
export const findRule = (space: Space, kind: RuleKind): Rule | undefined =>
  space.rules.get(findRulePath(space, kind) ?? '');

/** False if a space has no `read` rule, or the rule `true`. */
export const hasHidingRule = (space: Space): boolean => (findRule(space, 'read') ?? true) !== true;

/** Returns the rule that a row must match for all of these kinds. */
export const combineSpaceRules = (space: Space, kinds: readonly RuleKind[]): Rule => ({
  kind: 'and',
  rules: kinds.map((kind) => findRule(space, kind) ?? true),
});

/** Returns the ways in which the rules `read`, `write` and `update` together allow an update. */
export function listUpdateCases(space: Space): readonly UpdateCase[] {
  const plainRule = combineSpaceRules(space, ['update']);
  const cases = space.updateCases ?? [{ before: plainRule, after: plainRule }];
  const sharedRule = combineSpaceRules(space, ['read', 'write']);
  return cases.map(({ before, after }) => ({
    before: { kind: 'and', rules: [sharedRule, before] },
    after: { kind: 'and', rules: [sharedRule, after] },
  }));
}

/** True if the field is named `id` in GraphQL. Such a field is the whole primary key. */
export const isId = ({ graphqlName }: SpaceField): boolean => graphqlName === 'id';

/** True if the ids are numbers that the nodes generate. */
export const hasSerialIds = ({ key: [first] }: Space): boolean => first.isSerial && isId(first);

/** True if the bucket of a row is encoded in a generated id. Otherwise the bucket is a hash of the sharding key. */
export const isShardedById = (shardingKey: NonEmptyFields | null): boolean =>
  shardingKey?.length === 1 && shardingKey[0].isSerial && !shardingKey[0].isExisting;

/** The fields that a client can give for a new row. */
export const listInputFields = ({ fields, bucketField }: Space): readonly SpaceField[] =>
  fields.filter((field) => field !== bucketField && !field.isSetOnUpdate);

/** The fields that an update can change: a row keeps its id and its bucket. */
export const listChangeableFields = (space: Space): readonly SpaceField[] =>
  listInputFields(space).filter((field) => !field.isKey && !space.shardingKey?.includes(field));

/** Returns the fields that a write can compare with `expected` values, for optimistic locking. */
export const listComparableFields = (space: Space): readonly SpaceField[] => {
  const changeable = listChangeableFields(space);
  return space.fields.filter((field) => field.isSetOnUpdate || changeable.includes(field));
};

/** True if a field stores integers, floats or decimals. */
export const isNumeric = ({ type }: SpaceField): boolean => fieldTypes[type].limits?.of === 'value';

/** Returns the numeric fields that an update can add an amount to. */
export const listIncrementableFields = (space: Space): readonly SpaceField[] =>
  listChangeableFields(space).filter((field) => isNumeric(field) && field.references === null);

/** Returns the names of the basic mutations of a space. There is no update if no field can change. */
export function listMutationNames(space: Space): readonly string[] {
  if (!space.hasMutations) return [];

  const { type, types } = space.names;
  const update = listChangeableFields(space).length > 0 ? [`update${type}`] : [];
  return [`add${type}`, `add${types}`, ...update, `remove${type}`];
}

/** Returns every set of fields whose values only one row can have. */
export function listSpaceUniqueKeys({ fields, key, unique }: Space): readonly NonEmptyFields[] {
  const compositePrimaryKeys = key.length > 1 ? [key] : [];
  // A primary key of one field also has `isUnique`.
  const singleFieldKeys = fields.filter(({ isUnique }) => isUnique).map((field): NonEmptyFields => [field]);
  return [...compositePrimaryKeys, ...singleFieldKeys, ...unique];
}

/** True if the field is a primary key that the nodes may generate, so that a new row can omit it. */
export function canBeGenerated({ key, shardingKey }: Space, field: SpaceField): boolean {
  const isWholeKey = field.isKey && key.length === 1;
  if (!isWholeKey || field.references !== null) return false;
  if (field.isSerial || field.type === 'uuid') return true;

  // Only the nodes know whether an existing space has a sequence.
  const mayHaveSequence = field.isExisting && isIntegerType(field.type);
  // The sequences of two shards would generate the same ids.
  return mayHaveSequence && shardingKey === null;
}

/** True if the input of a new row must have a value for the field. */
export function isRequired(space: Space, field: SpaceField): boolean {
  if (field.isNullable || hasDefault(field) || field.preset !== null) return false;
  const isFilledByNode = field === space.bucketField || canBeGenerated(space, field);
  return !isFilledByNode;
}

/** Returns the enum value that names a field in `orderBy`, such as `HIRED_AT`. `ID` is reserved for the primary key. */
export const getOrderName = (field: SpaceField): string =>
  isId(field) ? 'ID' : avoidTakenNames(snakeCase(field.name).toUpperCase(), ['ID']);

/** The name of the relation that a reference makes: `department` for `department_id`. */
export const getRelationName = ({ graphqlName }: SpaceField): string => graphqlName.slice(0, -'Id'.length);

/** False if a reference from or to this space can dangle: another program writes the space, or it is sharded. */
export const hasReferentialIntegrity = ({ isExisting, shardingKey }: Space): boolean =>
  !isExisting && shardingKey === null;

/**
 * True if the GraphQL schema promises a row of `target` for this reference: the relation is then null only with an
 * error. Any feature that lets a reference dangle, or hides its row from some clients, must make this false.
 */
export function alwaysHasTarget(space: Space, field: SpaceField, target: Space): boolean {
  const canHideField = field.permission !== null || field.readRule !== null;
  if (field.isNullable || canHideField || hasHidingRule(target)) return false;
  return hasReferentialIntegrity(space) && hasReferentialIntegrity(target);
}
