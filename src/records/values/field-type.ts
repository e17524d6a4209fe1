import type { GraphQLLeafType } from 'graphql';
import type { OperatorGroup } from './filter-operators.js';
import type { Period } from './periods.js';
import type { Comparison, Limits, StoredValue } from './stored-value.js';

/* What a field type consists of. field-types.ts lists them. */

export type Value = NonNullable<StoredValue>;
/** Returns why a value is invalid, or null. */
export type Check = (value: Value, limits: Limits) => string | null;

export interface FieldType extends Comparison {
  readonly scalar: GraphQLLeafType;
  /** The filter operators. Types with the same scalar share one filter input, so they must have the same. */
  readonly operators: readonly OperatorGroup[];
  /** The input of the console: web/console/state/inputs.ts. */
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
  /** Its type in Tarantool, which has none of this name. */
  readonly storedAs?: string;
  /** The name of the type in other programs, for the message about a mistake. */
  readonly alias?: string;
  /** For messages and example operations, if the name of the type does not tell how a value is written. */
  readonly example?: string;
  /** True if a value has this type. */
  readonly accepts: (value: unknown) => boolean;
  /** Replaces `accepts` for config.yaml. */
  readonly acceptsDeclared?: (value: unknown) => boolean;
  /** Absent if fields cannot declare `min` and `max`. */
  readonly limits?: LimitRules;
  /** Checks a value that is to be stored. The default is `accepts`. */
  readonly check?: Check;
  /** Checks a value of a filter, which can be outside the limits of the field. The default is `accepts`. */
  readonly checkOperand?: Check;
  /** Converts a checked value for the nodes. */
  readonly write?: (value: Value) => Value;
  /** Converts a value from a node for the scalar. */
  readonly read?: (value: unknown) => unknown;
  /** The value that a part of an id stands for, or null. The default is the text itself, if `accepts` allows it. */
  readonly parseId?: (text: string) => StoredValue;
  /** True if Tarantool has no index for it. */
  readonly isUnordered?: boolean;
  /** The value as the nodes store it. */
  readonly normalize?: (value: Value) => Value;
  /** The same text for normalized values that are equal. */
  readonly key?: (text: string) => string;
  /** Replaces this entry for fields whose limits exceed those of `Int`. */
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
  /** True if a hash index misses equal values, because it hashes their scale or time zone too. */
  readonly isUnhashable?: true;
}

interface LimitRules {
  readonly of: 'length' | 'value';
  readonly defaults: Limits;
  /** Returns why a declared limit is invalid, or null. */
  readonly check?: (limit: number) => string | null;
  /** The description of an input field. */
  readonly describe?: (limits: Limits) => string;
}

export const noLimits: Limits = { min: null, max: null };

export const checkNatural = (limit: number) =>
  Number.isInteger(limit) && limit >= 0 ? null : 'must be whole numbers from 0 on';

export const compareUnordered = (a: unknown, b: unknown): number => (a === b ? 0 : NaN);
