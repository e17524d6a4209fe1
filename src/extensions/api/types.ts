import type { Row, SpaceName } from './database.js';

/** The GraphQL type of an argument or a result whose values are `T`. */
export interface Type<T> {
  readonly kind: string;
  /** Never set at run time. This property only lets the compiler infer `T`. */
  readonly values?: readonly T[];
}

export type Types = Readonly<Record<string, Type<unknown>>>;

/** Maps GraphQL types to their values: `{ age: Type<number> }` becomes `{ age: number }`. */
export type Values<Fields extends Types> = {
  readonly [Key in keyof Fields]: Fields[Key] extends Type<infer T> ? T : never;
};

const createType = <T>(kind: string, properties: object): Type<T> => ({ kind, ...properties });

/** The types of arguments and results. Only `t.nullable` and `t.optional` allow null. */
export const t = {
  /** An id that the database generates. Use `t.string` for other ids. */
  id: createType<number>('scalar', { name: 'ID' }),
  string: createType<string>('scalar', { name: 'String' }),
  int: createType<number>('scalar', { name: 'Int' }),
  float: createType<number>('scalar', { name: 'Float' }),
  boolean: createType<boolean>('scalar', { name: 'Boolean' }),
  bigInt: createType<string>('scalar', { name: 'BigInt' }),
  decimal: createType<string>('scalar', { name: 'Decimal' }),
  uuid: createType<string>('scalar', { name: 'UUID' }),
  dateTime: createType<string>('scalar', { name: 'DateTime' }),
  date: createType<string>('scalar', { name: 'Date' }),
  json: createType<unknown>('scalar', { name: 'JSON' }),
  base64: createType<string>('scalar', { name: 'Base64' }),
  /** Allows null. An argument that the client omits is null. */
  nullable: <T>(of: Type<T>): Type<T | null> => createType('nullable', { of }),
  /** Like `t.nullable`, but an argument that the client omits is undefined, which an update leaves unchanged. */
  optional: <T>(of: Type<T>): Type<T | null | undefined> => createType('nullable', { of, isOptional: true }),
  /** A list of up to `max` items, 200 by default. The cost of a query assumes that a result has `max` items. */
  list: <T>(of: Type<T>, options?: { readonly max: number }): Type<readonly T[]> =>
    createType('list', { of, ...options }),
  /** A GraphQL enum, whose values are `names`. */
  enum: <const Name extends string>(name: string, names: readonly Name[]): Type<Name> =>
    createType('enum', { name, names }),
  /** A row, with its relations and the permissions of its fields. Only for results. */
  row: <Name extends SpaceName>(space: Name): Type<Row<Name>> => createType('row', { space }),
  /** A GraphQL object type. Only for results. */
  object: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('object', { name, fields }),
  /** A GraphQL input type. Only for arguments. */
  input: <Fields extends Types>(name: string, fields: Fields): Type<Values<Fields>> =>
    createType('input', { name, fields }),
} as const;
