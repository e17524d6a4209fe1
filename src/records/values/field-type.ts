import type { GraphQLLeafType } from 'graphql';
import type { OperatorGroup } from './filter-operators.js';
import type { Period } from './periods.js';
import type { ValueComparison, FieldLimits, StoredValue } from './stored-value.js';

/*
 * A field type describes how the values of a field are validated, compared, and converted between GraphQL and the
 * Tarantool nodes. Users declare fields and their types in config.yaml. field-types.ts lists the types.
 */

export type NonNullValue = NonNullable<StoredValue>;
/** Returns why a value is invalid, or null. */
export type ValueCheck = (value: NonNullValue, limits: FieldLimits) => string | null;

export interface FieldType extends ValueComparison {
  readonly scalar: GraphQLLeafType;
  /**
   * The supported filter operators. Types with the same scalar share one GraphQL filter input, so they must list the
   * same groups.
   */
  readonly operators: readonly OperatorGroup[];
  /** The form control that the web console shows for a value: web/console/state/inputs.ts. */
  readonly input:
    | 'bigInteger'
    | 'boolean'
    | 'code'
    | 'day'
    | 'decimal'
    | 'float'
    | 'id'
    | 'integer'
    | 'json'
    | 'key'
    | 'text'
    | 'time';
  /** The Tarantool type that stores the values. Absent if Tarantool has a type with the same name as this one. */
  readonly storedAs?: string;
  /** A name that other databases use, such as `int`. If config.yaml has that name, the error suggests this type. */
  readonly alias?: string;
  /** A sample value for messages and example operations. Absent if the name of the type tells how a value is written. */
  readonly example?: string;
  /** True if a value has this type. */
  readonly accepts: (value: unknown) => boolean;
  /** Replaces `accepts` for values that are written in config.yaml, such as defaults. */
  readonly acceptsDeclared?: (value: unknown) => boolean;
  /** Absent if fields cannot declare `min` and `max`. */
  readonly limits?: LimitRules;
  /** Checks a value that is to be stored. The default is `accepts`. */
  readonly check?: ValueCheck;
  /** Checks a value of a filter, which can be outside the limits of the field. The default is `accepts`. */
  readonly checkOperand?: ValueCheck;
  /** Converts a checked value for the nodes. */
  readonly write?: (value: NonNullValue) => NonNullValue;
  /** Converts a value from a node for the scalar. */
  readonly read?: (value: unknown) => unknown;
  /**
   * Parses a primary key value from its text in an id; returns null if it is invalid. The default returns the text
   * itself, if `accepts` allows it.
   */
  readonly parseId?: (text: string) => StoredValue;
  /** True if Tarantool cannot index values of this type. */
  readonly isUnordered?: boolean;
  /** Returns the value in the form in which the nodes store it, such as a UUID in lower case. */
  readonly normalize?: (value: NonNullValue) => NonNullValue;
  /** Maps normalized values that are equal, such as `1.5` and `1.50`, to the same string. */
  readonly key?: (text: string) => string;
  /** The type to use instead for a field whose limits exceed the 32 bits of GraphQL's `Int`. */
  readonly wide?: FieldType;
}

/** An entry of `fieldTypes`: a type that config.yaml can name, with the facts that do not depend on the options of a field. */
export interface DeclarableType extends FieldType {
  /** How numbers of this type are added and written. Absent if the values are not numbers. */
  readonly numberKind?: 'integer' | 'float' | 'decimal';
  /** The periods by which rows can be grouped. Only dates and times have periods, and only they can have the default `now`. */
  readonly periods?: readonly Period[];
  /** True if the values are arbitrary bytes, by which rows are not grouped. */
  readonly isBinary?: true;
  /** True if a sharding key can have this type. */
  readonly isShardable?: true;
  /** True if equal values always have the same bytes in MessagePack. */
  readonly hasOneEncoding?: true;
  /** True if a hash index can miss an equal value, because it also hashes the scale of a decimal or the zone of a time. */
  readonly isUnhashable?: true;
}

/** How a type treats the `min` and `max` of a field. */
interface LimitRules {
  /** What the limits apply to: the length of a string or of bytes, or the value of a number. */
  readonly of: 'length' | 'value';
  readonly defaults: FieldLimits;
  /** Returns why a declared limit is invalid, or null. */
  readonly check?: (limit: number) => string | null;
  /** Describes the limits for the GraphQL schema. Returns null if there is nothing to say. */
  readonly describe?: (limits: FieldLimits) => string | null;
}

export const noLimits: FieldLimits = { min: null, max: null };

/** Returns an error message unless a declared limit is a non-negative integer. */
export const checkNatural = (limit: number) =>
  Number.isInteger(limit) && limit >= 0 ? null : 'must be whole numbers from 0 on';

/** Compares values that have no order: 0 if they are equal, otherwise NaN. */
export const compareUnordered = (a: unknown, b: unknown): number => (a === b ? 0 : NaN);
