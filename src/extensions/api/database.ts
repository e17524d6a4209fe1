/* The types of rows, and of the `db` that custom code gets. They are derived from the generated operations/spaces.d.ts. */

/** The declared spaces by name. The generated file operations/spaces.d.ts adds them. */
export interface Spaces {}

/** The custom permissions that `access` of config.yaml grants, as keys. The generated file operations/spaces.d.ts adds them. */
export interface CustomPermissions {}

export type SpaceName = keyof Spaces;

/** Looks up one of the types that spaces.d.ts has for a space, such as its `row`, `newRow` or `filter`. */
export type SpaceType<Name extends SpaceName, Key extends string> =
  Spaces[Name] extends Record<Key, infer T> ? T : never;

/** A row of a declared space, such as `Row<'employees'>`. */
export type Row<Name extends SpaceName> = SpaceType<Name, 'row'>;

/** The id of a row: a number if the database generates the ids of the space, otherwise the same string as in GraphQL. */
type Id<Name extends SpaceName> = Row<Name> extends { readonly id: infer T } ? T : never;

/** Like `Partial`, but each property can also be set to undefined. */
type Optional<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

/** The methods of `db` that read one space. */
interface Reads<Name extends SpaceName> {
  /** Resolves to the row with this id, or to null if no such row exists. */
  get(id: Id<Name>): Promise<Row<Name> | null>;
  /** Resolves to the matching rows. Without `first`, rejects if more than 200 rows match. */
  find(
    options?: Optional<{
      /**
       * The conditions that rows must match. Null or undefined in a condition throws, so leave out an optional
       * condition: `{ ...(name !== null && { name: { eq: name } }) }`.
       */
      filter: SpaceType<Name, 'filter'>;
      orderBy: SpaceType<Name, 'order'>;
      descending: boolean;
      /** Orders the rows that have equal values, by up to three more fields. */
      thenBy: readonly {
        readonly field: SpaceType<Name, 'order'>;
        readonly descending?: boolean | undefined;
      }[];
      /** The maximum number of rows. */
      first: number;
      /** The last row of the previous page. */
      after: Row<Name>;
      /** The number of rows to skip, instead of `after`. */
      offset: number;
    }>,
  ): Promise<Row<Name>[]>;
  /** Resolves to the number of matching rows. The filter works as in `find`. */
  count(filter?: SpaceType<Name, 'filter'>): Promise<number>;
  /**
   * Groups the matching rows by the fields in `by`, and sorts the groups by these fields. Without `by`, all rows form one
   * group. Sums are exact strings, or numbers for a `Float`.
   */
  groups<By extends keyof Row<Name> = never, Sum extends keyof Row<Name> = never>(
    options?: Optional<{ filter: SpaceType<Name, 'filter'>; by: readonly By[]; sum: readonly Sum[] }>,
  ): Promise<{ by: Pick<Row<Name>, By>; count: number; sum: Record<Sum, string | number | null> }[]>;
}

/**
 * Values for the fields of a row, except for its primary key. Every field accepts null here, so that a `t.optional`
 * argument can be passed on. If the field is not nullable, the client then gets an input error.
 */
type Changes<Name extends SpaceName> = {
  readonly [Key in Exclude<keyof Row<Name>, 'id' | SpaceType<Name, 'key'>>]?:
    Row<Name>[Key] | null | undefined;
};

/**
 * The children of a row are the rows that refer to it. This type maps the name of each list of children to
 * `[child space, foreign key]`. To write children, a mutation must have their space in `writes` too.
 */
type Children<Name extends SpaceName> = Spaces[Name] extends Record<'children', infer T> ? T : {};

/** A new child row. It has no foreign key, because the gateway fills in the id of the parent. */
type NewChild<Relation> = Relation extends readonly [
  infer Name extends SpaceName,
  infer ForeignKey extends string,
]
  ? Omit<SpaceType<Name, 'newRow'>, ForeignKey> & NewChildren<Name>
  : never;

/** The lists of children to add together with a new row. */
type NewChildren<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: readonly NewChild<Children<Name>[List]>[] | undefined;
};

/** For each list of children: the rows to add, update and remove together with an update of their parent. */
type ChildChanges<Name extends SpaceName> = {
  readonly [List in keyof Children<Name>]?: Children<Name>[List] extends readonly [
    infer Child extends SpaceName,
    string,
  ]
    ? Optional<{
        add: readonly NewChild<Children<Name>[List]>[];
        update: readonly ({ readonly id: Id<Child> } & Changes<Child> & ChildChanges<Child>)[];
        remove: readonly { readonly id: Id<Child> }[];
      }>
    : never;
};

/**
 * The methods of `db` that write one space. Writes are applied in their order, in one transaction, after the mutation's
 * `run` has returned. Reads in `run` therefore do not see them.
 */
interface Writes<Name extends SpaceName> {
  add(row: SpaceType<Name, 'newRow'> & NewChildren<Name>): void;
  /** Adds the row, or updates the stored row with the same unique key. `by` names the fields of that key; the default is the id. */
  upsert(
    row: SpaceType<Name, 'newRow'>,
    options?: { readonly by: keyof Row<Name> | readonly (keyof Row<Name>)[] },
  ): void;
  /** Updates a row. The mutation changes nothing unless the row still has the `expected` values. `increment` adds to stored numbers. */
  update(
    id: Id<Name>,
    changes: Changes<Name> & ChildChanges<Name>,
    options?: { readonly expected?: Changes<Name>; readonly increment?: Changes<Name> },
  ): void;
  remove(id: Id<Name>): void;
  /** Removes a row. The mutation changes nothing unless the row still has the `expected` values. */
  remove(id: Id<Name>, options?: { readonly expected: Changes<Name> }): void;
  /** Returns a random id, for a new row that other rows of the same transaction refer to. Only for generated ids and UUIDs. */
  newId(): Id<Name>;
}

/** Reads all spaces from the leader, under the caller's row-level rules. The spaces in `Written` can also be changed. */
export type Database<Written extends SpaceName = never> = { readonly [Name in SpaceName]: Reads<Name> } & {
  readonly [Name in Written]: Writes<Name>;
};
