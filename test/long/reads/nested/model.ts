/* Spaces, rules and queries as plain data, which the generators make and the oracle evaluates. */

export type Value = string | number | boolean | null;
export type Row = Readonly<Record<string, Value>>;
export type Storage = 'memtx' | 'vinyl' | 'shards';

export interface Field {
  /** The same in the declaration and in GraphQL. */
  readonly name: string;
  readonly type: 'unsigned' | 'integer' | 'number' | 'string' | 'uuid' | 'boolean' | 'date' | 'datetime';
  readonly isNullable: boolean;
  readonly isIndexed: boolean;
  readonly references?: Space;
  readonly formula?: Formula;
}

export type Formula =
  | { readonly kind: 'subtract'; readonly terms: readonly [string, string] }
  | {
      readonly kind: 'from' | 'count' | 'sum' | 'min' | 'max';
      readonly relation: Relation;
      readonly filter: Filter | null;
      readonly operand?: Field;
    };

export interface Space {
  readonly name: string;
  readonly singular: string;
  readonly fields: Field[];
  /** Stored fields with a rule, by which no caller can filter. */
  readonly secrets: Field[];
  readonly derived: Field[];
  readonly key: readonly string[];
  readonly indexes: (readonly string[])[];
  readonly unique: readonly (readonly string[])[];
  readonly isSharded: boolean;
  readonly rows: readonly Row[];
  /** Grows as the spaces that refer to this one are generated. */
  readonly relations: Relation[];
}

export interface Relation {
  readonly name: string;
  readonly target: Space;
  /** The reference field: of the target for a list, and otherwise of the row itself. */
  readonly by: string;
  readonly isList: boolean;
  readonly hasMany: boolean;
  readonly isRecursive?: true;
}

export const listReadableFields = ({ fields, secrets, derived }: Space): readonly Field[] => [
  ...fields,
  ...secrets,
  ...derived,
];

export type Operator =
  'eq' | 'ne' | 'in' | 'gt' | 'gte' | 'lt' | 'lte' | 'startsWith' | 'contains' | 'isNull';

export interface Condition {
  readonly kind: 'condition';
  readonly field: Field;
  readonly operator: Operator;
  /** Only `in` has another number of operands than one. */
  readonly operands: readonly Value[];
}

/** A filter of a list, or a rule. Only rules have claims. */
export type Filter =
  | Condition
  | { readonly kind: 'claim'; readonly field: string; readonly claim: string }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Filter[] }
  | { readonly kind: 'not'; readonly part: Filter }
  | { readonly kind: 'relation'; readonly relation: Relation; readonly part: Filter };

/** Rules that apply to the tokens with a permission. One declaration has several policies, because a cluster takes seconds to start. */
export interface Policy {
  readonly permission: string;
  readonly rules: ReadonlyMap<Space, Filter>;
  readonly secretRules: ReadonlyMap<Space, Filter>;
}

export type Claims = Readonly<Record<string, readonly Value[]>>;

export interface World {
  readonly storage: Storage;
  readonly spaces: readonly Space[];
  readonly policies: readonly Policy[];
  readonly claimsByUser: Readonly<Record<string, Claims>>;
}

export interface SortField {
  /** `id` stands for the whole primary key. */
  readonly name: string;
  readonly isDescending: boolean;
}

export interface Order {
  /** `orderBy` with its `thenBy`; empty for the default order. */
  readonly requested: readonly SortField[];
  /** The fields of a compound index that break ties before the primary key does. */
  readonly implied: readonly string[];
}

export interface Cursor {
  readonly text: string;
  readonly row: Row;
}

export interface Slice {
  readonly from: 'first' | 'last';
  readonly size: number;
  readonly offset?: number;
  readonly after?: Cursor;
  readonly before?: Cursor;
}

export interface Grouping {
  readonly by: readonly string[];
  readonly isLargestFirst: boolean;
  readonly hasTotals: boolean;
  /** Secret and derived fields. */
  readonly summed: readonly string[];
  readonly first: number;
}

export interface List {
  readonly kind: 'list';
  readonly space: Space;
  /** Null at the root. */
  readonly relation: Relation | null;
  readonly filter: Filter | null;
  readonly order: Order;
  readonly slice: Slice;
  readonly nodes: readonly Selection[] | null;
  readonly hasPageInfo: boolean;
  readonly hasCount: boolean;
  readonly grouping: Grouping | null;
}

export type Selection =
  | List
  | { readonly kind: 'field'; readonly name: string }
  | {
      readonly kind: 'row';
      readonly space: Space;
      readonly row: Row;
      readonly selections: readonly Selection[];
    }
  | { readonly kind: 'reference'; readonly relation: Relation; readonly selections: readonly Selection[] };

/** The key of a selection in the response. Aliases let a query have one relation twice. */
export const responseKeyOf = (selection: Selection, position: number): string =>
  selection.kind === 'field' ? selection.name : `${selection.kind}${position}`;

export const idOf = ({ key }: Space, row: Row): string => key.map((name) => row[name]).join(':');

/** True if GraphQL has the field as an ID, and so as a string. */
export const isId = (name: string): boolean => name === 'id' || name.endsWith('Id');

/** Stands for a policy that the rule of a space does not name. Like an empty `or`, it matches no row. */
export const noRule: Filter = { kind: 'or', parts: [] };
