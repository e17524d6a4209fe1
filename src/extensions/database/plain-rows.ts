import { isDeepStrictEqual } from 'node:util';
import { getFormerNameMap, withPresentKeys } from '../../records/model/former-names.js';
import { listDeclaredSpaces, type Space, type SpaceField } from '../../records/model/space.js';
import { findOverflowError, getRowClass, Row } from '../../records/model/row.js';
import { findFieldUse } from '../../records/query/field-use.js';
import type { Input } from '../../records/query/inputs.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { fromPlainRow, toPlainRow } from '../values.js';
import { createAbsentFieldGuard } from './absent-fields.js';
import { recordDerivedValues } from './derived-values.js';
import { createOverwritingSetter, toObservedPlainRow } from './observed-rows.js';
import { getWithheldFieldGuard, withoutWithheldFields } from './withheld-fields.js';

/*
 * A project's custom operations work with rows as plain objects. The gateway works with masked rows, which hide the fields that access
 * rules forbid the caller to read. This module converts in both directions. If a field of a space was renamed, a plain row has the value
 * under both the former and the present name.
 */

/**
 * The key under which a plain row with renamed fields keeps its values as they were read. They show which of the two
 * names an operation has changed. The key is a symbol, so that `{ ...row }` copies the property and JSON omits it.
 */
const valuesAsReadKey = Symbol('the row as it was read');

interface ConversionOptions {
  readonly store: Store;
  /** The derived fields that the code has asked for. The rows must have been read with these fields. */
  readonly derived?: readonly SpaceField[];
}

/** Code catches the error of a derived value where it has asked for that value: at `get` or `find`. @throws NodeLimitError */
function assertNoOverflow(row: Row, derived: readonly SpaceField[] = []): void {
  for (const field of derived) {
    const overflow = findOverflowError(Row.raw(row, field));
    if (overflow !== null) throw overflow;
  }
}

/** Returns a function that converts a row to the object that custom code gets. It evaluates no rule. */
export function createRowConverter(
  space: Space,
  { store, derived = [] }: ConversionOptions,
): (row: Row) => Input {
  const guard = createAbsentFieldGuard(space);
  const withhold = getWithheldFieldGuard(space, store.privateFields);
  return (row) => {
    const use = findFieldUse(row);
    const values = use ? toObservedPlainRow(space, row, { use, derived }) : toPlainRow(space, row, derived);
    const plain = recordDerivedValues(withhold(values), derived);
    return guard(addFormerProperties(space, plain));
  };
}

/** A row as it was read, and the private fields that its plain row lacks. */
interface CompleteRow {
  readonly row: Row;
  readonly withheld: readonly SpaceField[];
}

/** Converts the rows of one call of an operation. A row that the operation returns hides the same fields as when it was read. */
export class PlainRows {
  /**
   * The masked row behind each plain row, for spaces with field-level rules. Each masked row is stored under two keys:
   * the plain object itself, and a string of space and id. The string finds the row if the operation returns a copy of the object.
   */
  readonly #originals = new Map<object | string, MaskedRow>();
  /** Like `#originals`, for the plain rows that lack private fields. */
  readonly #completeRows = new Map<object | string, CompleteRow>();
  readonly #callerStore: Store;

  /** `callerStore` must apply the caller's rules, even if the operation itself reads without rules. */
  constructor(callerStore: Store) {
    this.#callerStore = callerStore;
  }

  /** Converts rows to plain objects, with null for fields that the rules of `store` hide. Evaluating a rule can need a read. */
  async toPlain(space: Space, rows: readonly MaskedRow[], options: ConversionOptions): Promise<Input[]> {
    const { store } = options;
    const hasFieldRules = store.hasFieldRules(space);
    const withheld = store.privateFields?.listWithheld(space) ?? [];
    const revealedRows = await store.revealAll(space, rows);
    const convert = createRowConverter(space, options);
    return revealedRows.map((row) => {
      assertNoOverflow(row, options.derived);
      const plain = convert(row);
      if (hasFieldRules) {
        this.#originals.set(plain, row);
        this.#originals.set(buildRowKey(space, row.id), row);
      }
      if (withheld.length > 0) {
        const complete = { row, withheld };
        this.#completeRows.set(plain, complete);
        this.#completeRows.set(buildRowKey(space, row.id), complete);
      }
      return plain;
    });
  }

  /**
   * Converts an object to a row that is masked for the caller. Returns null if the object lacks a field of the space.
   * @throws TypeError if the two names of a renamed field have different new values
   */
  fromPlain(space: Space, given: Input): MaskedRow | null {
    const plain = withPresentProperties(space, given);
    const key = buildRowKey(space, plain['id']);
    const complete = this.#completeRows.get(given) ?? this.#completeRows.get(key);
    const row = toCompleteRow(space, plain, complete);
    if (row === null) return null;

    const original = this.#originals.get(given) ?? this.#originals.get(key);
    return this.#callerStore.mask(space, row, original);
  }
}

/**
 * Converts a plain row, and takes the withheld fields that it lacks from the row as it was read. Rules and computed fields can need them,
 * and GraphQL refuses them to the caller. Returns null if any other field is missing.
 */
function toCompleteRow(space: Space, plain: Input, complete: CompleteRow | undefined): Row | null {
  const missing = space.fields.filter(({ graphqlName }) => !(graphqlName in plain));
  if (missing.length === 0) return fromPlainRow(space, plain);

  // The two names of a renamed space can have their own field objects.
  const isWithheld = ({ name }: SpaceField) => complete?.withheld.some((field) => field.name === name);
  if (complete === undefined || !missing.every(isWithheld)) return null;

  const given = fromPlainRow(space, plain);
  const values = space.fields.map((field) => Row.raw(missing.includes(field) ? complete.row : given, field));
  const SpaceRow = getRowClass(space);
  return new SpaceRow(values);
}

/** Returns a string that identifies a row, and is equal for both names of a renamed space. */
const buildRowKey = ({ name, renamedTo }: Space, id: unknown): string => `${renamedTo ?? name} ${String(id)}`;

/** Adds each renamed field to `plain` under its former name too, and records the values as read. Returns `plain`. */
export function addFormerProperties(space: Space, plain: Input): Input {
  if (getFormerNameMap(space).size === 0) return plain;
  const renamings = [...getFormerNameMap(space)].filter(([, present]) => Object.hasOwn(plain, present));
  if (renamings.length === 0) return plain;

  // Descriptors are copied instead of values, because an invalid stored value is a getter that throws.
  const descriptors = Object.getOwnPropertyDescriptors(plain);
  const valuesAsRead: unknown = Object.defineProperties({}, descriptors);
  for (const [former, present] of renamings) {
    const descriptor = { ...descriptors[present] };
    if ('set' in descriptor) descriptor.set = createOverwritingSetter(former);
    Object.defineProperty(plain, former, descriptor);
  }
  return Object.assign(plain, { [valuesAsReadKey]: valuesAsRead });
}

/**
 * Returns the values that an operation has given, under their present names only, and without withheld fields. A copy of a row has a renamed field
 * under both names. If the two values differ, the value that the operation has changed wins.
 * @throws TypeError if the two names have different new values
 */
export function withPresentProperties(space: Space, passed: Input): Input {
  // Untyped code can pass anything. Later checks refuse a value that is no object.
  if (typeof passed !== 'object' || passed === null) return passed;

  const given = withoutWithheldFields(passed);
  let result = given;
  for (const [former, present] of getFormerNameMap(space)) {
    const hasBothNames = Object.hasOwn(given, former) && Object.hasOwn(given, present);
    if (!hasBothNames || isDeepStrictEqual(given[former], given[present])) continue;

    // The value as read is recorded under the present name only, so the values of both names are compared with that entry.
    const isFormerChanged = !equalsValueAsRead(given, present, given[former]);
    if (!isFormerChanged) continue;

    const isPresentChanged = !equalsValueAsRead(given, present, given[present]);
    if (isPresentChanged) {
      throw new TypeError(
        `${former} is the former name of ${present} in ${space.name}: give only one a value`,
      );
    }
    result = { ...result, [present]: given[former] };
  }
  // Drops the former names. With null as its last argument, `withPresentKeys` accepts both names, and keeps the present name's value.
  return withPresentKeys(space, result, null);
}

/** True if a field had this value when the row was read. False for an object that does not come from a read. */
function equalsValueAsRead(row: Input, fieldName: string, value: unknown): boolean {
  const valuesAsRead: unknown = Reflect.get(row, valuesAsReadKey);
  if (typeof valuesAsRead !== 'object' || valuesAsRead === null) return false;
  return isDeepStrictEqual(Reflect.get(valuesAsRead, fieldName), value);
}

/** Returns a warning for each field that a plain row has under two names. Code that copies rows relies on both, so neither can be hidden. */
export function warnOfDoubledFields(spaces: readonly Space[]): readonly string[] {
  return listDeclaredSpaces(spaces).flatMap((space) =>
    [...getFormerNameMap(space)]
      .filter(([, present]) => space.fields.some(({ graphqlName }) => graphqlName === present))
      .map(
        ([former, present]) =>
          `In custom code, a row of ${space.name} has both ${present} and ${former} until renamed_from is removed. Code that withholds the value must leave out both: const { ${present}, ${former}, ...rest } = row`,
      ),
  );
}
