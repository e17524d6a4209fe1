import type { Row, SpaceFilter, SpaceName } from './database.js';

/** The GraphQL type of an argument or a result whose values are `T`. */
export interface Type<T> {
  /** The kind of the type, such as `scalar` or `list`. Only the gateway reads this property. */
  readonly kind: string;
  /** Never set at run time. This property only lets the compiler infer `T`. */
  readonly values?: readonly T[];
}

export type Types = Readonly<Record<string, Type<unknown>>>;

/** Maps GraphQL types to their values: `{ age: Type<number> }` becomes `{ age: number }`. */
export type Values<Fields extends Types> = {
  readonly [Key in keyof Fields]: Fields[Key] extends Type<infer T> ? T : never;
};

/** The id of a tracked task: a UUID. */
export type TaskId = `${string}-${string}-${string}-${string}-${string}`;

/**
 * `t.id`. A mutation that returns this type can also return the id of a task. The name is optional, so that a variable that begins
 * as `t.id` accepts every `Type<number>`.
 */
type IdType = Type<number> & {
  /** The name of the GraphQL type: `ID`. */
  // oxlint-disable-next-line typescript/no-explicit-any -- No other type lets a program read an optional property as a string.
  readonly name?: any;
};

const idType: IdType = { kind: 'scalar', name: 'ID' };

const createType = <T>(kind: string, properties: object): Type<T> => ({ kind, ...properties });

/** The types of arguments and results. Only `t.nullable` and `t.optional` allow null. */
export const t = {
  /** An id that the database generates. Use `t.string` for other ids. */
  id: idType,
  /** A GraphQL `String`. */
  string: createType<string>('scalar', { name: 'String' }),
  /** A GraphQL `Int`: a signed integer of 32 bits. */
  int: createType<number>('scalar', { name: 'Int' }),
  /** A GraphQL `Float`. For money, use `t.decimal`. */
  float: createType<number>('scalar', { name: 'Float' }),
  /** A GraphQL `Boolean`. */
  boolean: createType<boolean>('scalar', { name: 'Boolean' }),
  /** An integer that can exceed 32 bits, as a string such as `"9007199254740993"`. */
  bigInt: createType<string>('scalar', { name: 'BigInt' }),
  /** An exact decimal number, as a string such as `"12.50"`. */
  decimal: createType<string>('scalar', { name: 'Decimal' }),
  /** A UUID, as a string. */
  uuid: createType<string>('scalar', { name: 'UUID' }),
  /** A point in time, as a string such as `"2026-01-31T11:00:00Z"`. */
  dateTime: createType<string>('scalar', { name: 'DateTime' }),
  /** A calendar day, as a string such as `"2026-01-31"`. */
  date: createType<string>('scalar', { name: 'Date' }),
  /** Any JSON value. */
  json: createType<unknown>('scalar', { name: 'JSON' }),
  /** Bytes, as a Base64 string. */
  base64: createType<string>('scalar', { name: 'Base64' }),
  /** Allows null. An argument that the client omits is null, so the arguments of a mutation must use `t.optional` instead. */
  nullable: <T>(of: Type<T>): Type<T | null> => createType('nullable', { of }),
  /** Like `t.nullable`, but an argument that the client omits is undefined, which an update leaves unchanged. */
  optional: <T>(of: Type<T>): Type<T | null | undefined> => createType('nullable', { of, isOptional: true }),
  /** A list of up to `max` items, 200 by default. The cost of a query assumes that a result has `max` items. */
  list: <T>(
    of: Type<T>,
    options?: {
      /** The most items that the list can have. */
      readonly max: number;
    },
  ): Type<readonly T[]> => createType('list', { of, ...options }),
  /** A GraphQL enum, whose values are `names`. */
  enum: <const Name extends string>(name: string, names: readonly Name[]): Type<Name> =>
    createType('enum', { name, names }),
  /**
   * A row, with its relations and the permissions of its fields. Only for results. The client can select any derived field, but gets
   * null if the code has set its source to null.
   */
  row: <Name extends SpaceName>(space: Name): Type<Row<Name>> => createType('row', { space }),
  /** The filter of a space's list, for `find`, `count`, `groups` and `each`. Only for arguments. */
  filter: <Name extends SpaceName>(space: Name): Type<SpaceFilter<Name>> => createType('filter', { space }),
  /** A GraphQL object type. Only for results. */
  object: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('object', { name, fields }),
  /** A GraphQL input type. Only for arguments. */
  input: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('input', { name, fields }),
} as const;
