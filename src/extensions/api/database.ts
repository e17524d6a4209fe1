/* The types of rows, and of the `db` that custom code gets. They are derived from the generated operations/spaces.d.ts. */
import type { OperationError } from './operation-error.js';

/** The declared spaces by name. The generated file operations/spaces.d.ts adds them. */
export interface Spaces {}

/** The custom permissions that `access` of config.yaml grants, as keys. The generated file operations/spaces.d.ts adds them. */
export interface CustomPermissions {}

export type SpaceName = keyof Spaces;

/** Looks up one of the types that spaces.d.ts has for a space, such as its `row`, `newRow` or `filter`. */
export type SpaceType<Name extends SpaceName, Key extends string> =
  Spaces[Name] extends Record<Key, infer T> ? T : never;

/**
 * A filter of a space. The further property is never set: it lets the compiler refuse a `t.filter` of another space. Its key is a
 * well-known symbol, because the declaration files of a project could not name a symbol of this module.
 */
export type SpaceFilter<Name extends SpaceName> = SpaceType<Name, 'filter'> & {
  readonly [Symbol.toStringTag]?: Name;
};

type DerivedValues<Name extends SpaceName> = Spaces[Name] extends Record<'derived', infer T> ? T : unknown;

export type DerivedName<Name extends SpaceName> = keyof DerivedValues<Name>;

/** A row of a declared space, such as `Row<'employees'>`. `Row<'employees', 'city'>` also has the derived field `city`. */
export type Row<Name extends SpaceName, Derived extends DerivedName<Name> = never> = [Derived] extends [never]
  ? SpaceType<Name, 'row'>
  : SpaceType<Name, 'row'> & Pick<DerivedValues<Name>, Derived>;

/** All stored and derived fields of a space. */
type Readable<Name extends SpaceName> = Row<Name> & DerivedValues<Name>;

/** The id of a row: a number if the database generates the ids of the space, otherwise the same string as in GraphQL. */
type Id<Name extends SpaceName> = Row<Name> extends { readonly id: infer T } ? T : never;

/** Like `Partial`, but each property can also be set to undefined. */
type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

/** A name that a field already has gets an underscore. */
type UnusedName<Name extends string, Fields> = Name extends keyof Fields ? `${Name}_` : Name;

/** The periods of the dates and times of a row, which are among its strings. */
type PeriodValues<Fields, Suffix extends string, Value> = {
  readonly [
    Key in keyof Fields & string as string extends Fields[Key] ? UnusedName<`${Key}${Suffix}`, Fields> : never
  ]: Value | Extract<Fields[Key], null>;
};

type Periods<Fields> = PeriodValues<Fields, 'Hour' | 'Day' | 'Week' | 'Month' | 'Quarter', string> &
  PeriodValues<Fields, 'Year', number>;

/** The property `Kind` of a group, which exists only if it was requested for some fields. */
type Totals<Kind extends string, Fields, Requested extends keyof Fields> = [Requested] extends [never]
  ? unknown
  : Record<Kind, { [Key in Requested]: Fields[Key] | null }>;

/** One value by which groups are sorted. */
type GroupOrder<Fields> =
  | Record<'count', true>
  | Record<'by', keyof Fields | keyof Periods<Fields>>
  | Record<'sum', keyof Fields>
  | Record<'average', keyof Fields>
  | Record<'min', keyof Fields>
  | Record<'max', keyof Fields>;

/** `rows.map(db.users.add)` passes an index in place of the options. With an overload, `db[name].add(row)` would not compile. */
type OrIndex<Options> = Options | number;

export interface ReadIsolation {
  /**
   * With `'none'`, a change of the result does not make serializable code run again. Search with it, and `get` the row that you take.
   * A read that earlier writes of the same run can change is checked anyway. In a query or a GET route, the read sees the latest rows.
   */
  readonly isolation?: 'none' | undefined;
}

type FindOptions<Name extends SpaceName> = ReadIsolation &
  Optional<{
    /**
     * The conditions that rows must match. Null or undefined in a condition throws, so leave out an optional
     * condition: `{ ...(name !== null && { name: { eq: name } }) }`.
     */
    filter: SpaceFilter<Name>;
    /** The field by which the rows are sorted. */
    orderBy: SpaceType<Name, 'order'>;
    /** True to begin with the highest value. */
    descending: boolean;
    /** Orders the rows that have equal values, by up to three more fields. */
    thenBy: readonly {
      /** The field by which rows with equal values are sorted. */
      readonly field: SpaceType<Name, 'order'>;
      /** True to begin with the highest value. */
      readonly descending?: boolean | undefined;
    }[];
    /** The maximum number of rows: 1 to 1,000. */
    first: number;
    /** The last row of the previous page. */
    after: Row<Name>;
    /** The number of rows to skip, instead of `after`. */
    offset: number;
    /** The derived fields to compute for each row. */
    derived: readonly DerivedName<Name>[];
  }>;

export interface DerivedOption<Derived> {
  /** The derived fields to compute for each row. */
  readonly derived: readonly Derived[];
}

export interface GetWithDerived<Name extends SpaceName> {
  /** Resolves to the row with this id and the requested derived fields, or to null if no such row exists. */
  get<Derived extends DerivedName<Name> = never>(
    id: Id<Name>,
    options: ReadIsolation & Optional<DerivedOption<Derived>>,
  ): Promise<Row<Name, NoInfer<Derived>> | null>;
  // This overload must be the last, so that `ids.map(db.users.get)` has its type. With a type parameter here, the compiler would
  // infer `id` in a fake, but `db[name].get(1)` would not compile for several names.
  /** Resolves to the row with this id, or to null if no such row exists. */
  get(id: Id<Name>): Promise<Row<Name> | null>;
}

/** No overload is generic here, so the compiler infers `id` in a fake such as `{ get: async (id) => … }`. */
export interface GetWithoutDerived<Name extends SpaceName> {
  /** Resolves to the row with this id, or to null if no such row exists. This space has no derived fields. */
  get(id: Id<Name>, options: ReadIsolation & Optional<DerivedOption<never>>): Promise<Row<Name> | null>;
  /** Resolves to the row with this id, or to null if no such row exists. */
  get(id: Id<Name>): Promise<Row<Name> | null>;
}

/** The methods of `db` that read one space. */
export interface Reads<Name extends SpaceName> {
  /** Resolves to the row with this id, or to null if no such row exists. */
  get: ([DerivedName<Name>] extends [never] ? GetWithoutDerived<Name> : GetWithDerived<Name>)['get'];
  // The type parameter must be the same for all spaces, or `db[name].find()` would not compile for several names.
  /** Resolves to the matching rows. Without `first`, rejects if more than 1,000 rows match. */
  find<Derived extends string = never>(
    options?: FindOptions<Name> & Optional<DerivedOption<Derived>>,
  ): Promise<Row<Name, Extract<NoInfer<Derived>, DerivedName<Name>>>[]>;
  /** Resolves to the number of matching rows. The filter works as in `find`. */
  count(filter?: SpaceFilter<Name>, options?: OrIndex<ReadIsolation>): Promise<number>;
  /** Groups the matching rows by the values in `by`. Without `by`, all rows form one group. */
  groups<
    By extends keyof Readable<Name> | keyof Periods<Readable<Name>> = never,
    Sum extends keyof Readable<Name> = never,
    Average extends keyof Readable<Name> = never,
    Min extends keyof Readable<Name> = never,
    Max extends keyof Readable<Name> = never,
  >(
    options?: ReadIsolation &
      Optional<{
        /** The conditions that rows must match, as in `find`. */
        filter: SpaceFilter<Name>;
        /** The fields whose values define a group. For a date or time `hiredAt`, also `hiredAtDay`, `hiredAtMonth` or `hiredAtYear`. */
        by: readonly By[];
        /** The time zone of hours, days and longer periods, such as `Europe/Berlin` or `+05:30`. The default is UTC. */
        timeZone: string;
        /** The numeric fields to add up in each group. */
        sum: readonly Sum[];
        /** The numeric fields to average in each group. */
        average: readonly Average[];
        /** The fields whose lowest value each group gets. */
        min: readonly Min[];
        /** The fields whose highest value each group gets. */
        max: readonly Max[];
        /** The value to sort by, such as `{ sum: 'salary' }`. By default, and to break ties, groups are sorted by the values in `by`. */
        orderBy: GroupOrder<Readable<Name>>;
        /** True to begin with the highest value. */
        descending: boolean;
        /** Orders the groups that have equal values, by up to three more values. */
        thenBy: readonly (GroupOrder<Readable<Name>> & {
          /** True to begin with the highest value. */
          readonly descending?: boolean | undefined;
        })[];
        /** The maximum number of groups: 1 to 2,000. By default, all groups are returned. */
        first: number;
        /** The number of groups to skip. */
        offset: number;
      }>,
  ): Promise<
    ({
      /** The values that the rows of this group share. */
      by: Pick<Readable<Name> & Periods<Readable<Name>>, By>;
      /** The number of rows in this group. */
      count: number;
      /** The sum of each requested field: an exact string, or a number for a `Float`. */
      sum: Record<Sum, string | number | null>;
    } & Totals<'average', Readable<Name>, Average> &
      Totals<'min', Readable<Name>, Min> &
      Totals<'max', Readable<Name>, Max>)[]
  >;
}

/**
 * Values for the fields of a row, except for its primary key. Every field accepts null here, so that a `t.optional`
 * argument can be passed on. If the field is not nullable, the client then gets an input error.
 */
type Changes<Name extends SpaceName> = {
  readonly [Key in Exclude<keyof Row<Name>, 'id' | SpaceType<Name, 'key'>>]?:
    Row<Name>[Key] | IfDecimal<Name, Key> | null | undefined;
};

/** A value of a library such as decimal.js or big.js. */
type DecimalObject = object & Record<'toFixed', () => string>;

type IfDecimal<Name extends SpaceName, Key> = Key extends SpaceType<Name, 'decimal'> ? DecimalObject : never;

type NewRow<Name extends SpaceName, Plain = SpaceType<Name, 'newRow'>> = {
  [Key in keyof Plain]: Plain[Key] | IfDecimal<Name, Key>;
};

/**
 * The children of a row are the rows that refer to it. This type maps the name of each list of children to
 * `[child space, foreign key, fields that the parent can fill]`. To write children, a mutation must have their space in `writes` too.
 */
type Children<Name extends SpaceName> = Spaces[Name] extends Record<'children', infer T> ? T : {};

/** A new child row. It has no foreign key, because the gateway fills in the id of the parent. */
type NewChild<Relation> = Relation extends readonly [
  infer Name extends SpaceName,
  infer ForeignKey extends string,
  ...infer Inherited extends readonly string[],
]
  ? Omit<NewRow<Name>, ForeignKey | Inherited[number]> &
      Optional<Pick<NewRow<Name>, Inherited[number] & keyof NewRow<Name>>> &
      NewChildren<Name>
  : never;

/** The lists of children to add together with a new row. */
type NewChildren<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: readonly NewChild<Children<Name>[List]>[] | undefined;
};

export interface ChildId<Name extends SpaceName> {
  /** The id of the child row. */
  readonly id: Id<Name>;
}

/** For each list of children: the rows to add, update and remove together with an update of their parent. */
type ChildChanges<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: Children<Name>[List] extends readonly [
    infer Child extends SpaceName,
    string,
  ]
    ? Optional<{
        /** New child rows, without the reference to their parent. */
        add: readonly NewChild<Children<Name>[List]>[];
        /** The id and the changed fields of each child row to update. */
        update: readonly (ChildId<Child> & Changes<Child> & ChildChanges<Child>)[];
        /** The ids of the child rows to remove. */
        remove: readonly ChildId<Child>[];
      }>
    : never;
};

/** Why a write was refused. */
export interface Refusal {
  /** The code that the client would get, such as `CONSTRAINT_VIOLATED`, `BAD_USER_INPUT` or `USER_EXISTS`. */
  readonly code: string;
  /** The name of the violated constraint, or null. */
  readonly constraint: string | null;
}

export interface RefusalOption {
  /** Returns the `OperationError` that the client gets if this write is refused, or undefined for the usual error. */
  readonly onRefusal?: (refusal: Refusal) => OperationError | undefined;
}

/** The methods of `db` that write one space. `add` and `upsert` return `WithId`, and the others return `Done`. */
export interface Writes<Name extends SpaceName, WithId, Done> {
  /**
   * Adds a row, with any nested child rows. In code that sees its own writes, resolves to the id of the row. A generated number
   * follows the order of commits unless the code needs it earlier: by awaiting an `add` or an `upsert`, or by a read that its writes
   * can affect. All rows that the code has added until then get their numbers at that moment.
   */
  add(row: NewRow<Name> & NewChildren<Name>, options?: OrIndex<RefusalOption>): WithId;
  /** Adds the row, or updates the stored row with the same unique key. `by` names the fields of that key; the default is the id. */
  upsert(
    row: NewRow<Name>,
    options?: RefusalOption & {
      /** The fields of the unique key that identifies the row. */
      readonly by?: keyof Row<Name> | readonly (keyof Row<Name>)[];
    },
  ): WithId;
  /** Updates a row. The mutation changes nothing unless the row still has the `expected` values. `increment` adds to stored numbers. */
  update(
    id: Id<Name>,
    changes: Changes<Name> & ChildChanges<Name>,
    options?: RefusalOption & {
      /** The values that the stored row must still have: optimistic locking. */
      readonly expected?: Changes<Name>;
      /** The amounts to add to stored numbers. A negative amount subtracts. */
      readonly increment?: Changes<Name>;
    },
  ): Done;
  /** Removes a row. The mutation fails if the row does not exist. */
  remove(id: Id<Name>): Done;
  /** Removes a row. The mutation changes nothing unless the row still has the `expected` values. */
  remove(
    id: Id<Name>,
    options?: RefusalOption & {
      /** The values that the stored row must still have: optimistic locking. */
      readonly expected?: Changes<Name>;
    },
  ): Done;
  /** Returns a random id, for a new row that other rows of the same transaction refer to. Only for generated ids and UUIDs. */
  newId(): Id<Name>;
}

/** Reads all spaces from the leader, under the caller's row-level rules. A private field needs the caller's permission. The spaces in `Written` can also be changed. */
export type Database<Written extends SpaceName = never> = { readonly [Name in SpaceName]: Reads<Name> } & {
  readonly [Name in Written]: Writes<Name, void, void>;
};

/** A `Database` whose reads see its earlier writes. `add` and `upsert` resolve to the id of the row. */
export type Transaction<Written extends SpaceName = never> = { readonly [Name in SpaceName]: Reads<Name> } & {
  readonly [Name in Written]: Writes<Name, Promise<Id<Name>>, Promise<void>>;
};

export interface OwnWritesOption<ReadsOwnWrites extends boolean> {
  /** True if reads see the earlier writes of the same run. Default: true. */
  readonly readOwnWrites?: ReadsOwnWrites;
}

/** The `db` of a task or a route. */
export type DatabaseOf<Written extends SpaceName, ReadsOwnWrites extends boolean> = [ReadsOwnWrites] extends [
  true,
]
  ? Transaction<Written>
  : Database<Written>;
